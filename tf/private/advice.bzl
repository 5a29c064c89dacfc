"""Advice that the errors of both repositories and rules give."""

visibility(["//tf/..."])

# Ends the error of one package. It is a single line, which a fetch on demand leaves out.
ON_DEMAND_ADVICE = "To use with_mirror in directories that do not need this package, pass Bazel --@rules_tf_mirror//tf:on_demand"

DEFAULT_LOCK_TARGET = "//:providers_lock"

LOCK_TARGET_ATTR = attr.string(default = DEFAULT_LOCK_TARGET, doc = "For the advice after a failed download.")

def hub_name(request):
    """The name under which the root module imports the hub, according to a request or a manifest."""
    return request.get("hub_name", "tf_toolchains")

def lock_target(request):
    """The label of the root module's lock target, according to a request or a manifest."""
    return request.get("lock_target", DEFAULT_LOCK_TARGET)

def lock_target_setting(request):
    """The attribute that gives a package's repository that label, as a dict. It is empty for the usual label."""
    return {"lock_target": request["lock_target"]} if "lock_target" in request else {}

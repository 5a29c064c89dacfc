"""Advice that the errors of both repositories and rules give."""

visibility(["//tf/..."])

# Ends the error of one package. It is a single line, which a fetch on demand leaves out.
ON_DEMAND_ADVICE = "To use with_mirror in directories that do not need this package, pass Bazel --@rules_tf_mirror//tf:on_demand"

def hub_name(request):
    """The name under which the root module imports the hub, according to a request or a manifest."""
    return request.get("hub_name", "tf_toolchains")

"""Narrows the mirror to the `providers` and `remote_modules` of a target, so that Bazel fetches no other package.

The mirror is a toolchain, which `bazel query` does not follow. A target depends on it in a configuration that lists what
the target needs, and the hub selects its packages on that list. The packages themselves are back in the target's
configuration, so all targets share them.
"""

load(":providers.bzl", "TfMirrorInfo")

visibility(["//tf/..."])

_FLAG = "//tf/private/rules:needs"
_TOOLCHAIN = Label("//tf:mirror_toolchain_type")

# As the only element of `providers`: the whole mirror.
EVERYTHING = "*"

# As the only element of `remote_modules`: all remote modules.
ALL_MODULES = "*modules"

# On the way from a test to its tf_check, the flag has the providers, this element, and the remote modules.
_SEPARATOR = "|"

NeedsInfo = provider(doc = "What the depending target lists.", fields = ["names"])

needs_flag = rule(implementation = lambda ctx: [NeedsInfo(names = ctx.build_setting_value)], build_setting = config.string_list())

def _normalize(name):
    """A name as the flag has it. config_setting would split it at commas."""
    return name.removeprefix("registry.terraform.io/").removeprefix("registry.opentofu.org/").replace(",", "%2C")

def _narrow_impl(_settings, attr):
    if EVERYTHING in attr.providers:
        return {_FLAG: [EVERYTHING]}
    return {_FLAG: sorted([_normalize(name) for name in [provider.lower() for provider in attr.providers] + attr.remote_modules])}

def _offer_impl(settings, attr):
    if EVERYTHING in attr.providers:
        return {_FLAG: [EVERYTHING, _SEPARATOR, ALL_MODULES]}
    providers = _narrow_impl(settings, struct(providers = attr.providers, remote_modules = []))[_FLAG]
    return {_FLAG: providers + [_SEPARATOR] + sorted([_normalize(name) for name in attr.remote_modules])}

def _accept_impl(settings, attr):
    names = settings[_FLAG]
    if _SEPARATOR not in names:  # the check is not built for a module's test
        return {_FLAG: []}
    providers = names[:names.index(_SEPARATOR)] if attr.needs_providers else []
    if EVERYTHING in providers:
        return {_FLAG: [EVERYTHING]}
    return {_FLAG: sorted(providers + names[names.index(_SEPARATOR) + 1:])}

# A transition sees only the attributes of its own target. So a test offers its lists to its tf_check, and that depends on
# the mirror with the part that it needs.
offer_needs = transition(implementation = _offer_impl, inputs = [], outputs = [_FLAG])
accept_needs = transition(implementation = _accept_impl, inputs = [_FLAG], outputs = [_FLAG])

_narrow = transition(implementation = _narrow_impl, inputs = [], outputs = [_FLAG])
widen = transition(implementation = lambda _settings, _attr: {_FLAG: [EVERYTHING]}, inputs = [], outputs = [_FLAG])

needed_mirror = rule(
    implementation = lambda ctx: [ctx.toolchains[_TOOLCHAIN].mirror],
    doc = "The mirror of the current configuration.",
    toolchains = [_TOOLCHAIN],
)

LIST_ATTRS = {
    "providers": attr.string_list(default = [EVERYTHING], doc = "The provider packages to fetch."),
    "remote_modules": attr.string_list(doc = "The module packages to fetch, if `providers` is set."),
}

# For rules that call `mirror_of`.
NEEDS_ATTRS = LIST_ATTRS | {"_mirror": attr.label(cfg = _narrow, default = Label("//tf/private/rules:mirror"))}

def mirror_of(ctx):
    """The TfMirrorInfo with what a target needs."""
    return ctx.attr._mirror[0][TfMirrorInfo]

# buildifier: disable=unnamed-macro
def if_needed(names, value, otherwise):
    """A select() for the hub.

    Args:
        names: the ways to write a package in `providers` or `remote_modules`.
        value: for a target that needs the package.
        otherwise: for other targets.

    Returns:
        The select().
    """
    branches = {"//conditions:default": otherwise}
    for name in [_normalize(name) for name in names] + [EVERYTHING]:
        setting = "needs_" + "".join([c if c.isalnum() and hash(c) < 128 else "_%x" % hash(c) for c in name.elems()])
        if not native.existing_rule(setting):
            native.config_setting(name = setting, flag_values = {Label(_FLAG): name})
        branches[":" + setting] = value
    return select(branches)

"""Finds the globbed files that users' rules pass on in `sources` without `globbed_data`, a field that is younger than such rules."""

load(":module.bzl", "globbed_sources", "listed_sources")
load(":providers.bzl", "TfModuleInfo")

visibility(["//tf/..."])

ForwardedInfo = provider(
    doc = "What users' rules, in a target or below it, do not tell of the modules that they wrap.",
    fields = {"globbed": "depset of File: those that only a tf_glob has selected."},
)

def _dependencies(attributes):
    values = []
    for name in dir(attributes):
        value = getattr(attributes, name)
        if type(value) == "dict":
            values += value.keys() + value.values()
        else:
            values += value if type(value) == "list" else [value]
    return [value for value in values if type(value) == "Target"]

def _only_globbed(module):
    listed = {file: None for file in listed_sources(module).to_list()}
    return [file for file in globbed_sources(module).to_list() if file not in listed]

def _forwarded_impl(target, ctx):
    deps = _dependencies(ctx.rule.attr)
    below = [dep[ForwardedInfo].globbed for dep in deps if ForwardedInfo in dep]
    if TfModuleInfo in target and hasattr(target[TfModuleInfo], "globbed_data"):
        return [ForwardedInfo(globbed = depset(transitive = below))]
    wrapped = [file for dep in deps if TfModuleInfo in dep for file in _only_globbed(dep)]
    return [ForwardedInfo(globbed = depset(wrapped, transitive = below))]

forwarded_aspect = aspect(implementation = _forwarded_impl, attr_aspects = ["*"], doc = "Supplies ForwardedInfo.")

def split_sources(target):
    """Returns a module's listed and globbed sources.

    Args:
        target: a target with TfModuleInfo, to which forwarded_aspect is applied.

    Returns:
        Two depsets of File.
    """
    listed, globbed = listed_sources(target), globbed_sources(target)
    forwarded = {file: None for file in target[ForwardedInfo].globbed.to_list()}
    if not forwarded:
        return listed, globbed
    files = listed.to_list()
    return (
        depset([file for file in files if file not in forwarded]),
        depset([file for file in files if file in forwarded], transitive = [globbed]),
    )

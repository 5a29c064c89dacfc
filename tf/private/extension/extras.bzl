"""tflint with its rulesets, terraform-docs and Terragrunt: what the root module wants of them."""

load("//tf/private:entries.bzl", "exact_version")
load("//tf/private:facts.bzl", "workspace_root")
load("//tf/private:run_helper.bzl", "missing_helper", "parse")

visibility(["//tf/..."])

# By attribute: the name of the tool, and an example of a version. tflint comes before its rulesets.
_TOOLS = {
    "tflint_version": ("tflint", "0.64.0"),
    "tfdoc_version": ("terraform-docs", "0.20.0"),
    "terragrunt_version": ("terragrunt", "1.0.6"),
}

EXTRA_VERSION_ATTRS = _TOOLS.keys()

# The default configuration of tflint. Without a preset, the plugin would enable all its rules.
_TFLINT_CONFIG = """plugin "terraform" {
  enabled = true
  preset  = "recommended"
}
"""

# The workspace's configuration of terraform-docs, which applies to all modules that have no such file of their own.
_DOCS_CONFIG = ".terraform-docs.yml"

_NOT_EXACT = """tf.download: {0} is "{1}". Write an exact version: {0} = "{2}"."""

_NO_TFLINT = """tf.download: tflint_config needs the version of tflint, such as tflint_version = "0.64.0"."""

def extras_problem(settings):
    """Checks that the versions of tflint, terraform-docs and Terragrunt are exact, and that tflint_config has a tflint_version.

    Args:
        settings: the attributes of `tf.download` that the root module has set.

    Returns:
        The message, or None.
    """
    for attribute, (_, example) in _TOOLS.items():
        version = settings.get(attribute)
        if version and exact_version(version) != version:
            return _NOT_EXACT.format(attribute, version, exact_version(version) or example)
    if "tflint_config" in settings and "tflint_version" not in settings:
        return _NO_TFLINT
    return None

def read_extras(module_ctx, settings):
    """Reads which of tflint, its rulesets, terraform-docs and Terragrunt the root module wants, and their configurations.

    Args:
        module_ctx: the context of the extension.
        settings: the attributes of `tf.download` that the root module has set.

    Returns:
        A struct of `tools` (structs of `name` and `constraint`), `warnings`, and the configurations `tflint_config` and
        `docs_config`, which are None for a tool that is not wanted.
    """
    tools, tflint_config, docs_config, warnings = [], None, None, []
    for attribute, (name, _) in _TOOLS.items():
        version = settings.get(attribute)
        if version:
            tools.append(struct(constraint = version, name = name))
    if "tflint_config" in settings:
        tflint_config = module_ctx.read(settings["tflint_config"])
        if not missing_helper(module_ctx):  # without which no target runs tflint either
            parsed = parse(module_ctx, tflint_config = str(module_ctx.path(settings["tflint_config"])))
            tools += [struct(constraint = ruleset["version"], name = ruleset["name"]) for ruleset in parsed["rulesets"]]
            warnings = parsed["warnings"]
    elif "tflint_version" in settings:
        tflint_config = _TFLINT_CONFIG
    if "tfdoc_version" in settings:
        path = module_ctx.path("{}/{}".format(workspace_root(module_ctx), _DOCS_CONFIG))
        module_ctx.watch(path)
        docs_config = module_ctx.read(path) if path.exists else "formatter: markdown table\n"
    return struct(docs_config = docs_config, tflint_config = tflint_config, tools = tools, warnings = warnings)

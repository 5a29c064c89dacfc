"""tflint with its rulesets, and terraform-docs: what the root module wants of them."""

load("//tf/private:entries.bzl", "exact_version")
load("//tf/private:facts.bzl", "workspace_root")

visibility(["//tf/..."])

# By attribute: the name of the tool, and an example of a version. tflint comes before its rulesets.
_TOOLS = {
    "tflint_version": ("tflint", "0.64.0"),
    "tfdoc_version": ("terraform-docs", "0.20.0"),
}

# Without a preset it would be all rules (R-TOOL-30).
_TFLINT_CONFIG = """plugin "terraform" {
  enabled = true
  preset  = "recommended"
}
"""

# What terraform-docs reads if it finds no other. It is used for all modules that have none of their own.
_DOCS_CONFIG = ".terraform-docs.yml"

_NOT_EXACT = """tf.download: {0} is "{1}". Write an exact version: {0} = "{2}"."""

_NO_TFLINT = """tf.download: tflint_config needs the version of tflint, such as tflint_version = "0.64.0"."""

_PLUGIN_DIR = """{}:{}: remove plugin_dir. Bazel downloads the rulesets, and tflint would not look where they are.
For a ruleset of your own, make a release on GitHub, and name it with source and version."""

_NO_SOURCE = """{0}:{1}: plugin "{2}" must say which release Bazel is to download.
Found: source = "{3}", version = "{4}".
Write into the block, with the version that you want:
    source  = "github.com/terraform-linters/tflint-ruleset-{2}"
    version = "1.2.3\""""

def _value(line):
    """The text of an assignment. What follows it may be a comment."""
    text = line.partition("=")[2].strip()
    return text.split("\"")[1] if text.startswith("\"") else text.replace("}", " ").split(" ")[0]

def read_rulesets(text, name):
    """Finds the rulesets that a configuration wants.

    In HCL an assignment has a line of its own, and so has the beginning of a block. So it is read line by line. If that
    misses a ruleset, tflint says that it is not installed.

    Args:
        text: the configuration.
        name: of the file, for messages.

    Returns:
        Tools as structs of `name` and `constraint`. The ruleset that is a part of tflint is not among them.
    """
    plugins, block, depth, in_comment = [], {}, 0, False
    for number, line in enumerate(text.split("\n"), 1):
        line = line.strip()
        if in_comment or line.startswith("/*"):
            in_comment = "*/" not in line
            continue
        if line.startswith(("#", "//")):
            continue
        key = line.partition("=")[0].strip()
        if key == "plugin_dir":
            fail(_PLUGIN_DIR.format(name, number))
        if depth == 0 and "{" in line:
            kind, _, label = line.partition("{")[0].partition(" ")
            block = {"label": label.strip(" \""), "line": number}
            only = line.partition("{")[2]  # all of a block may be on one line
            block[only.partition("=")[0].strip()] = _value(only)
            if kind == "plugin":
                plugins.append(block)
        elif depth == 1 and key in ("enabled", "source", "version"):
            block[key] = _value(line)
        depth += line.count("{") - line.count("}")
    tools = []
    for plugin in plugins:
        label, source, version = plugin["label"], plugin.get("source", ""), plugin.get("version", "")
        if plugin.get("enabled") == "false" or label == "terraform" and not source and not version:
            continue
        parts = source.split("/")
        is_release = len(parts) == 3 and parts[0] == "github.com" and parts[2] == "tflint-ruleset-" + label
        if not is_release or not version or exact_version(version) != version:
            fail(_NO_SOURCE.format(name, plugin["line"], label, source, version))
        tools.append(struct(name = "/".join(["tflint-ruleset"] + parts[1:]), constraint = version))
    return tools

def read_extras(module_ctx, settings):
    """Reads which of these tools are wanted.

    Args:
        module_ctx: the context of the extension.
        settings: the attributes of `tf.download` that the root module has set.

    Returns:
        A struct of `tools` (structs of `name` and `constraint`), and the configurations `tflint_config` and
        `docs_config`, which are None for a tool that is not wanted.
    """
    tools, tflint_config, docs_config = [], None, None
    for attribute, (name, example) in _TOOLS.items():
        version = settings.get(attribute)
        if version and exact_version(version) != version:
            fail(_NOT_EXACT.format(attribute, version, exact_version(version) or example))
        if version:
            tools.append(struct(constraint = version, name = name))
    if "tflint_config" in settings:
        if "tflint_version" not in settings:
            fail(_NO_TFLINT)
        tflint_config = module_ctx.read(settings["tflint_config"])
        tools += read_rulesets(tflint_config, settings["tflint_config"])
    elif "tflint_version" in settings:
        tflint_config = _TFLINT_CONFIG
    if "tfdoc_version" in settings:
        path = module_ctx.path("{}/{}".format(workspace_root(module_ctx), _DOCS_CONFIG))
        module_ctx.watch(path)
        docs_config = module_ctx.read(path) if path.exists else "formatter: markdown table\n"
    return struct(docs_config = docs_config, tflint_config = tflint_config, tools = tools)

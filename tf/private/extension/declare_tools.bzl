"""Which programs there are, and a repository for each."""

load("//tf/private:advice.bzl", "lock_target", "lock_target_setting")
load("//tf/private/repositories:local_tool_repo.bzl", "local_tool_repo")
load("//tf/private/repositories:package_repo.bzl", "archive_repo_of")
load("//tf/private/repositories:tool_repo.bzl", "program_file", "tool_archive_repo", "tool_repo")
load(":resolve_tools.bzl", "selected_tool", "tool_package")

visibility(["//tf/..."])

_NONE = """MODULE.bazel declares no {0} binary. Add one of:
    tf.download(version = "1.9.5")  download and verify a release
    tf.local({0} = "/usr/bin/{0}")  use an installed binary"""

_UNAVAILABLE = """{} {} has no package for {}.
Choose a version that has one, or build for another platform.
If the package has been published since, run: bazel run {} -- --refresh"""

def _is_served(config, tool):
    """Returns whether `with_mirror` and bundles include a tool. They include terraform or tofu, Terragrunt and tflint."""
    return tool.name in (config.tool, "terragrunt", "tflint")

def _declare(config, tool, version, platform, facts, error):
    """Declares the repositories of a tool's version for one platform. Returns a dict with the `program` label, or why it is `missing`."""
    package = tool_package(config, tool, version, platform, facts)
    if not package:
        return {"missing": error, "program": None}
    if "sha256" not in package:
        return {"missing": _UNAVAILABLE.format(tool.name, version, platform, lock_target(config.request)), "program": None}
    name = "{}_{}_{}".format(tool.name.replace("/", "_"), version, platform)
    attributes = {"platform": platform, "sha256": package["sha256"], "tool": tool.name, "url": package["download_url"], "version": version}
    attributes |= lock_target_setting(config.request)
    tool_repo(name = name, **attributes)
    if _is_served(config, tool):
        tool_archive_repo(name = archive_repo_of(name), **attributes)
    label = "@{}//:program".format(name)
    return {"file": program_file(tool.name, platform), "missing": "", "program": label, "sha256": package["sha256"]}

def _declare_downloads(config, facts, errors):
    """Declares each selected version of terraform or tofu. Returns the results of `_declare`, by version and platform."""
    programs = {}
    for tool, error in zip(config.versions, errors):
        version = selected_tool(tool, facts)
        if version and version not in programs:
            programs[version] = {
                platform: _declare(config, tool, version, platform, facts, error)
                for platform in config.platforms
            }
        elif not programs:
            programs[""] = {"": {"missing": error, "program": None}}
    return programs

def declare_programs(config, facts, errors):
    """Declares the repositories of terraform or tofu: the downloaded versions, and the program of `tf.local`.

    Args:
        config: as `read_config` returns it.
        facts: all known facts.
        errors: for each of `config.tools`, why it is unavailable, or None.

    Returns:
        Programs as `hub_build` takes them. The version is empty for a local or missing program.
    """
    local = config.local_tool
    downloads = _declare_downloads(config, facts, errors)
    if not local:
        return downloads or {"": {"": {"missing": _NONE.format(config.tool), "program": None}}}
    if local.startswith("//"):
        program = "@@" + local
    elif local.startswith("@@"):
        program = local
    else:
        local_tool_repo(name = "local_tool", path = "" if local == "PATH" else local, tool = config.tool)
        program = "@local_tool//:program"
    return downloads | {"": {"": {"missing": "", "program": program}}}

def further_program(config, tool, facts, error, programs):
    """Describes a program that `with_mirror` and the bundle have besides the default terraform or tofu.

    Args:
        config: as `read_config` returns it.
        tool: a struct of `name` and `constraint`.
        facts: all known facts.
        error: why the tool is unavailable, or None.
        programs: its declared repositories by platform; None if no version is selected.

    Returns:
        An element of `further_programs`, as `hub_build` takes them.
    """
    version = selected_tool(tool, facts) or ""
    described = programs or {platform: {"missing": error, "program": None} for platform in config.platforms}
    return {"constraint": tool.constraint, "name": tool.name, "programs": described, "version": version}

def other_versions(config, facts, errors, programs):
    """Describes the versions of terraform or tofu besides the default, which a directory may select. Under tf.local there are none.

    Args:
        config: as `read_config` returns it.
        facts: all known facts.
        errors: for each of `config.tools`, why it is unavailable, or None.
        programs: as `declare_programs` returns them.

    Returns:
        A list of what `further_program` returns.
    """
    found = {}
    for tool, error in [] if config.local_tool else zip(config.versions, errors):
        version = selected_tool(tool, facts)
        found.setdefault(version or tool.constraint, further_program(config, tool, facts, error, programs.get(version)))
    return found.values()[1:]

def declare_extras(config, facts, errors):
    """Declares the repositories of tflint, its rulesets, terraform-docs and Terragrunt.

    Args:
        config: as `read_config` returns it.
        facts: all known facts.
        errors: for each of `config.tools`, why it is unavailable, or None.

    Returns:
        A struct of `extras` and `further_programs`, as `hub_build` takes them.
    """
    extras, further = [], []
    for tool, error in zip(config.extras.tools, errors[len(config.versions):]):
        declared = {platform: _declare(config, tool, tool.constraint, platform, facts, error) for platform in config.platforms}
        if _is_served(config, tool):
            further.append(further_program(config, tool, facts, error, declared))
        if tool.name == "terragrunt":
            continue
        programs = {platform: program | {"rulesets": {}} for platform, program in declared.items()}
        kind, _, repository = tool.name.partition("/")
        if kind != "tflint-ruleset":
            extras.append({"name": tool.name, "programs": programs, "version": tool.constraint})
            continue
        for platform, program in programs.items():
            tflint = extras[0]["programs"][platform]  # it comes before its rulesets
            if program["missing"]:
                tflint["missing"] = tflint["missing"] or program["missing"]
            else:
                tflint["rulesets"][program["program"]] = "github.com/{}/{}/".format(repository, tool.constraint)
    return struct(extras = extras, further_programs = further)

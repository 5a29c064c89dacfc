"""The hub's targets for terraform or tofu, tflint and terraform-docs."""

load(":build_file.bzl", "MANUAL", "by_platform", "no_match", "target_text", "toolchain", "version_name")
load(":package_repo.bzl", "archive_stamp_of")

visibility(["//tf/..."])

_NO_VERSION = """the requested {} version is unavailable for the target platform. MODULE.bazel declares: {}.
Add the version to other_versions of tf.download, or the platform to platforms."""

# The tools beside terraform: the type of their toolchain, and the file with their configuration.
_EXTRAS = {
    "terraform-docs": ("docs_toolchain_type", "terraform-docs.yml"),
    "tflint": ("tflint_toolchain_type", "tflint.hcl"),
}

def versions_by_flag(versions):
    """The flag //tf:version names a version as people write it, or as it was selected."""
    return {"": versions[0][1]} | {selected: selected for _, selected in versions} | dict(versions)

def _no_version(tool, versions):
    return _NO_VERSION.format(tool, ", ".join([written for written, _ in versions if written]) or "none")

def tool_blocks(hub, tool, versions, programs):
    """Targets for terraform or tofu.

    Args:
        hub: the hub's name in messages.
        tool: `terraform` or `tofu`.
        versions: pairs of a version as people wrote it and the selected one. Rules use the first.
        programs: as `hub_build` takes them.

    Returns:
        Blocks of the BUILD file.
    """
    blocks = []
    first = versions[0][1]
    for version, found in programs.items():
        name = "{}/{}".format(tool, version) if version else tool
        tags = MANUAL if any([program["missing"] for program in found.values()]) else None
        for platform, program in found.items():
            blocks.append(target_text(
                "tf_tool",
                name = "{}/{}".format(name, platform) if platform else name,
                missing = program["missing"],
                program = program["program"],
                tags = MANUAL if program["missing"] else None,
                tool = tool,
                version = version,
            ))
        if version:
            targets = {platform: ":{}/{}".format(name, platform) for platform in found}
            otherwise = no_match(hub, tool, found.keys(), "{}/{}".format(name, found.keys()[0]))
            blocks.append(by_platform(name, targets, otherwise, tags))
        if version and version == first:
            blocks.append(target_text("alias", name = tool, actual = repr(":" + name), tags = tags))
    for flag, version in versions_by_flag(versions).items():
        blocks.append(target_text(
            "config_setting",
            name = "is_version_" + version_name(flag),
            flag_values = {str(Label("//tf:version")): flag},
        ))
        for platform in programs[version]:
            target = "/".join([part for part in [":" + tool, version, platform] if part])
            name = "_".join([part for part in ["toolchain_tool", version_name(flag), platform] if part])
            blocks += toolchain(name, "toolchain_type", target, platform, flag)
    blocks.append(target_text("tf_tool", name = "no_tool", missing = _no_version(tool, versions), tags = MANUAL, tool = tool))
    blocks += toolchain("zz_no_tool", "toolchain_type", ":no_tool")
    return blocks + [target_text("tf_command", name = "fmt", command = "format", tags = MANUAL, tool = ":" + tool)]

def program_blocks(hub, tool, versions, programs):
    """The target `program`: the terraform or tofu that toolchain resolution would give, chosen by `select`.

    `program_archive` leads to its archive instead, for the bundle.

    Args:
        hub: the hub's name in messages.
        tool: `terraform` or `tofu`.
        versions: as `tool_blocks` takes them.
        programs: as `hub_build` takes them.

    Returns:
        Blocks of the BUILD file.
    """
    blocks = [target_text("tf_program", name = "no_program", missing = _no_version(tool, versions), tags = MANUAL, tool = tool)]
    blocks += _selected_program(hub, "program", _unpacked, tool, versions, programs)
    return blocks + _selected_program(hub, "program_archive", _archived, tool, versions, programs)

def _unpacked(program, is_downloaded):
    stamp = program["program"].replace(":program", ":package.json") if is_downloaded else None
    return {"missing": program["missing"], "program": program["program"], "stamp": stamp}

def _archived(program, is_downloaded):
    return {"missing": program["missing"], "stamp": archive_stamp_of(program["program"]) if is_downloaded else None}

def _selected_program(hub, alias, attributes_of, tool, versions, programs):
    blocks = []
    for version, found in programs.items():
        name = "{}/{}".format(alias, version_name(version))
        for platform, program in found.items():
            target = "{}/{}".format(name, platform) if platform else name
            attributes = attributes_of(program, is_downloaded = version and program["program"])
            blocks.append(target_text("tf_program", name = target, tags = MANUAL, tool = tool, version = version, **attributes))
        if version:
            targets = {platform: ":{}/{}".format(name, platform) for platform in found}
            otherwise = no_match(hub, tool, found.keys(), "/".join([tool, version, found.keys()[0]]))
            blocks.append(by_platform(name, targets, otherwise, MANUAL))
    branches = {
        ":is_version_" + version_name(flag): ":{}/{}".format(alias, version_name(version))
        for flag, version in versions_by_flag(versions).items()
    }
    actual = "select({})".format(repr(branches | {"//conditions:default": ":no_program"}))
    return blocks + [target_text("alias", name = alias, actual = actual, tags = MANUAL)]

def _further_name(program):
    return "further/{}/{}".format(program["name"], version_name(program["version"] or program["constraint"]))

def described_program(program, platform):
    """Describes a program to the helper.

    Args:
        program: an element of `further_programs`, as `hub_build` takes them.
        platform: one of its platforms.

    Returns:
        A dict, as stage.Program reads it.
    """
    found = program["programs"][platform]
    described = {name: found[name] for name in ["file", "missing", "sha256"] if name in found}
    described |= {"name": program["name"], "version": program["version"]}
    return described if program["version"] else described | {"constraint": program["constraint"]}

def further_blocks(hub, program):
    """Targets for a program that `with_mirror` and the bundle have besides the default terraform or tofu.

    Args:
        hub: the hub's name in messages.
        program: an element of `further_programs`, as `hub_build` takes them.

    Returns:
        Blocks of the BUILD file.
    """
    name, blocks = _further_name(program), []
    for platform, found in program["programs"].items():
        label = found["program"]
        blocks.append(target_text(
            "tf_further_program",
            name = "{}/{}".format(name, platform),
            archive_stamp = archive_stamp_of(label) if label else None,
            described = json.encode(described_program(program, platform)),
            stamp = label.replace(":program", ":package.json") if label else None,
            tags = MANUAL,
        ))
    platforms = program["programs"].keys()
    otherwise = no_match(hub, program["name"], platforms, "{}/{}".format(name, platforms[0]))
    for suffix in ["", "/archive"]:
        targets = {platform: ":{}/{}{}".format(name, platform, suffix) for platform in platforms}
        blocks.append(by_platform(name + suffix, targets, otherwise, MANUAL))
    return blocks

def further_labels(tool, programs, suffix = ""):
    """The value of `further_programs`, as text. //tf:version gives all directories one version, and so leaves the others out.

    Args:
        tool: `terraform` or `tofu`.
        programs: `further_programs`, as `hub_build` takes them.
        suffix: `/archive` for the bundle.

    Returns:
        Text, which is empty without programs.
    """
    labels = lambda is_version: [":" + _further_name(each) + suffix for each in programs if (each["name"] == tool) == is_version]
    versions = {":is_version_" + version_name(""): labels(True), "//conditions:default": []}
    return "{} + select({})".format(repr(labels(False)), repr(versions)) if programs else ""

def extra_blocks(hub, extra):
    """Targets for tflint or terraform-docs.

    Args:
        hub: the hub's name in messages.
        extra: as `hub_build` takes it.

    Returns:
        Blocks of the BUILD file.
    """
    name, blocks = extra["name"], []
    type, config = _EXTRAS[name]
    for platform, program in extra["programs"].items():
        missing = program["missing"]
        blocks.append(target_text(
            "tf_tool",
            name = "{}/{}".format(name, platform),
            config = config,
            missing = missing,
            program = None if missing else program["program"],
            rulesets = None if missing else program["rulesets"],
            tags = MANUAL if missing else None,
            tool = name,
            version = extra["version"],
        ))
        blocks += toolchain("toolchain_{}_{}".format(name, platform), type, ":{}/{}".format(name, platform), platform)
    targets = {platform: ":{}/{}".format(name, platform) for platform in extra["programs"]}
    otherwise = no_match(hub, name, targets.keys(), targets.values()[0].removeprefix(":"))
    blocks.append(target_text("tf_tool", name = "no_" + name, missing = otherwise, tags = MANUAL, tool = name))
    return blocks + [by_platform(name, targets, otherwise, MANUAL)] + toolchain("zz_no_" + name, type, ":no_" + name)

"""What the hub's targets would tell the helper. A short command asks this file instead, and so needs no Bazel.

See tools/internal/serve/start/evaluation. An end-to-end test compares the result with a bundle that Bazel has exported.
"""

load(":hub_repo.bzl", "default_mirror_json", "mirror_index", "with_reasons")
load(":hub_tools.bzl", "described_program", "versions_by_flag")

visibility(["//tf/..."])

def _repository(prefix, label):
    return {"repository": prefix + label.removeprefix("@").partition("//")[0]}

def _mirror(description, platform, prefix):
    """The index of `tf_served_mirror` on demand, with what it defers."""
    packages = [each for each in with_reasons(description["packages"], description["manifest"]) if each["platform"] == platform]
    index = mirror_index(description, platform, packages)
    return {name: json.decode(index[name] or "[]") for name in ["module_entries", "refused", "refused_modules", "selected"]} | {
        "mirror_json": index["mirror_json"],
        "modules": [each["module"] | {"package": each["fact"]} | _repository(prefix, each["label"]) for each in description["modules"]],
        "needs": ["*"],
        "packages": [
            {name: each[name] for name in ["sha256", "signed", "source", "version"]} | _repository(prefix, each["repo"])
            for each in packages
            if not each["reason"]
        ],
        "provider_locks": index["provider_locks"] or [],
        "schemas": {},
    } | ({"former": description["former"]} if description["former"] else {})

def _program(program, platform, prefix):
    label = program["programs"][platform]["program"]
    return described_program(program, platform) | (_repository(prefix, label) if label else {})

def served_settings(description, platform, version_flag, prefix):
    """What `:with_mirror_on_demand` and the lock target would get. It fails wherever they would.

    Args:
        description: as `hub_build` takes it.
        platform: that of the packages.
        version_flag: the value of //tf:version.
        prefix: of the canonical names of the extension's repositories.

    Returns:
        A dict of `settings` (as the helper's wrapper has them), `tool` (the default program, or None under `tf.local`), `manifest` and
        `default_mirror_json` (that of a lock target without attributes).
    """
    manifest = description["manifest"]
    if description["conflicts"] or platform not in description["platforms"]:
        fail("there is no mirror")
    version = versions_by_flag(description["versions"]).get(version_flag)
    if version == None:
        fail("//tf:version is {}, which is not locked".format(version_flag))
    tool = description["programs"][version][platform if version else ""]
    if tool["missing"]:
        fail(tool["missing"])
    others = [each for each in description["further_programs"] if each["name"] == description["tool"]]
    further = [each for each in description["further_programs"] if each not in others] + ([] if version_flag else others)
    default = {"name": description["tool"], "programs": {platform: tool}, "version": version}
    return {
        "default_mirror_json": default_mirror_json(manifest),
        "manifest": manifest,
        "settings": {name: manifest[name] for name in ["exclude_versions", "hub_name", "lock_target"] if name in manifest} | {
            "mirror": _mirror(description, platform, prefix),
            "programs": [_program(each, platform, prefix) for each in further],
            "tool": description["tool"],
            "version": version,
            "version_forced": bool(version_flag),
        },
        "tool": _program(default, platform, prefix) if version else None,
    }

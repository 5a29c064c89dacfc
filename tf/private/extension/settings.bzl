"""Reads and checks the attributes of `tf.download` that only the root module may set."""

load("//tf/private:entries.bzl", "exact_version")
load(":extras.bzl", "EXTRA_VERSION_ATTRS", "extras_problem")
load(":rules_tf.bzl", "RULES_TF_ATTRS")

visibility(["//tf/..."])

# What `exceptions` may accept.
_REASONS = ["changed", "checksum", "filename", "sha1", "unsigned"]

# The attributes that any Bazel module may set. Their entries add up.
_ENTRIES = ["mirror", "mirror_json"]

# Dependencies that tools/install has set up, or that were written for rules_tf, set these too. Only the root module's values count.
_IGNORED = [
    "edition",
    "exclude_versions",
    "hub_name",
    "lock_target",
    "minimum_release_age",
    "other_versions",
    "tflint_config",
    "use_tofu",
    "version",
] + EXTRA_VERSION_ATTRS

# What Go calls the systems that it builds for.
_SYSTEMS = "aix darwin dragonfly freebsd illumos linux netbsd openbsd plan9 solaris windows".split(" ")
_ARCHITECTURES = "386 amd64 arm arm64 loong64 mips mips64 mips64le mipsle ppc64 ppc64le riscv64 s390x".split(" ")

# How uname, Docker and Bazel spell the parts of a platform.
_SPELLINGS = {"-": "_", "/": "_", "aarch64": "arm64", "macos": "darwin", "osx": "darwin", "x86_64": "amd64"}

_BAD_REASON = 'tf.download(exceptions = {{"{}": ["{}"]}}): unknown reason. Expected one of {}.'

_BAD_EDITION = """tf.download: edition = {} is not supported, because rules_tf_mirror has only one behavior.
Follow the upgrade steps in its CHANGELOG.md, then remove the attribute."""

_BAD_VERSION = """tf.download: "{0}" means the single version "{1}". Write "{1}".
For the latest patch release, use a constraint such as "~> {1}"."""

def describe_module(module):
    """Names a Bazel module in a message."""
    return 'module "{}"'.format(module.name) if module.name else "the root module"

def root_settings(modules):
    """Reads the root-only attributes of tf.download. Fails if two tags disagree, or a dependency sets one that is not ignored.

    Args:
        modules: those of the extension.

    Returns:
        The values of the attributes that are set, by name.
    """
    settings = {}
    for module in modules:
        for tag in module.tags.download:
            others = _ENTRIES + ([] if module.is_root else _IGNORED + RULES_TF_ATTRS.keys())
            given = {name: getattr(tag, name) for name in dir(tag) if name not in others and getattr(tag, name)}
            if given and not module.is_root:
                fail(("{} sets {} in tf.download. Only the root module may.\n" +
                      "Other modules may set only mirror and mirror_json. Move settings for their own tests to a " +
                      "separate use_extension with dev_dependency = True.").format(
                    describe_module(module),
                    ", ".join(sorted(given)),
                ))
            for name, value in given.items():
                first = settings.setdefault(name, value)
                if first != value:
                    values = "{} and {}".format(repr(first), repr(value))
                    fail("two tf.download tags differ in {}: {}. Set it in one tag only.".format(name, values))
    return settings

def tool_versions(settings):
    """Returns `version` and `other_versions` of tf.download, each once. The first is the default that rules use."""
    versions = ([settings["version"]] if "version" in settings else []) + settings.get("other_versions", [])
    return {version.strip(): None for version in versions}.keys()

def settings_problem(settings):
    """Finds a mistake in the settings.

    Bazel prints two lines for each function above a call of `fail`. So the extension's own function fails, and not this one.

    Args:
        settings: as `root_settings` returns them.

    Returns:
        The message, or None.
    """
    if settings.get("edition", 2) != 2:
        return _BAD_EDITION.format(settings["edition"])
    for key, reasons in settings.get("exceptions", {}).items():
        for reason in reasons:
            if reason not in _REASONS:
                return _BAD_REASON.format(key, reason, ", ".join(_REASONS))
    for version in tool_versions(settings):
        exact = exact_version(version)
        if exact != None and exact != version:
            return _BAD_VERSION.format(version, exact)
    has_key_for_terraform = "tool_key" in settings and "terragrunt_version" not in settings
    if "version" not in settings and ("other_versions" in settings or has_key_for_terraform):
        return 'tf.download: other_versions and tool_key need version, such as version = "1.9.5".'
    for platform in settings.get("platforms", []) + settings.get("optional_platforms", []):
        if not _is_platform(platform):
            return 'tf.download: invalid platform "{}". {}'.format(platform, _platform_advice(platform))
    return extras_problem(settings)

def _is_platform(text):
    os, _, arch = text.partition("_")
    return os in _SYSTEMS and arch in _ARCHITECTURES

def _platform_advice(text):
    """Returns advice for an invalid platform: its corrected spelling, such as linux_amd64 for linux-x86_64, or the expected form."""
    for spelling, meant in _SPELLINGS.items():
        text = text.lower().replace(spelling, meant)
    return 'Write "{}".'.format(text) if _is_platform(text) else 'Expected <os>_<arch>, such as "linux_amd64".'

"""A repository for each package of a remote module."""

load("//tf/private:advice.bzl", "lock_target_setting")
load("//tf/private:facts.bzl", "member")
load("//tf/private/repositories:module_repo.bzl", "module_repo")
load(":remote_modules.bzl", "find_packages")
load(":resolve_tools.bzl", "tool_package")

visibility(["//tf/..."])

# The members of a request that the helper needs to fetch any package, and the further members if terraform or tofu does the fetching.
_SETTINGS = ["downloader_config", "hosts", "lock_target", "platforms", "schema", "tool"]
_TOOL_SETTINGS = ["local_tool", "tool_key", "tool_version"]

def _tool_releases(config, facts):
    """Returns the facts about the verified archives of terraform or tofu, by platform. Empty under tf.local or without a version."""
    version = config.request.get("tool_version")
    if config.local_tool or not version:
        return {}
    releases = {platform: tool_package(config, config.versions[0], version, platform, facts) for platform in config.platforms}
    return {platform: release for platform, release in releases.items() if member(release, "sha256", "")}

def declare_modules(config, packages, facts):
    """Declares a repository per remote module.

    Args:
        config: as `read_config` returns it.
        packages: as `find_packages` returns them.
        facts: all known facts about modules and tools.

    Returns:
        Modules as `hub_build` takes them.
    """
    shown = []
    not_lines = find_packages([m.call for m in config.modules if not m.call.exact], config.tool, config.default_host, facts).packages
    for name, package in sorted(packages.items()):
        package = dict(package)
        fact = package.pop("fact", None) or facts["module/package/" + name]

        # Each commit of a branch has its own repository, because an open shell keeps the path of its archive.
        repository = "module_{}".format("%x" % (hash(name + " " + fact["sha256"]) % 4294967296))
        needs_tool = member(fact, "getter", "")
        settings = _SETTINGS + (_TOOL_SETTINGS if needs_tool else [])
        module_repo(
            name = repository,
            locked_for = "" if name in not_lines else config.tool,
            package = json.encode(fact),
            package_name = name,
            request = json.encode({key: config.request[key] for key in settings if key in config.request}),
            tool = json.encode(_tool_releases(config, facts)) if needs_tool else "",
            **lock_target_setting(config.request)
        )
        shown.append({
            "fact": fact,
            "label": "@{}//:package".format(repository),
            "module": package | {"subdir": member(fact, "subdir", "")},
        })
    return shown

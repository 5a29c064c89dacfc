"""The repository of one package. Bazel downloads it when a target needs it, and never before."""

load("//tf/private:advice.bzl", "LOCK_TARGET_ATTR", "ON_DEMAND_ADVICE")
load("//tf/private:facts.bzl", "package_key", "verified_key")
load("//tf/private:netrc.bzl", "netrc_auth")
load("//tf/private:run_helper.bzl", "REQUEST", "environment_advice", "proxy_advice", "run_helper")
load(":repo_metadata.bzl", "repo_metadata")
load(":unpack.bzl", "ARCHIVE", "BAD_PACKAGE", "unpack")
load(":unused.bzl", "LOCKED_FOR_ATTR", "omit_or_fail")

visibility(["//tf/..."])

# Part of package.json, by which actions notice other content of the directory. Raise it when the layout changes.
_LAYOUT = 1

_BUILD = """load("{rules}", "tf_package")

package(default_visibility = ["//visibility:public"])

exports_files(["mirror", "package.json"])

# Never a glob: a host with a port is no label, and a BUILD file in the package would cut it.
filegroup(
    name = "files",
    srcs = ["mirror", "package.json"],
)

tf_package(
    name = "package",
    directory = "mirror",
    files = ":files",
    host = {host},
    namespace = {namespace},
    platform = {platform},
    stamp = "package.json",
    type = {type},
    version = {version},
)
"""

_NOT_DOWNLOADED = """cannot download it from {}.
Bazel's warning above gives the cause, unless the repository cache is not writable. The DEBUG message has the remedies.
If they are hidden, pass Bazel --ui_event_filters=+debug,+warning"""

_REMEDIES = """remedies for the failed download of {0}, by Bazel's warning:
* 403, 404 or unknown host: the URL may be outdated. To record the current one, run:
  bazel run {1} -- --refresh
  If that changes nothing, the publisher has removed the file. For a provider or a registry module, add "SOURCE:VERSION"
  to exclude_versions of tf.download. For anything else, require another version. Then run:
  bazel run {1}
* 401 or 403: Bazel reads credentials from ~/.netrc or --credential_helper.
* Untrusted certificate (PKIX): Bazel uses Java's trust store. Set yours in .bazelrc:
  startup --host_jvm_args=-Djavax.net.ssl.trustStore=/path/to/truststore.p12
* No warning: the --repository_cache directory is not writable, or a remote downloader lacks your credentials.
  For the latter, add to .bazelrc: common --experimental_remote_downloader_local_fallback
* Offline: the package must be in the repository cache. Build once online, or run `tfmirror fetch` for providers.
* Checksum mismatch: a proxy or the server may have sent Bazel an HTML page, such as a login or a bot check, with status 200.
  Try again later, or have its administrator admit Bazel.
  Otherwise MODULE.bazel.lock was edited, or the publisher replaced the file. To find out which, run:
  bazel run {1} -- --check"""

_TRYING_HELPER = "provider {}: trying the host blocks of your CLI configuration, if there are any."

def _host(url):
    return url.partition("://")[2].partition("/")[0]

def fetch_request(request, source, package):
    """What the helper needs to know if it has to fetch a package in place of Bazel.

    That may be so for packages on the host of their registry or mirror, which may want its login, for those
    without a lasting address, and wherever sources are configured, since another one may still have the package. The
    helper fetches any other package only for a user with a `host` block, who may be unable to reach the recorded URL.
    That takes fewer settings, so most changes of the configuration do not fetch such a package again.

    Args:
        request: as `read_config` makes it.
        source: `host/namespace/type`.
        package: the `package/` fact.

    Returns:
        JSON, or an empty text if the helper is of no use.
    """
    host = source.split("/")[0]
    registry = request.get("hosts", {}).get(host, {}).get("providers.v1", "")
    has_sources = "sources" in request or request.get("installation") == "config"
    has_address = "download_url" in package and not package.get("ephemeral")
    if has_address and _host(package["download_url"]) not in [host, _host(registry)] and not has_sources:
        if registry:  # tf.host wins over a host block
            return ""
        names = ["downloader_config", "schema", "tool"]
        return json.encode({name: request[name] for name in names if name in request} | {"host_block_only": True})
    names = ["downloader_config", "hosts", "installation", "schema", "sources", "tool"]
    return json.encode({name: request[name] for name in names if name in request})

def _percent_encoded(byte, as_latin1):
    code = hash(byte)
    if code < 0x80:
        return "%%%X" % code if byte in " \"#%<>?[]^`{|}" else byte
    return "%%%X%%%X" % (0xC0 + code // 64, 0x80 + code % 64) if as_latin1 else "%%%X" % code

def file_urls(path):
    """The URLs of a file, for which Bazel checks the hash and fills its cache.

    Args:
        path: the file.

    Returns:
        One URL, or two for a non-ASCII path. Bazel's JVM reads file names as Latin-1 if the machine has that locale, and otherwise as
        UTF-8. A rule cannot tell which.
    """
    text = "/" + str(path).replace("\\", "/").removeprefix("/")
    utf8, latin1 = ["file://" + "".join([_percent_encoded(byte, as_latin1) for byte in text.elems()]) for as_latin1 in [False, True]]
    return [utf8] if utf8 == latin1 else [utf8, latin1]

def _try_download(repository_ctx, urls, sha256):
    # No canonical id: with one, another URL of the same package would miss the cache.
    return repository_ctx.download(
        url = urls,
        output = ARCHIVE,
        sha256 = sha256,
        allow_fail = True,
        auth = netrc_auth(repository_ctx, urls),
    ).success

def _report_failed_download(repository_ctx, urls):
    """Prints the remedies, and returns the error. That is short, because Bazel shows it three times."""
    shown = " or ".join(urls)
    remedies = [_REMEDIES.format(shown, repository_ctx.attr.lock_target)]
    remedies += proxy_advice(repository_ctx) + environment_advice(repository_ctx)
    print("\n".join(remedies))  # buildifier: disable=print
    return _NOT_DOWNLOADED.format(shown)

def download_package(repository_ctx, urls, sha256):
    """Has Bazel download an archive, or find it in its caches.

    Args:
        repository_ctx: the context of the repository, which has the attribute `lock_target`.
        urls: its address, in a list; without one Bazel asks only its caches.
        sha256: its hash.

    Returns:
        None, or what went wrong.
    """
    return None if _try_download(repository_ctx, urls, sha256) else _report_failed_download(repository_ctx, urls)

def take_fetched(repository_ctx, path, output, sha256):
    """Takes an archive that the helper has fetched. The folder `fetched` is needed until it is unpacked.

    Args:
        repository_ctx: the context of the repository.
        path: the archive, below `fetched`. The helper has compared its hash.
        output: the name that it gets.
        sha256: its hash.
    """
    file = repository_ctx.path("fetched/" + path)

    # Through the downloader once more, so that the repository cache has it. Before 8.6, Bazel asks a remote downloader
    # for files of this machine too, and calls the answer a wrong checksum (bazelbuild/bazel#26810).
    result = repository_ctx.download(url = file_urls(file), output = output, sha256 = sha256, allow_fail = True)
    if not result.success:
        repository_ctx.delete(output)
        repository_ctx.symlink(file, output)

def _download(repository_ctx, package):
    """Gets the archive. Returns what went wrong, else None."""
    attr = repository_ctx.attr
    request = json.decode(attr.request) if attr.request else {}
    root = repository_ctx.workspace_root
    urls = []  # then Bazel asks only its caches, by the hash
    if "mirror" in package:
        mirrors = [source["path"] for source in request.get("sources", []) if "path" in source]
        files = [repository_ctx.path("{}/{}/{}".format(root, mirror, package["mirror"])) for mirror in mirrors]
        urls = [url for file in files if file.exists for url in file_urls(file)]
    elif not package.get("ephemeral"):  # the address of such a package works only with a secret part
        urls = [package["download_url"]]
    if _try_download(repository_ctx, urls, package["sha256"]):
        return None
    return _fetch(repository_ctx, package, request, urls) if request else _report_failed_download(repository_ctx, urls)

def _fetch(repository_ctx, package, request, failed_urls):
    """Gets the archive through the helper, which has the registry's login and can ask for a fresh address."""
    attr = repository_ctx.attr

    # The helper asks for signatures unless its request has a verified/ fact. The extension has already compared this checksum with the
    # real fact (trust.bzl), so a stand-in with that one checksum is enough. It is never stored, and the archive must still match it.
    verified = {"other": [], "signer": "", "tier": "lock_file", "zh": {attr.platform: package["sha256"]}}
    request = request | {
        "facts": {
            package_key(attr.source, attr.version, attr.platform): package,
            verified_key(attr.source, attr.version): verified,
        },
        "platforms": [attr.platform],
        "providers": [{"source": attr.source, "version": attr.version}],
    }
    arguments = ["--repository_cache", "fetched"]
    is_last_resort = request.get("host_block_only")
    bazel_problem = None
    if is_last_resort and not repository_ctx.which("go"):
        # If the helper is neither prebuilt nor cached, Bazel ends this rule with the error of the helper's repository.
        bazel_problem = _report_failed_download(repository_ctx, failed_urls)
        print(_TRYING_HELPER.format(attr.source))  # buildifier: disable=print
    problem = run_helper(repository_ctx, repository_ctx.workspace_root, "fetch", request, arguments, is_fetch = True)
    repository_ctx.delete(REQUEST)
    if problem and not is_last_resort:
        return problem
    path = "content_addressable/sha256/{}/file".format(package["sha256"])
    if problem or not repository_ctx.path("fetched/" + path).exists:  # the user's host block fails too, or there is none
        bazel_problem = bazel_problem or _report_failed_download(repository_ctx, failed_urls)
        return bazel_problem + "\nThrough the host block: " + problem if problem else bazel_problem
    take_fetched(repository_ctx, path, ARCHIVE, package["sha256"])
    return None

def archive_repo_of(repository):
    """The name of the repository that has the archive of a provider's or a tool's repository."""
    return repository + "_zip"

def archive_stamp_of(label):
    """The stamp of that repository, given a label in the provider's or the tool's."""
    return archive_repo_of(label.partition("//")[0]) + "//:package.json"

def keep_archive(repository_ctx, sha256):
    """Completes a repository that has only `ARCHIVE`, for a bundle or a short command.

    Args:
        repository_ctx: the context of the repository.
        sha256: the hash of the archive.

    Returns:
        Its metadata.
    """
    repository_ctx.file("package.json", json.encode({"sha256": sha256}) + "\n", executable = False)
    repository_ctx.file("BUILD.bazel", 'exports_files(["package.json"])\n', executable = False)

    # From the cache of repository contents, it would arrive without filling the download cache, which the short commands need.
    return repo_metadata(repository_ctx, reproducible = False)

def _title(attr):
    return "provider {} {} for {}".format(attr.source, attr.version, attr.platform)

def _omit_or_fail(repository_ctx, error):
    name = "{}/{}".format(repository_ctx.attr.source, repository_ctx.attr.version)
    return omit_or_fail(repository_ctx, name, error, ["files", "mirror", "package", "package.json"])

def _package_archive_repo_impl(repository_ctx):
    package = json.decode(repository_ctx.attr.package)
    problem = _download(repository_ctx, package)
    if problem:
        return _omit_or_fail(repository_ctx, "{}: {}".format(_title(repository_ctx.attr), problem))
    if repository_ctx.path(ARCHIVE).realpath.basename == ARCHIVE:  # otherwise `take_fetched` has made a link
        repository_ctx.delete("fetched")
    return keep_archive(repository_ctx, package["sha256"])

def _package_repo_impl(repository_ctx):
    attr = repository_ctx.attr
    package = json.decode(attr.package)
    title = _title(attr)
    problem = _download(repository_ctx, package)
    if problem:
        return _omit_or_fail(repository_ctx, "{}: {}\n{}".format(title, problem, ON_DEMAND_ADVICE))
    host, namespace, type = attr.source.split("/")
    directory = "/".join(["mirror", attr.source, attr.version, attr.platform])
    problem = unpack(repository_ctx, directory, "terraform-provider-" + type)
    if problem:
        return _omit_or_fail(repository_ctx, BAD_PACKAGE.format(title, problem) + "\n" + ON_DEMAND_ADVICE)
    repository_ctx.delete("fetched")
    description = json.encode({"layout": _LAYOUT, "sha256": package["sha256"]})
    repository_ctx.file("package.json", description + "\n", executable = False)
    repository_ctx.file("BUILD.bazel", _BUILD.format(
        host = repr(host),
        namespace = repr(namespace),
        platform = repr(attr.platform),
        rules = Label("//tf/private/rules:mirror.bzl"),
        type = repr(type),
        version = repr(attr.version),
    ), executable = False)
    return repo_metadata(repository_ctx)

# Only what the content or an error depends on: a change of anything here fetches the package again.
_ATTRS = {
    "lock_target": LOCK_TARGET_ATTR,
    "locked_for": LOCKED_FOR_ATTR,
    "package": attr.string(doc = "The `package/` fact, as JSON."),
    "platform": attr.string(),
    "request": attr.string(doc = "As `fetch_request` returns it."),
    "source": attr.string(doc = "`host/namespace/type`"),
    "version": attr.string(),
}

package_repo = repository_rule(
    implementation = _package_repo_impl,
    attrs = _ATTRS,
    doc = "One package, unpacked below `mirror/<host>/<namespace>/<type>/<version>/<platform>`.",
)

package_archive_repo = repository_rule(
    implementation = _package_archive_repo_impl,
    attrs = _ATTRS,
    doc = "One package, as it was downloaded.",
)

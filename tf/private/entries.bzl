"""Providers as people write them: `[host/]namespace/type[:constraint]`.

Facts are found again by these texts, so there is one way to write a provider: ASCII, lower case, no default
port. The other rules of the tools are checked by the helper, whose errors concern one entry.
"""

visibility(["//tf/..."])

_DIGITS = "0123456789"
_LETTERS = "abcdefghijklmnopqrstuvwxyz"
_NAME = _LETTERS + _DIGITS + "-_"

_NO_PROVIDER = """{}: invalid provider entry "{}".
Write it as [host/]namespace/type:constraint in lower case, such as "{}"."""

def consists_of(text, characters):
    """Whether a text is not empty and has no other characters than these."""
    return text != "" and text.strip(characters) == ""

def is_sha256(text):
    """Whether a text is a hash as facts have it."""
    return len(text) == 64 and consists_of(text, "0123456789abcdef")

def exact_version(constraint):
    """The version that an exact constraint names. No list of versions is needed for it, and no `resolve/` fact.

    Args:
        constraint: text of a constraint, such as "1.2" or "= 1.2.0-beta1".

    Returns:
        The version as facts, paths and labels spell it, with three numbers; None if the constraint is not exact.
    """
    text = constraint.removeprefix("=").removeprefix(" ")
    numbers = text.partition("+")[0].partition("-")[0]
    extra = text[len(numbers):]
    parts = numbers.split(".")
    if len(parts) > 3 or not all([consists_of(part, _DIGITS) for part in parts]):
        return None
    if extra and not consists_of(extra, _NAME + _LETTERS.upper() + ".+"):
        return None
    return ".".join([part.lstrip("0") or "0" for part in parts + ["0"] * (3 - len(parts))]) + extra

def _is_host(text):
    name, colon, port = text.partition(":")
    if colon and (not consists_of(port, _DIGITS) or port.startswith("0") or port == "443"):
        return False
    return all([consists_of(label, _LETTERS + _DIGITS + "-") for label in name.split(".")])

def split_version(text):
    """Splits `source:constraint`, but not at the colon of a port. Without a constraint, the second part is None."""
    colon = text.find(":", text.rfind("/") + 1)
    return (text, None) if colon < 0 else (text[:colon], text[colon + 1:].strip())

def read_entry(text, default_host, context):
    """Reads one entry of `mirror`. Fails if it is not written in the one way.

    Args:
        text: the entry.
        default_host: the host of a source without one.
        context: where the entry is, for errors.

    Returns:
        A struct of `text`, `source` (`host/namespace/type`), `constraint` (None for the newest release) and
        `version` (of an exact constraint, else None).
    """
    written, constraint = split_version(text)
    parts = written.split("/")
    if len(parts) == 2:
        parts = [default_host] + parts
    if len(parts) != 3 or not _is_host(parts[0]) or not all([consists_of(part, _NAME) for part in parts[1:]]):
        official = "hashicorp/" + text  # what terraform means by a type alone
        fail(_NO_PROVIDER.format(
            context,
            text,
            official if len(parts) == 1 and consists_of(written, _NAME) else "hashicorp/random:~> 3.1.0",
        ))
    if constraint in ("", "latest"):
        fail('{}: "{}" has an invalid constraint. Write "{}" for the latest release.'.format(context, text, written))
    return struct(
        text = text,
        source = "/".join(parts),
        constraint = constraint,
        version = exact_version(constraint) if constraint else None,
    )

def full_name(text, default_host):
    """The key of an exception or a signer with its host.

    Args:
        text: `source:version`, a source, `host/namespace` or a host.
        default_host: the host of a source without one.

    Returns:
        The key, with the version as facts have it. Of two parts the first is a host if it has a dot or a port, or is
        "localhost".
    """
    first, slash, rest = text.partition("/")
    name, version = split_version(text)
    if slash and version and exact_version(version):
        text = "{}:{}".format(name, exact_version(version))
    if not slash or "/" in rest or "." in first or ":" in first or first == "localhost":
        return text
    return "{}/{}".format(default_host, text)

def provider_scope(text, default_host):
    """Spells a key of `signers` or `exceptions` as entries are spelled. It must agree with the helper's parseKey.

    Args:
        text: the key, such as "DataDog/datadog", "registry.acme.dev:443" or "random:3.1".
        default_host: the host of a source without one.

    Returns:
        The key as `full_name` returns it, without capitals before the version, and without the default port.
    """
    name, _ = split_version(text)
    if "/" not in name and "." not in name and name != "localhost":
        text = "hashicorp/" + text
    host, slash, rest = full_name(text, default_host).partition("/")
    path, colon, version = rest.partition(":")
    return host.lower().removesuffix(":443") + slash + path.lower() + colon + version

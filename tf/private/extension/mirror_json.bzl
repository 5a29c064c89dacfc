"""Reads the file that `mirror_json` of `tf.download` names."""

load("//tf/private:facts.bzl", "member")
load("//tf/private:run_helper.bzl", "parse")

visibility(["//tf/..."])

# Bazel reads a character per byte, and its releases disagree on escapes beyond ASCII. No ASCII text has this hash.
_BYTE_ORDER_MARK_HASH = (0xEF * 31 + 0xBB) * 31 + 0xBF

def _item(element):
    """An element as `read_mirror_json` returns it, None if it is invalid."""
    text = element if type(element) == "string" else member(element, "entry", "")
    source = member(element, "module", "")
    wanted_by = member(element, "wanted_by", None if type(element) == "string" else [])
    version = element.get("version") or "" if source else ""
    if bool(text) == bool(source) or any([type(value) != "string" for value in (wanted_by or []) + [version]]):
        return None
    return struct(call = (source, version.strip()) if source else None, text = text, wanted_by = wanted_by)

def read_mirror_json(module_ctx, label):
    """Reads the entries of a file. One that is missing or empty has none: the lock target is going to write it.

    Args:
        module_ctx: the context of the extension.
        label: the file.

    Returns:
        Structs with the `text` of a provider or the `call` of a module, and `wanted_by`, which is None for a
        hand-written entry.
    """
    path = module_ctx.path(label)
    module_ctx.watch(path)
    text = module_ctx.read(path) if path.exists else ""
    if hash(text[:3]) == _BYTE_ORDER_MARK_HASH:
        text = text[3:]
    elements = json.decode(text.strip() or "[]", default = None)
    items = [_item(element) for element in elements] if type(elements) == "list" else [None]
    if None in items:
        parse(module_ctx, mirror_json = str(path))  # fails with the line and the cause, which json.decode does not tell
        fail('{}: expected a JSON array of entries such as "hashicorp/random:~> 3.1.0".'.format(label))
    return items

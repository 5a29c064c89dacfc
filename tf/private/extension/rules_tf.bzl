"""Attributes of `tf.download` that ease a migration from rillanetwork's rules_tf. No value turns a check off."""

visibility(["//tf/..."])

RULES_TF_ATTRS = {
    "provider_verification": attr.string(
        doc = """For migrating from rules_tf. `auto` and `files` mean `provider_locks_strict`, and `off` has no effect. Ignored in the
Bazel modules that you depend on.""",
        values = ["", "auto", "files", "off"],
    ),
    "tflint_plugin_verification": attr.string(
        doc = "For migrating from rules_tf. It has no effect: rulesets are trusted on first use.",
        values = ["", "auto", "off"],
    ),
}

_DIFFERENCES = {
    ("provider_verification", "files"): """also accepts a signed provider that provider_locks lacks. Replace it with:
    provider_locks_strict = True,""",
    ("provider_verification", "off"): """has no effect, so remove it. If a provider is unsigned, ask its publisher to sign.
To accept it without proof of its publisher, add:
    exceptions = {"namespace/type": ["unsigned"]},""",
    ("tflint_plugin_verification", "auto"): "has no effect, so remove it. Rulesets are trusted on first use, without a signature.",
}

def requires_verification(settings):
    """Returns whether provider_verification is "auto" or "files", which refuse a provider that no signature or lock file covers."""
    return settings.get("provider_verification") in ("auto", "files")

def rules_tf_warnings(settings):
    """Returns a warning for each of the root module's settings that has another meaning in rules_tf."""
    return [
        'tf.download: {} = "{}" {}'.format(name, value, difference)
        for (name, value), difference in _DIFFERENCES.items()
        if settings.get(name) == value
    ]

"""Messages of the extension and of repositories, for commands that go on."""

visibility(["//tf/..."])

def say(ctx, text):
    """Prints a text to standard error. Without a terminal, Bazel omits report_progress, and print() would begin with DEBUG and a path.

    Args:
        ctx: the context of a repository or of the extension.
        text: one or more lines.
    """
    shell = ctx.which("sh")
    if not shell or ctx.execute([shell, "-c", 'printf "%s\\n" "$0" >&2', text], quiet = False).return_code != 0:
        print(text)  # buildifier: disable=print

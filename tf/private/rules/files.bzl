"""Which files of a package belong to a module."""

visibility(["//tf/..."])

CONFIGURATION = (".tf", ".tf.json", ".tofu", ".tofu.json")
VALUES = (".tfvars", ".tfvars.json")
TEST_FILES = (".tftest.hcl", ".tftest.json", ".tofutest.hcl", ".tofutest.json")
MOCKS = (".tfmock.hcl", ".tfmock.json")
QUERIES = (".tfquery.hcl", ".tfquery.json")
LOCK_FILE = ".terraform.lock.hcl"
VERSIONS_FILE = "locked.tfversions"

# Where terraform looks for test files.
TEST_PATTERNS = [directory + "*" + suffix for directory in ["", "tests/"] for suffix in TEST_FILES]

# Names that the default data leaves out at any depth: files of tools, state, plans, and what usually holds local secrets.
_EXCLUDED = [
    ".DS_Store",
    ".bazel-tf",
    ".envrc",
    ".git",
    ".netrc",
    ".terraform",
    ".terraformrc",
    ".terragrunt-cache",
    ".tofurc",
    "BUILD",
    "BUILD.bazel",
    "MODULE.bazel",
    "MODULE.bazel.lock",
    "plan.out",
    "tf_inventory.json",
    LOCK_FILE,
    VERSIONS_FILE,
]
_EXCLUDED_SUFFIXES = VALUES + (".bazelrc", ".env", ".tfbackend", ".tfrc", "tfplan", "tfplan.json")

def default_srcs():
    """The files of a module whose target does not list them."""
    return native.glob(
        TEST_PATTERNS + [LOCK_FILE] + ["*" + suffix for suffix in CONFIGURATION + VALUES + MOCKS + QUERIES] +
        ["tests/*" + suffix for suffix in VALUES] + ["tests/**/*" + suffix for suffix in CONFIGURATION + MOCKS],
        exclude = ["**/.terraform/**"],
        allow_empty = True,
    )

def versions_files(directories):
    """The versions files of the package's own directory, and of those other directories that are plain paths in it."""
    plain = [name for name in directories if not any([text in "/{}/".format(name) for text in ["//", "/./", "/../", ":", "*", "?", "\\"]])]
    return native.glob([VERSIONS_FILE] + [name + "/" + VERSIONS_FILE for name in depset(plain).to_list()], allow_empty = True)

def without_versions(files):
    """No configuration sees a versions file, even if a glob of the user's matches it."""
    return [file for file in files if file.basename != VERSIONS_FILE]

def _is_excluded(name):
    is_label = not any([character in name for character in [":", "\\", "\t", "\r", "\n"]])
    return not is_label or name in _EXCLUDED or name.endswith(_EXCLUDED_SUFFIXES) or name.startswith((".env.", "._")) or ".tfstate" in name

def _is_bazels(name):
    return not native.package_name() and (name == "external" or name.startswith("bazel-"))

def _with_hidden(pattern):
    """In Bazel's patterns, only a lone * matches a leading dot."""
    patterns = [[]]
    for name in pattern.split("/"):
        names = [name]
        if name.startswith("*") and name not in ["*", "**"]:
            names += ["." + name] + ([name[1:]] if name.startswith("*.") and name[1:] not in [".", ".."] else [])
        patterns = [before + [variant] for before in patterns for variant in names]
    return ["/".join(names) for names in patterns]

def _in_entries(wildcard, rest):
    """A glob descends into what it excludes, so the top level is filtered first."""
    entries = [name.removeprefix(":") for name in native.glob([wildcard], exclude_directories = 0, allow_empty = True)]
    entries = [name for name in entries if not _is_excluded(name) and not _is_bazels(name)]
    return [name + "/" + rest for name in entries if "*" not in name and "?" not in name]

def matching_files(include):
    """The files of the package that patterns match, hidden ones too, without those that are never data.

    Args:
        include: patterns as for glob.

    Returns:
        Paths in the package.
    """
    patterns = []
    for pattern in [variant for pattern in include for variant in _with_hidden(pattern)]:
        pattern = pattern + "/*" if pattern == "**" or pattern.endswith("/**") else pattern
        if pattern.startswith("**/"):
            patterns += _in_entries("*", pattern)
            pattern = pattern.removeprefix("**/")
        first, _, rest = pattern.partition("/")
        patterns += _in_entries(first, rest) if rest and "*" in first else [pattern]
    files = native.glob(patterns, allow_empty = True)
    return [file for file in files if not any([_is_excluded(name) for name in file.removeprefix(":").split("/")])]

def default_data():
    """The files that the tests of a module without `data` get."""
    return matching_files(["**"])

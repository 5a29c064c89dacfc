package advice

import (
	"regexp"
	"slices"
	"strings"
)

// The flags that a directive can stand for.
const (
	varFlag     = "var"
	varFileFlag = "var-file"
	backendFlag = "backend-config"
)

// argument is the value of one of those flags, without quotes. It is empty if the text does not show it.
type argument struct{ flag, value string }

var (
	continuation = regexp.MustCompile("[\\\\`^]\n[ \t]*")
	expression   = regexp.MustCompile(`\$?\{\{.*?\}\}|[$#]?\{\w[^{}\n]*\}|\$\([^()\n]*\)|\$+(env:)?\w+|\$[@*]|%\w+%`)
	// holdsCommand matches the expressions that have to be searched themselves, such as $(terraform plan -var a=b).
	holdsCommand = regexp.MustCompile(`-var\b|-backend-config|\s(init|plan|apply)\s`)
	lastWord     = regexp.MustCompile(`(\w*)\W*$`)
	computedPart = regexp.MustCompile(`«\w*»`)
	unquote      = strings.NewReplacer(`\"`, "", `"`, "", "'", "", "`", "")
)

// logicalLines joins continued lines, and gives the expressions of all languages one form: $ENV and ${{ matrix.env }} become «env».
func logicalLines(text string) []string {
	text = continuation.ReplaceAllString(strings.ReplaceAll(text, "\r\n", "\n"), " ")
	text = expression.ReplaceAllStringFunc(text, func(found string) string {
		if holdsCommand.MatchString(found) {
			return found
		}
		return "«" + strings.ToLower(lastWord.FindStringSubmatch(found)[1]) + "»"
	})
	return strings.Split(text, "\n")
}

var flagUse = regexp.MustCompile(`(?:^|[^\w-])--?(var-file|backend-config|var)(?:$|[\s="',\\]+(?:f["'])?([^\s,;&|)\]}]*))`)

func flagArguments(line string) (all []argument) {
	for _, groups := range flagUse.FindAllStringSubmatch(line, -1) {
		all = append(all, argument{groups[1], unquote.Replace(groups[2])})
	}
	return all
}

var (
	// inputKey matches the names that actions, tasks and libraries have for the flags. Its groups are in the order of inputFlags.
	inputKey = regexp.MustCompile(`(?i)(?:^|[^\w.-])(?:\w[\w-]*?)??` +
		`(?:(vars?[-_]?files?|variables?[-_]?files?)|(backend[-_]?configs?(?:[-_]?files?)?)|` +
		`((?:\b|[-_]|tf)(?:variables|vars)|(?:\b|(?:tf|terraform)_?)var))["']?[ \t]*[:=]`)
	inputFlags = []string{varFileFlag, backendFlag, varFlag}
	assignment = regexp.MustCompile(`^([\w-]+)\s*[:=]`)
	// declaration matches the start of a block that declares an input of a workflow. No backend has such a setting.
	declaration = regexp.MustCompile(`^\s*(type|required|description|default):`)
)

// inputArguments returns the entries of an input such as `backend_config: |`, in its line and in the block below it.
func inputArguments(line string, following []string) (all []argument) {
	for _, at := range inputKey.FindAllStringSubmatchIndex(line, -1) {
		var flag string
		for i, name := range inputFlags {
			if at[2*i+2] >= 0 {
				flag = name
			}
		}
		texts := slices.Concat([]string{line[at[1]:]}, blockBelow(line, following))
		if flag != varFlag && declaration.MatchString(strings.Join(texts, "\n")) {
			continue
		}
		for i, text := range texts {
			for _, entry := range entries(text) {
				// The variables of a pipeline's own have that key too, with values of many lines.
				isPartOfValue := flag == varFlag && i > 0 && !strings.HasPrefix(entry, "«")
				if groups := assignment.FindStringSubmatch(entry); groups != nil {
					all = append(all, argument{flag, groups[1] + "="})
				} else if !isPartOfValue {
					all = append(all, argument{flag, entry})
				}
			}
		}
	}
	return all
}

// blockBelow returns the lines that are indented below one, or are the items of its list.
func blockBelow(line string, following []string) []string {
	depth := func(line string) int { return len(line) - len(strings.TrimLeft(line, " \t-")) }
	end := slices.IndexFunc(following, func(next string) bool { return strings.TrimSpace(next) != "" && depth(next) <= depth(line) })
	if end < 0 {
		return following
	}
	return following[:end]
}

// entries splits a line of a list or a map. It leaves out comments, and flags, which flagArguments finds.
func entries(line string) (found []string) {
	line, _, _ = strings.Cut(line, " #")
	for entry := range strings.SplitSeq(unquote.Replace(line), ",") {
		if !flagUse.MatchString(entry) {
			found = append(found, strings.Trim(entry, " \t-+|>[]{}()"))
		}
	}
	return slices.DeleteFunc(found, func(entry string) bool { return entry == "" })
}

var (
	// command matches a command that deploys, or a setting that adds to one. Its group is the arguments.
	command = regexp.MustCompile(`(?:(?:terraform|tofu|terragrunt)[\w.]*(?:,? +-chdir=\S+)?,? +(?:init|plan|apply|«\w*»)|` +
		`»(?: +-chdir=\S+)? +(?:init|plan|apply)|(?:TF_CLI_ARGS\w*|commandOptions|extra_args) *[:=])(?:$|([ ,«-][^;&|>#)]*))`)
	// knownFlag matches the flags that are read elsewhere, or change neither values nor state. Those of its group take a value.
	knownFlag = regexp.MustCompile(`^--?(?:(var|var-file|backend-config|out|lock-timeout|parallelism|plugin-dir|lockfile)|` +
		`auto-approve|backend|compact-warnings|concise|destroy|detailed-exitcode|force-copy|get|input|json|lock|migrate-state|no-color|` +
		`reconfigure|refresh|refresh-only|upgrade)$`)
	// computedWord matches a word that may expand to any flags.
	computedWord = regexp.MustCompile(`^(«\w*»)+[,\]}]*$|^([$*+]|\.\.\.)`)
)

// planning matches a plan, or an apply with nothing but flags, and so without a saved plan.
var planning = regexp.MustCompile(`(?:(?:terraform|tofu|terragrunt)[\w.]*|»)(?:,? +-chdir=\S+)?,? +` +
	`(?:plan(?:$|[\s,;\]])|apply(?:,? +(?:-var,? +\S+|-\S+))*\s*(?:$|[;&|>#)\]}]))`)

// makesPlan reports whether a line has a command that reads variables.
func makesPlan(line string) bool { return planning.MatchString(unquote.Replace(line)) }

// hasUnknownArgument reports whether a command has a flag that no directive can stand for, or arguments that the text does not show.
func hasUnknownArgument(line string) bool {
	for _, groups := range command.FindAllStringSubmatch(unquote.Replace(line), -1) {
		isValue := false
		for word := range strings.FieldsSeq(groups[1]) {
			name, _, hasValue := strings.Cut(strings.TrimRight(word, ",]}"), "=")
			known := knownFlag.FindStringSubmatch(name)
			isFlag := strings.HasPrefix(name, "-") && name != "-"
			if known == nil && !isValue && (isFlag || computedWord.MatchString(word)) {
				return true
			}
			isValue = known != nil && known[1] != "" && !hasValue
		}
	}
	return false
}

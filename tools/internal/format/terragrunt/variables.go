package terragrunt

import (
	"path/filepath"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/filekind"
)

// paths are the members of the variable `path` in one file. Terragrunt does not define an empty one, so that `try` can skip it.
type paths struct {
	unit, stack   string // directories; only one is set
	include, read string // files
}

// including returns the paths of an included file.
func (p paths) including(file string) paths {
	p.include = file
	return p
}

// reading returns the paths of the file of a read_terragrunt_config.
func (p paths) reading(file string) paths {
	if filepath.Base(file) == filekind.StackFile {
		return paths{stack: filepath.Dir(file), read: file}
	}
	return paths{unit: p.unit, stack: p.stack, read: file}
}

func (p paths) variable() result {
	all := map[string]result{}
	for name, path := range map[string]string{"unit": p.unit, "stack": p.stack, "include": p.include, "read": p.read} {
		if path != "" {
			all[name] = result{value: pathValue(path)}
		}
	}
	if p.unit != "" { // it depends on Terragrunt's flags
		all["download"] = unknown(unsupported("path.download").unredacted()).exposedAs("download")
	}
	return object(all)
}

var commandsByFlag = map[string]string{
	"vars":        "apply console destroy import plan push refresh",
	"locking":     "apply destroy import plan refresh taint untaint",
	"input":       "apply import init plan refresh",
	"parallelism": "apply plan destroy",
}

func commandsThatAccept(flag string) cty.Value {
	var names []cty.Value
	for name := range strings.FieldsSeq(commandsByFlag[flag]) {
		names = append(names, cty.StringVal(name))
	}
	return cty.ListVal(names)
}

// commandsVariable returns the variable `commands`.
func commandsVariable() result {
	all := map[string]result{}
	for flag := range commandsByFlag {
		all["accept_"+flag] = result{value: commandsThatAccept(flag)}
	}
	return object(all)
}

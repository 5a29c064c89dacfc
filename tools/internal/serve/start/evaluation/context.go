package evaluation

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
)

// The directories that Bazel would have. They exist only in memory.
const (
	outputBase = "/\x00"
	workDir    = outputBase + "/modextwd/extension"
	helperDir  = outputBase + "/external/tfmirror_host"
)

// moduleContext is module_ctx. It reads the checkout, and runs only `tfmirror parse`, in this process.
type moduleContext struct {
	files   *files
	parse   func(request []byte) ([]byte, error)
	written map[string]string // by path, below outputBase
}

// value returns the Starlark module_ctx whose member modules has the given modules.
func (c *moduleContext) value(modules ...starlark.Value) starlark.Value {
	return contextValue{newStruct(starlark.StringDict{
		"execute":            unary(c.execute),
		"extension_metadata": function(func(_ starlark.Tuple, named starlark.StringDict) (starlark.Value, error) { return named["facts"], nil }),
		"facts":              starlark.None, // the extension only asks whether Bazel has them
		"file":               procedure(c.write),
		"modules":            starlark.NewList(modules),
		"path":               unary(func(arg starlark.Value) (starlark.Value, error) { return c.path(arg) }),
		"read":               unary(c.read),
		"watch":              unary(c.watch),
		"which":              unary(func(starlark.Value) (starlark.Value, error) { return starlark.None, nil }), // so a warning is printed

		"root_module_has_non_dev_dependency": starlark.True, // it affects only what `bazel mod tidy` writes
	})}
}

// contextValue is the struct behind module_ctx. For a member that only Bazel has, it returns errUnlocked, which is the usual reason why the
// extension asks for one.
type contextValue struct{ *starlarkstruct.Struct }

func (v contextValue) Attr(name string) (starlark.Value, error) {
	member, err := v.Struct.Attr(name)
	if err != nil {
		return nil, errUnlocked
	}
	return member, nil
}

var errUnlocked = unsupported("it has to resolve a requirement that %s lacks", lockfileName)

// path implements module_ctx.path for a path, a label or a string. A relative string is resolved in the extension's in-memory working
// directory.
func (c *moduleContext) path(arg starlark.Value) (filePath, error) {
	switch arg := arg.(type) {
	case filePath:
		return arg, nil
	case label:
		if name, isOfHelper := strings.CutPrefix(string(arg), "@tfmirror_host//:"); isOfHelper {
			return filePath{c, path.Join(helperDir, name)}, nil
		}
		file, err := c.files.pathOf(arg)
		return filePath{c, file}, err
	}
	if path.IsAbs(textOf(arg)) {
		return filePath{c, path.Clean(textOf(arg))}, nil
	}
	return filePath{c, path.Join(workDir, textOf(arg))}, nil
}

// watch implements module_ctx.watch: it records that the result depends on a file.
func (c *moduleContext) watch(arg starlark.Value) (starlark.Value, error) {
	p, err := c.path(arg)
	if err == nil {
		c.files.watch(p.name)
	}
	return starlark.None, err
}

// read implements module_ctx.read. It returns a file that the extension has written to memory, or else a file of the checkout.
func (c *moduleContext) read(arg starlark.Value) (starlark.Value, error) {
	p, err := c.path(arg)
	if err != nil {
		return nil, err
	}
	text, isWritten := c.written[p.name]
	if !isWritten {
		text, err = c.files.read(p.name)
	}
	return starlark.String(text), err
}

// write implements module_ctx.file, and keeps the file in memory.
func (c *moduleContext) write(args starlark.Tuple, _ starlark.StringDict) error {
	if len(args) != 2 {
		return unsupported("the extension has to write a file")
	}
	c.written[path.Join(workDir, textOf(args[0]))] = textOf(args[1])
	return nil
}

// execute implements module_ctx.execute for a single command: `tfmirror parse`, as tf/private/run_helper.bzl runs it. It answers in this
// process, through the in-memory request.json and response.json. Any other command returns errUnlocked.
func (c *moduleContext) execute(arg starlark.Value) (starlark.Value, error) {
	var line []string
	if list, ok := arg.(*starlark.List); ok {
		for word := range list.Elements() {
			line = append(line, textOf(word))
		}
	}
	if len(line) == 0 || !slices.Equal(line[1:], []string{"parse", "--request", "request.json", "--response", "response.json"}) {
		return nil, errUnlocked
	}
	response, err := c.parse([]byte(c.written[path.Join(workDir, "request.json")]))
	c.written[path.Join(workDir, "response.json")] = string(response)
	return newStruct(starlark.StringDict{"return_code": starlark.MakeInt(0)}), err
}

// filePath is a result of module_ctx.path.
type filePath struct {
	context *moduleContext
	name    string
}

func (p filePath) String() string      { return p.name }
func (filePath) Type() string          { return "path" }
func (filePath) Freeze()               {}
func (filePath) Truth() starlark.Bool  { return true }
func (filePath) Hash() (uint32, error) { return 0, unsupported("a path is used as a key") }
func (filePath) AttrNames() []string   { return []string{"dirname", "exists", "get_child", "is_dir"} }

// Attr returns the path's member dirname, get_child, exists or is_dir. Nothing exists below the in-memory outputBase.
func (p filePath) Attr(name string) (starlark.Value, error) {
	switch name {
	case "dirname":
		return filePath{p.context, path.Dir(p.name)}, nil
	case "get_child":
		return unary(func(child starlark.Value) (starlark.Value, error) {
			return filePath{p.context, path.Join(p.name, textOf(child))}, nil
		}), nil
	case "exists", "is_dir":
		if strings.HasPrefix(p.name, outputBase) { // so the extension finds no note of Bazel's, and no file that says why the helper is missing
			return starlark.False, nil
		}
		info, err := p.context.files.stat(p.name)
		if errors.Is(err, fs.ErrNotExist) {
			return starlark.False, nil
		}
		return starlark.Bool(err == nil && (name == "exists" || info.IsDir())), err
	}
	return nil, nil
}

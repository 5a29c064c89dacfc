package functions

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"
	"go.yaml.in/yaml/v4"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// maxSize is that of the largest value that is evaluated. Each value in a collection counts, and so do every bytesPerUnit of a string.
// A larger result is unknown: no source, path or backend setting needs one, and a few lines can describe one that fills the memory.
const maxSize = 100_000

const bytesPerUnit = 100

// limit returns a value, or an unknown one if it is too large.
func limit(value cty.Value) cty.Value {
	if size(value, maxSize) > maxSize {
		return cty.DynamicVal
	}
	return value
}

// size stops counting beyond a limit. Collections may share their elements, and so be far larger than their memory.
func size(value cty.Value, most int) int { return weigh(value, most, bytesPerUnit) }

func weigh(value cty.Value, most, unitBytes int) int {
	switch {
	case !value.IsKnown() || value.IsNull():
		return 1
	case value.Type() == cty.String:
		return 1 + len(value.AsString())/unitBytes
	case !value.CanIterateElements():
		return 1
	case value.Type().IsObjectType():
		return weighObject(value, most, unitBytes)
	}
	total := 1
	for elements := value.ElementIterator(); total <= most && elements.Next(); {
		_, element := elements.Element()
		total += weigh(element, most-total, unitBytes)
	}
	return total
}

// weighObject avoids the object's iterator, which spends most of its time on sorting and normalizing the names.
func weighObject(object cty.Value, most, unitBytes int) int {
	total := 1
	for name, kind := range object.Type().AttributeTypes() {
		switch {
		case total > most:
		case kind == cty.Number, kind == cty.Bool, kind == cty.DynamicPseudoType, kind.Equals(cty.EmptyObject):
			total++
		default:
			total += weigh(object.GetAttr(name), most-total, unitBytes)
		}
	}
	return min(total, max(most, 0)+1) // the same for each order of the attributes
}

// growth estimates the size of the result for the functions that multiply their arguments, before they allocate it.
var growth = map[string]func(args []cty.Value) float64{
	"format":     formatted,
	"formatlist": formatted,
	"indent": func(args []cty.Value) float64 {
		return number(args[0]) * float64(strings.Count(text(args[1]), "\n")+1) / bytesPerUnit
	},
	"join": func(args []cty.Value) float64 {
		return float64(len(text(args[0]))) * float64(size(cty.TupleVal(args[1:]), maxSize)) / bytesPerUnit
	},
	"replace": func(args []cty.Value) float64 {
		matches := strings.Count(text(args[0]), text(args[1]))
		if strings.HasPrefix(text(args[1]), "/") { // a regular expression may match everywhere
			matches = len(text(args[0]))
		}
		return float64(matches) * float64(len(text(args[2]))) / bytesPerUnit
	},
	"setproduct": func(args []cty.Value) float64 {
		product := 1.0
		for _, arg := range args {
			product *= float64(count(arg))
		}
		return product * float64(len(args)+1)
	},
	"split": func(args []cty.Value) float64 { return float64(strings.Count(text(args[1]), text(args[0]))) },
	"yamldecode": func(args []cty.Value) float64 {
		var document yaml.Node
		if source := text(args[0]); strings.Contains(source, "&") && yaml.Unmarshal([]byte(source), &document) != nil {
			return maxSize + 1 // its anchors cannot be counted
		}
		return float64(expandedNodes(&document, 2*maxSize+2)) / 2 // keys are nodes too
	},
}

// expandedNodes counts a node once for each alias that leads to it, and stops beyond a limit.
func expandedNodes(node *yaml.Node, most int) int {
	total := 1
	for _, child := range cmp.Or(node.Alias, node).Content {
		if total <= most {
			total += expandedNodes(child, most-total)
		}
	}
	return total
}

var verbWidth = lazyregexp.New(`%[-+# ]*(\d*)\.?(\d*)`)

func formatted(args []cty.Value) float64 {
	total, repetitions := float64(len(text(args[0]))), 1
	for _, verb := range verbWidth.FindAllStringSubmatch(text(args[0]), -1) {
		width, _ := strconv.ParseFloat(verb[1], 64)
		precision, _ := strconv.ParseFloat(verb[2], 64)
		total += width + precision
	}
	for _, arg := range args[1:] {
		repetitions = max(repetitions, count(arg))
		total += float64(strings.Count(text(args[0]), "[") * (size(arg, maxSize) - 1) * bytesPerUnit / max(count(arg), 1)) // %[1]s repeats it
	}
	return total * float64(repetitions) / bytesPerUnit
}

func isPresent(value cty.Value) bool { return value.IsKnown() && !value.IsNull() }

func text(value cty.Value) string {
	if isPresent(value) && value.Type() == cty.String {
		return value.AsString()
	}
	return ""
}

func number(value cty.Value) float64 {
	if !isPresent(value) {
		return 0
	}
	n, _ := value.AsBigFloat().Float64()
	return n
}

func count(value cty.Value) int {
	if isPresent(value) && value.CanIterateElements() {
		return value.LengthInt()
	}
	return 1
}

// limited wraps a function, so that a result beyond maxSize is unknown.
func limited(name string, f function.Function) function.Function {
	return intercept(f, func(args []cty.Value) (cty.Value, error) {
		if estimate := growth[name]; estimate != nil && estimate(args) > maxSize {
			return cty.DynamicVal, nil
		}
		result, err := f.Call(args)
		if err != nil {
			return cty.NilVal, err
		}
		return limit(result), nil
	})
}

// intercept returns a function with the parameters of another. call also gets unknown and null arguments, so that it can pass them on.
func intercept(f function.Function, call func(args []cty.Value) (cty.Value, error)) function.Function {
	passOn := func(p function.Parameter) function.Parameter {
		return function.Parameter{Name: p.Name, Type: p.Type, AllowNull: true, AllowUnknown: true, AllowDynamicType: true}
	}
	spec := &function.Spec{
		Params: xslices.Map(f.Params(), passOn),
		Type:   function.StaticReturnType(cty.DynamicPseudoType),
		Impl:   func(args []cty.Value, _ cty.Type) (cty.Value, error) { return call(args) },
	}
	if p := f.VarParam(); p != nil {
		spec.VarParam = new(passOn(*p))
	}
	return function.New(spec)
}

package config

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// The tools evaluate these expressions while they load a configuration, so every command needs the variables in them:
//
//   - the source and the version of a module call, also below a run block of a test (see root.argument);
//   - the value of a const variable, in any module;
//   - tofu: the for_each of a provider block, in any module;
//   - tofu: the backend, cloud and encryption blocks of the root module, and TF_ENCRYPTION.

// requireAtLoading marks what the const variables and the provider blocks of a module instance depend on.
func (s *scope) requireAtLoading() {
	for name, declared := range s.module.variables {
		if isTrue(declared["const"]) {
			s.requireSymbol(symbol{"var", name})
		}
	}
	for _, block := range s.module.providers {
		if forEach := block.repetition()["for_each"]; forEach != nil {
			s.require(forEach.Expr)
		}
	}
}

// earlyValues returns Configuration.Static and Configuration.Ephemeral. All calls must have been followed.
func (s *scope) earlyValues() (static, ephemeral map[string]cty.Value) {
	if len(s.inputs.Inputs.Arguments)+len(s.inputs.Inputs.Planned) == 0 {
		return nil, nil
	}
	bodies := s.encryptionBodies()
	if s.module.backend != nil {
		bodies = append(bodies, s.module.backend.Body)
	}
	for _, body := range bodies {
		visitBody(body, func(node hclsyntax.Node) {
			if reference, ok := node.(*hclsyntax.ScopeTraversalExpr); ok {
				s.require(reference)
			}
		})
	}
	static, ephemeral = map[string]cty.Value{}, map[string]cty.Value{}
	for name, declared := range s.module.variables {
		into := ephemeral
		if s.static[symbol{"var", name}] {
			into = static
		} else if !isTrue(declared["ephemeral"]) {
			continue
		}
		if given, _ := s.inputs.find(name); given.isArgument && given.value.IsWhollyKnown() {
			into[name] = given.value
		}
	}
	return static, ephemeral
}

// encryptionBodies returns the settings of tofu's encryption: those of the root module, and TF_ENCRYPTION.
func (s *scope) encryptionBodies() (bodies []hcl.Body) {
	for _, block := range s.module.encryption {
		bodies = append(bodies, block.Body)
	}
	for _, variable := range s.inputs.Inputs.Environ {
		if text, ok := strings.CutPrefix(variable, "TF_ENCRYPTION="); ok {
			f, diags := json.Parse([]byte(text), "")
			if diags.HasErrors() {
				f, _ = hclsyntax.ParseConfig([]byte(text), "", hcl.InitialPos)
			}
			bodies = append(bodies, f.Body)
		}
	}
	return bodies
}

var stateEncryptionSchema = schema("", "state")

// encryptsState reports whether the encryption settings cover the root module's own state.
func (s *scope) encryptsState() bool {
	return slices.ContainsFunc(s.encryptionBodies(), func(body hcl.Body) bool {
		content, _, _ := body.PartialContent(stateEncryptionSchema) // the tool reports an invalid block
		return len(content.Blocks) > 0
	})
}

func isTrue(attribute *hcl.Attribute) bool {
	return attribute != nil && constant(attribute.Expr).RawEquals(cty.True)
}

// OpenInstances is the for_each of a provider block that needs a variable without a value. tofu cannot load such a configuration.
type OpenInstances struct {
	Provider string // such as aws.by_region
	Variable string // of the root module
	at       hcl.Range
}

// openInstances returns those of a module instance.
func (s *scope) openInstances() (all []OpenInstances) {
	for _, block := range s.module.providers {
		forEach := block.repetition()["for_each"]
		if forEach == nil {
			continue
		}
		used := awaitedObjects{seen: map[scopedSymbol]bool{}, names: map[string]bool{}}
		used.add(s, forEach.Expr)
		var unset []string
		for sym := range used.seen {
			if sym.kind == "var" && sym.scope.caller == nil && sym.scope.lacksValue(sym.name) {
				unset = append(unset, sym.name)
			}
		}
		if len(unset) > 0 {
			all = append(all, OpenInstances{Provider: block.name + "." + block.alias, Variable: slices.Min(unset), at: forEach.Expr.Range()})
		}
	}
	return all
}

// lacksValue reports whether the root module declares a variable that has neither a value nor a default.
func (s *scope) lacksValue(name string) bool {
	declared, isDeclared := s.module.variables[name]
	_, isGiven := s.inputs.find(name)
	return isDeclared && !isGiven && declared["default"] == nil
}

// EmptyInstances replaces each for_each with an empty map in its file, which must be a private copy. An override file cannot do that.
// Lines keep their numbers.
func EmptyInstances(all []OpenInstances) error {
	all = slices.Clone(all)
	slices.SortFunc(all, func(a, b OpenInstances) int { // backward, so that an edit moves nothing that is yet to be edited
		return cmp.Or(strings.Compare(a.at.Filename, b.at.Filename), b.at.Start.Byte-a.at.Start.Byte)
	})
	for _, open := range slices.CompactFunc(all, func(a, b OpenInstances) bool { return a.at == b.at }) {
		text, err := textfile.Read(open.at.Filename)
		if err != nil {
			return err
		}
		empty := "{" + strings.Repeat("\n", open.at.End.Line-open.at.Start.Line) + "}"
		if err := fsutil.Save(open.at.Filename, string(text[:open.at.Start.Byte])+empty+string(text[open.at.End.Byte:])); err != nil {
			return err
		}
	}
	return nil
}

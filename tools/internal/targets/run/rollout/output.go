package rollout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/parallel"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/run/rollout/scope"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// rootOutputs is one root in the result of `roots output`.
type rootOutputs struct {
	Label   string                      `json:"label"`
	Outputs map[string]step.TypedOutput `json:"outputs"` // nil if the state cannot be read

	text string
	err  error
}

// output prints the outputs of the roots whose state it can read, and returns the errors of the others.
func (c Command) output(ctx context.Context, s *scope.Selection) error {
	launchers, err := c.Bazel.BuildRoots(ctx, nil, s.Labels)
	if err != nil {
		return err
	}
	c.busy("Reading the outputs")
	ctx = c.HoldSignals(ctx)
	selected := slices.Concat(s.Layers...)
	roots := parallel.Map(c.Jobs, selected, func(root summary.Result) rootOutputs { // failures are in the roots
		return c.readOutputs(ctx, root.Label, launchers[root.Label])
	})
	c.idle()
	if ctx.Err() != nil {
		return ErrInterrupted
	}
	errs := []error{c.printOutputs(roots)}
	for _, root := range roots {
		errs = append(errs, root.err)
	}
	return errors.Join(errs...)
}

func (c Command) readOutputs(ctx context.Context, label, launcher string) rootOutputs {
	root := rootOutputs{Label: label}
	if launcher == "" {
		root.err = fmt.Errorf("cannot read the outputs of %s: the build failed", label)
		return root
	}
	request := step.Request{Action: step.Outputs, Listing: step.AsText}
	if c.JSON {
		request.Listing = step.AsJSON
	}
	response, log, err := step.Call(ctx, launcher, nil, request)
	if err != nil {
		root.err = fmt.Errorf("cannot read the outputs of %s: %w\n%s", label, err, log)
		return root
	}
	root.text = response.OutputText
	root.Outputs = map[string]step.TypedOutput{}
	for name, output := range response.TypedOutputs {
		if output.Sensitive && !c.ShowSensitive { // even its type can have the keys of a secret
			output = step.TypedOutput{Sensitive: true}
		}
		root.Outputs[name] = output
	}
	return root
}

func (c Command) printOutputs(roots []rootOutputs) error {
	if c.JSON {
		return fact.Write(c.Stdout, struct {
			Schema int           `json:"schema"`
			Roots  []rootOutputs `json:"roots"`
		}{1, roots})
	}
	var paragraphs []string
	for _, root := range roots {
		text := printable.Lines(strings.Trim(root.text, "\r\n"))
		if root.err != nil {
			text = "(unreadable)"
		} else if text == "" {
			text = "(no outputs)"
		}
		paragraphs = append(paragraphs, c.Stdout.Paint(terminal.Bold, printable.Line(root.Label))+"\n"+text+"\n")
	}
	_, err := fmt.Fprint(c.Stdout, strings.Join(paragraphs, "\n"))
	return err
}

// graph prints the order of the roots.
func (c Command) graph(s *scope.Selection) error {
	c.idle()
	draw := summary.Mermaid
	if c.Format == "dot" {
		draw = summary.DOT
	}
	_, err := fmt.Fprint(c.Stdout, draw(slices.Concat(s.Layers...)))
	return err
}

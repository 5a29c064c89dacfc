package terragrunt

import "fmt"

// A Reason may quote the configuration, as in run_cmd("vault read x") or dependency.db. That of a remote template may be private, so
// each cause also says, where it arises, which of its words are the evaluator's own. A cause that does not say so shows none.

// redaction has the parts of a Reason's text that quote no expression and no label.
type redaction struct {
	start       string // of the sentence that ends with the cause
	cause       string
	missingFile string // that cause names, relative to the checkout
}

// redactedAs sets the words that stand for a cause in Redacted.
func (r Reason) redactedAs(cause string) Reason {
	r.redaction.cause = cause
	return r
}

// unredacted marks a cause that Redacted shows whole.
func (r Reason) unredacted() Reason { return r.redactedAs(r.Text) }

// aboutBlock is After for the kind and label of a block.
func (r Reason) aboutBlock(b block) Reason {
	r.Text = fmt.Sprintf("%s %q %s", b.kind, b.label, r.Text)
	r.redaction.start = b.kind + ` "..." ` + r.redaction.start
	return r
}

// Redacted returns a reason of the same kind without the words of a template. It names a missing file only if isOfCheckout accepts its
// path, which is relative to the checkout.
func (r Reason) Redacted(isOfCheckout func(name string) bool) Reason {
	cause, missing := r.redaction.cause, r.redaction.missingFile
	switch {
	case !r.IsSet():
		return r
	case missing != "" && !isOfCheckout(missing):
		cause = "a file of the template: file does not exist"
	case cause == "" && r.IsMistake():
		cause = "an error (in the template or a file that it reads)"
	case cause == "":
		cause = "an expression that cannot be evaluated"
	}
	return Reason{Kind: r.Kind, Text: r.redaction.start + cause, IsLogin: r.IsLogin}
}

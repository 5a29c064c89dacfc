package verifier

import (
	"context"
	"sync"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/tool"
)

// Rule: a tool, such as Terraform itself, is verified like a provider: package tool asks the publisher about each fact that is not trusted,
// and the answer must not contradict the recorded checksums. There are two exceptions. An upgrade may replace those checksums. And a check
// with a base compares a changed fact only with what the publisher signs now, and not with the base.

// verifyTools returns an answer for each tool of the manifest, and the facts of those that are verified.
func (v *Verifier) verifyTools(ctx context.Context, job Job, known factSets) ([]*tool.Answer, fact.Facts) {
	request := *job.Request
	request.Facts = known.binding
	var announce sync.Once
	get := func(ctx context.Context, url string) ([]byte, error) {
		if job.Step != nil {
			announce.Do(func() { job.Step("verifying " + job.Request.Tools[0].Name) })
		}
		return v.toolFiles.Do(ctx, url, func(ctx context.Context) ([]byte, error) { return job.Source.File(ctx, url) })
	}
	return tool.Resolve(ctx, tool.Options{
		Request: &request, Key: job.ToolKey, Get: get, IsTrusted: known.isTrusted(job),
		AcceptChange: func(name string) bool { return job.Base != "" || job.Decisions.MayReplace(pin.Tool, name) },
	})
}

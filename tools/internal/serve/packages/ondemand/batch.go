package ondemand

import (
	"context"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
)

// Forecast returns what a command is about to ask for, one package after another.
type Forecast func() ([]stage.RemoteModule, []stage.Package)

// repositoriesFunc returns the repositories that have the result of a Forecast.
type repositoriesFunc func([]stage.RemoteModule, []stage.Package) []repository

// batch is the one Bazel command that fetches a forecast.
type batch struct {
	forecast Forecast
	once     sync.Once
	result   result
}

// Expect has the next Bazel command fetch a forecast too, because each command costs almost half a second. If nothing is missing, forecast
// is never called. A failure counts only once its package is asked for. A nil fetcher does nothing.
func (f *Fetcher) Expect(forecast Forecast) {
	if f != nil {
		f.batch = &batch{forecast: forecast}
	}
}

// fetchMissing does not retry what the batch has failed to fetch, so that a silent server is awaited only once.
func (f *Fetcher) fetchMissing(ctx context.Context, missing []repository, expected repositoriesFunc, out *printer.Printer) error {
	if b := f.batch; b != nil {
		b.once.Do(func() { b.result = f.start(ctx, withForecast(missing, expected(b.forecast())), out) })
		if missing = slices.DeleteFunc(missing, isCurrent); len(missing) == 0 {
			return ctx.Err()
		}
		if slices.ContainsFunc(missing, func(r repository) bool { return r.isIn(b.result.failed) }) {
			return b.result.report()
		}
	}
	return f.start(ctx, missing, out).report()
}

func withForecast(missing, expected []repository) []repository {
	all := slices.Clone(missing)
	for _, r := range expected {
		if !r.isIn(all) && !r.isCurrent() {
			all = append(all, r)
		}
	}
	return all
}

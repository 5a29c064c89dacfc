package ondemand

import (
	"context"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
)

// Forecast returns the modules and providers that a command is about to request, one after another.
type Forecast func() ([]stage.RemoteModule, []stage.Package)

// repositoriesFunc returns the Bazel repositories that contain the given modules and providers.
type repositoriesFunc func([]stage.RemoteModule, []stage.Package) []repository

// batch is the one Bazel command that fetches a forecast.
type batch struct {
	forecast Forecast
	once     sync.Once
	result   result
}

// Expect makes the next fetch by Bazel include the packages of forecast, because each Bazel command costs almost half a second. If nothing
// has to be fetched, forecast is never called. A forecast package that fails causes an error only once it is requested. On a nil fetcher,
// Expect does nothing.
func (f *Fetcher) Expect(forecast Forecast) {
	if f != nil {
		f.batch = &batch{forecast: forecast}
	}
}

// fetchMissing has Bazel fetch the missing repositories. The first call after Expect fetches the forecast in the same command. If that
// command has failed for one of the missing repositories, fetchMissing returns its error without a retry, so that a silent server is
// awaited only once. It prints Bazel's output only with an error. It may overwrite the elements of missing.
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

// withForecast returns missing, followed by the expected repositories that are not current and not among them.
func withForecast(missing, expected []repository) []repository {
	all := slices.Clone(missing)
	for _, r := range expected {
		if !r.isIn(all) && !r.isCurrent() {
			all = append(all, r)
		}
	}
	return all
}

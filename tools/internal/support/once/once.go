// Package once remembers the answer to each question of a process, so that it is asked once however many want to know.
package once

import (
	"context"
	"sync"
)

// Map holds answers by question. The zero value is ready; it is safe for concurrent use and must not be copied.
type Map[K comparable, V any] struct {
	mu      sync.Mutex
	answers map[K]*answer[V]
}

type answer[V any] struct {
	done  chan struct{}
	value V
	err   error
}

// Do returns the answer for the key, asking with ask if nobody has yet. Errors are remembered as answers are: within
// one run a second try would only double the wait. ask runs under the context of the first caller.
func (m *Map[K, V]) Do(ctx context.Context, key K, ask func(context.Context) (V, error)) (V, error) {
	m.mu.Lock()
	if m.answers == nil {
		m.answers = map[K]*answer[V]{}
	}
	a, ok := m.answers[key]
	if !ok {
		a = &answer[V]{done: make(chan struct{})}
		m.answers[key] = a
	}
	m.mu.Unlock()
	if !ok {
		a.value, a.err = ask(ctx)
		close(a.done)
		return a.value, a.err
	}
	select {
	case <-a.done:
		return a.value, a.err
	case <-ctx.Done():
		var none V
		return none, context.Cause(ctx)
	}
}

// Forget makes the next question with this key a new one.
func (m *Map[K, V]) Forget(key K) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.answers, key)
}

// Memoize returns a pure function that remembers its results for the life of the process. It may be called concurrently.
func Memoize[K comparable, V any](f func(K) V) func(K) V {
	var results sync.Map
	return func(key K) V {
		result, isKnown := results.Load(key)
		if !isKnown {
			result, _ = results.LoadOrStore(key, f(key))
		}
		return result.(V)
	}
}

// Each is Memoize for a function that can fail, or that is costly. It calls f once for each key, and remembers an error too.
func Each[K comparable, V any](f func(K) (V, error)) func(K) (V, error) {
	byKey := Memoize(func(key K) func() (V, error) { return sync.OnceValues(func() (V, error) { return f(key) }) })
	return func(key K) (V, error) { return byKey(key)() }
}

//go:build unix

package roots

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
)

// httpStates is an http backend with a state for each path. It also answers as a proxy, for any host.
type httpStates struct {
	url    string
	mutex  sync.Mutex
	states map[string]string
}

func (m monorepo) startHTTPStates() *httpStates {
	s := &httpStates{states: map[string]string{}}
	server := httptest.NewServer(s)
	m.Cleanup(server.Close)
	s.url = server.URL
	return s
}

func (s *httpStates) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	key := strings.TrimPrefix(r.URL.Path, "/")
	if r.Method == http.MethodPost {
		body, _ := io.ReadAll(r.Body)
		s.put(key, string(body))
		return
	}
	_, _ = io.WriteString(w, s.get(key))
}

func (s *httpStates) get(key string) string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.states[key]
}

func (s *httpStates) put(key, state string) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.states[key] = state
}

// below returns the states whose paths begin with a directory, by URL.
func (s *httpStates) below(dir string) map[string]string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	states := map[string]string{}
	for key, text := range s.states {
		if strings.HasPrefix(key, dir+"/") {
			states[s.url+"/"+key] = text
		}
	}
	return states
}

// state is what the tests read of a state file.
type state struct {
	Lineage   string
	Resources []struct {
		Mode, Name string
		Instances  []struct {
			Attributes struct {
				ID    string
				Input struct{ Value string }
			}
		}
	}
}

func (m monorepo) parseState(text string) (s state) {
	m.Helper()
	if text != "" {
		m.must(json.Unmarshal([]byte(text), &s))
	}
	return s
}

// inputs returns the input of each terraform_data in a state, separated by spaces.
func (m monorepo) inputs(text string) string {
	m.Helper()
	var values []string
	for _, resource := range m.parseState(text).Resources {
		for _, instance := range resource.Instances {
			if resource.Mode == "managed" {
				values = append(values, instance.Attributes.Input.Value)
			}
		}
	}
	return strings.Join(values, " ")
}

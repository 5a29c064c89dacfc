package fakebazel

import (
	"archive/zip"
	"crypto/sha256"
	"fmt"
	"io"
	"path"
	"strings"

	"go.starlark.net/starlark"
)

// Download is one call of repository_ctx.download.
type Download struct {
	URLs   []string
	SHA256 string
}

// RepositoryContext is repository_ctx.
type RepositoryContext struct {
	Context
	Downloads []Download
	Serve     func(d Download) (content string, ok bool) // plays the downloader; nil: nothing can be downloaded
}

// OptionalHelper is the file that a repository may use if it exists.
const OptionalHelper = "/output_base/external/tfmirror_optional/tfmirror"

// NewRepositoryContext returns a context for the fetch of a repository.
func NewRepositoryContext(r Repository, host Host, environ map[string]any) *RepositoryContext {
	c := &RepositoryContext{Context: newContext("/output_base/external/" + r.Name)}
	c.addCommon(host, environ)
	c.Labels[repositories["@tfmirror_optional"]+"//:BUILD.bazel"] = path.Join(path.Dir(OptionalHelper), "BUILD.bazel")
	c.Members["attr"] = ToStarlark(r.all)
	c.Members["workspace_root"] = filePath{c.Files, "/ws"}
	c.method("download", "url output sha256? executable? allow_fail? auth?", func(a Args) (any, error) {
		var d Download
		if a["sha256"] != nil {
			d.SHA256 = a.Text("sha256")
		}
		urls := a["url"]
		if _, ok := urls.(starlark.String); ok {
			urls = starlark.Tuple{urls}
		}
		for _, url := range ToGo(urls).([]any) {
			d.URLs = append(d.URLs, url.(string))
		}
		c.Downloads = append(c.Downloads, d)
		content, success := "", false
		if c.Serve != nil {
			content, success = c.Serve(d)
		}
		if success {
			c.Files[path.Join(c.Dir, a.Text("output"))] = content
		} else if a["allow_fail"] == nil {
			return nil, fmt.Errorf("download failed: %s", strings.Join(d.URLs, " "))
		}
		return Struct{"success": success, "sha256": fmt.Sprintf("%x", sha256.Sum256([]byte(content)))}, nil
	})
	c.method("extract", "archive output", func(a Args) (any, error) {
		return nil, c.extract(path.Join(c.Dir, a.Text("archive")), path.Join(c.Dir, a.Text("output")))
	})
	c.onPath("delete", "", func(name string, _ Args) (any, error) {
		c.Files.remove(name)
		return true, nil
	})
	c.method("symlink", "target link", func(a Args) (any, error) {
		target, err := c.abs(a["target"])
		c.Files[path.Join(c.Dir, a.Text("link"))] = c.Files[target]
		return nil, err
	})
	c.method("repo_metadata", "reproducible", func(a Args) (any, error) { return a["reproducible"], nil })
	return c
}

func (c *RepositoryContext) extract(archive, output string) error {
	content := c.Files[archive]
	r, err := zip.NewReader(strings.NewReader(content), int64(len(content)))
	if err != nil {
		return err
	}
	for _, entry := range r.File {
		f, err := entry.Open()
		if err != nil {
			return err
		}
		data, err := io.ReadAll(f)
		if err != nil {
			return err
		}
		c.Files[path.Join(output, entry.Name)] = string(data)
	}
	return nil
}

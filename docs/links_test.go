package docs_test

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

// rendered is what GitHub makes of a page.
type rendered struct {
	Links     []string // destinations of links and images
	Anchors   []string // fragments of headings
	Undefined []string // reference links and definitions that are shown as plain text
}

var (
	notAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	// Matches [text][label], [label][], [label]: and the rest of a broken [text](destination).
	linkSyntax = regexp.MustCompile(`\[[^\[\]]+\](?:\[[^\[\]]*\]|:|\()`)
)

func render(page string) (r rendered) {
	source := []byte(page)
	document := goldmark.New(goldmark.WithExtensions(extension.GFM)).Parser().Parse(text.NewReader(source))
	var prose strings.Builder
	repeats := map[string]int{}
	_ = ast.Walk(document, func(node ast.Node, entering bool) (ast.WalkStatus, error) { // the visitor returns no error
		if !entering {
			return ast.WalkContinue, nil
		}
		switch node := node.(type) {
		case *ast.Link:
			r.Links = append(r.Links, string(node.Destination))
		case *ast.Image:
			r.Links = append(r.Links, string(node.Destination))
		case *ast.Heading:
			anchor := strings.ReplaceAll(notAnchor.ReplaceAllString(strings.ToLower(plainText(node, source)), ""), " ", "-")
			if count := repeats[anchor]; count > 0 {
				r.Anchors = append(r.Anchors, fmt.Sprintf("%s-%d", anchor, count))
			} else {
				r.Anchors = append(r.Anchors, anchor)
			}
			repeats[anchor]++
		case *ast.CodeSpan:
			prose.WriteString("code")
			return ast.WalkSkipChildren, nil
		case *ast.Text:
			prose.Write(node.Segment.Value(source))
		}
		return ast.WalkContinue, nil
	})
	r.Undefined = linkSyntax.FindAllString(prose.String(), -1)
	return r
}

// plainText returns the text of a node without its markup.
func plainText(node ast.Node, source []byte) (plain string) {
	if leaf, ok := node.(*ast.Text); ok {
		return string(leaf.Segment.Value(source))
	}
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		plain += plainText(child, source)
	}
	return plain
}

func TestRender(t *testing.T) {
	t.Parallel()
	got := render("# The `a.b` [file](a.md)\n\n## Twice\n\n## Twice\n\n" +
		"[good][one], [bad][two], [`bad`][], [broken](a b.md) and `[code][none]`\n\n" +
		"```\n# No heading [x](none.md)\n```\n\n" +
		"[one]: b.md#c\n[two]: two.md [three]: three.md\n")
	want := rendered{
		Links:     []string{"a.md", "b.md#c"},
		Anchors:   []string{"the-ab-file", "twice", "twice-1"},
		Undefined: []string{"[bad][two]", "[code][]", "[broken](", "[two]:", "[three]:"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// checkLink reports a link whose file or heading does not exist. Its path is relative to the file that has it.
func checkLink(t *testing.T, from, link string) {
	t.Helper()
	address, err := url.Parse(link)
	if err != nil {
		t.Errorf("%s: %v", from, err)
		return
	}
	if address.IsAbs() {
		return
	}
	target := from
	if address.Path != "" {
		target = filepath.Join(filepath.Dir(from), address.Path)
	}
	if _, err := os.Stat(target); err != nil {
		t.Errorf("%s links to %s, which does not exist", from, link)
	} else if address.Fragment != "" && !slices.Contains(render(read(t, target)).Anchors, address.Fragment) {
		t.Errorf("%s links to %s, which is no heading there", from, link)
	}
}

// Links render as links, and lead to files and headings that exist.
func TestLinks(t *testing.T) {
	t.Parallel()
	for _, path := range manual() {
		page := render(read(t, path))
		for _, link := range page.Links {
			checkLink(t, path, link)
		}
		for _, text := range page.Undefined {
			t.Errorf("%s shows %s as text, because that link is undefined or malformed", path, text)
		}
	}
}

// An index links to every page for users.
func TestIndex(t *testing.T) {
	t.Parallel()
	for _, part := range []string{"start", "guides", "integrations", "concepts", "targets", "reference"} {
		for _, page := range pagesOf(part) {
			index, link := "README.md", page
			if name, ok := strings.CutPrefix(page, "targets/"); ok && name != "README.md" {
				index, link = "targets/README.md", name
			}
			if !slices.Contains(render(read(t, index)).Links, link) {
				t.Errorf("%s does not link to %s", index, link)
			}
		}
	}
}

// pagesOf returns the pages in a directory of the manual.
func pagesOf(part string) []string {
	pages, _ := fs.Glob(os.DirFS("."), part+"/*.md") // the pattern is valid
	return pages
}

// The pages that messages, docstrings, comments and workflows name exist.
func TestLinksInCode(t *testing.T) {
	t.Parallel()
	mention := regexp.MustCompile(`\bdocs/([\w/-]+\.md(?:#[\w-]+)?)`)
	found := 0
	for _, path := range repositoryFiles(t) {
		if strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, ".md") || strings.Contains(path, "testdata") {
			continue
		}
		for _, match := range mention.FindAllStringSubmatch(read(t, path), -1) {
			found++
			link, err := filepath.Rel(filepath.Dir(path), filepath.Join("..", "docs"))
			if err != nil {
				t.Fatal(err)
			}
			checkLink(t, path, filepath.ToSlash(link)+"/"+match[1])
		}
	}
	if found == 0 {
		t.Error("no source file names a page")
	}
}

package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	repository = os.DirFS("../..")

	fence   = regexp.MustCompile("(?ms)^```.*?\n```")
	code    = regexp.MustCompile("`[^`\n]*`")
	link    = regexp.MustCompile(`(?:\]\(|\b(?:src|srcset|href)=")([^)"\s]+)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)`)
	// GitHub keeps only these characters of a heading in its anchor.
	dropped = regexp.MustCompile(`[^\pL\pN_ -]`)
	// mention leaves out the deeper paths of other projects' manuals.
	mention = regexp.MustCompile(`\bdocs/[a-z-]+\.md(?:#[a-z0-9-]+)?`)
)

func TestEveryLinkOfTheManualResolves(t *testing.T) {
	pages := read(t, ".md")
	if pages["README.md"] == "" {
		t.Fatal("the README was not read")
	}
	for page, text := range pages {
		for _, target := range brokenLinks(repository, page, text) {
			t.Errorf("%s links to %s, which does not exist", page, target)
		}
	}
}

func TestEveryPageThatTheCodeNamesExists(t *testing.T) {
	for file, text := range read(t, ".go", ".tpl", ".txt", ".yaml") {
		for _, target := range mention.FindAllString(text, -1) {
			if !strings.HasSuffix(file, "_test.go") && !exists(repository, target) {
				t.Errorf("%s names %s, which does not exist", file, target)
			}
		}
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	const text = "# Own\n[a](b.md#wait-until-its-live) [b](b.md#twice-1) [c](#own) [d](https://example.com/x) `[e](code.md)` [f](..)\n" +
		"[g](gone.md) [h](b.md#comment) [i](#twice) <img src=\"gone.svg\">"
	files := fstest.MapFS{
		"docs/a.md": {Data: []byte(text)},
		"docs/b.md": {Data: []byte("## `wait`: until it's live\n## Twice\n## Twice\n```yaml\n# Comment\n```\n")},
	}
	want := []string{"gone.md", "b.md#comment", "#twice", "gone.svg"}
	if got := brokenLinks(files, "docs/a.md", text); !slices.Equal(got, want) {
		t.Errorf("the broken links are %v, want %v", got, want)
	}
}

func TestTheCoreListsItsPackages(t *testing.T) {
	overview, err := fs.ReadFile(repository, "internal/core/doc.go")
	if err != nil {
		t.Fatal(err)
	}
	var listed, present []string
	for _, row := range regexp.MustCompile(`(?m)^//\t(\w+) `).FindAllStringSubmatch(string(overview), -1) {
		listed = append(listed, row[1])
	}
	entries, err := fs.ReadDir(repository, "internal/core")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if entry.IsDir() {
			present = append(present, entry.Name())
		}
	}
	if slices.Sort(listed); !slices.Equal(listed, present) {
		t.Errorf("internal/core/doc.go lists %v, and the packages are %v", listed, present)
	}
}

// read returns the texts of the files with one of the extensions.
func read(t *testing.T, extensions ...string) map[string]string {
	t.Helper()
	texts := map[string]string{}
	err := fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case entry.IsDir() && isSkipped(name):
			return fs.SkipDir
		case entry.IsDir() || !slices.Contains(extensions, path.Ext(name)):
			return nil
		}
		text, err := fs.ReadFile(repository, name)
		texts[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

// isSkipped reports whether a folder is hidden, or holds build output or the data of tests.
func isSkipped(folder string) bool {
	base := path.Base(folder)
	isBuildOutput := folder == "bin" || folder == "dist"
	return base[0] == '.' || base == "testdata" || isBuildOutput
}

// brokenLinks does not follow links to other sites.
func brokenLinks(files fs.FS, page, text string) (broken []string) {
	for _, found := range link.FindAllStringSubmatch(code.ReplaceAllString(fence.ReplaceAllString(text, ""), ""), -1) {
		target := found[1]
		full := path.Join(path.Dir(page), target)
		if target[0] == '#' {
			full = page + target
		}
		if !strings.Contains(target, ":") && !exists(files, full) {
			broken = append(broken, target)
		}
	}
	return broken
}

func exists(files fs.FS, target string) bool {
	name, anchor, _ := strings.Cut(target, "#")
	if anchor == "" {
		_, err := fs.Stat(files, name)
		return err == nil
	}
	text, err := fs.ReadFile(files, name)
	return err == nil && slices.Contains(anchors(string(text)), anchor)
}

// anchors numbers a heading that is repeated, as GitHub does.
func anchors(text string) (all []string) {
	seen := map[string]int{}
	for _, found := range heading.FindAllStringSubmatch(fence.ReplaceAllString(text, ""), -1) {
		anchor := strings.ReplaceAll(dropped.ReplaceAllString(strings.ToLower(found[1]), ""), " ", "-")
		if seen[anchor]++; seen[anchor] > 1 {
			anchor += "-" + strconv.Itoa(seen[anchor]-1)
		}
		all = append(all, anchor)
	}
	return all
}

// The tables that lead through the code end with two columns: links to Go files, and names from those files.
func TestTheTablesNameCodeThatExists(t *testing.T) {
	row := regexp.MustCompile(`(?m)\|([^|\n]*\.go\)) \|([^|\n]*)\|$`)
	for _, page := range []string{"docs/architecture.md", "controllers/README.md", "internal/core/README.md", "internal/core/gate/README.md"} {
		text, err := fs.ReadFile(repository, page)
		if err != nil {
			t.Fatal(err)
		}
		rows := row.FindAllStringSubmatch(string(text), -1)
		if len(rows) == 0 {
			t.Errorf("%s has no table of files and names", page)
		}
		for _, cells := range rows {
			var sources []byte
			for _, target := range link.FindAllStringSubmatch(cells[1], -1) {
				source, err := fs.ReadFile(repository, path.Join(path.Dir(page), target[1]))
				if err != nil {
					t.Fatal(err)
				}
				sources = append(sources, source...)
			}
			for _, quoted := range code.FindAllString(cells[2], -1) {
				if name := strings.Trim(quoted, "`"); !regexp.MustCompile(`\b` + name + `\b`).Match(sources) {
					t.Errorf("%s names %s, which is not in%s", page, name, cells[1])
				}
			}
		}
	}
}

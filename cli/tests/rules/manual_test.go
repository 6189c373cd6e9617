package rules

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest/tier"
)

var (
	codeBlock    = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan     = regexp.MustCompile("`[^`\n]*`")
	linkTarget   = regexp.MustCompile(`\]\(([^):\s]+)\)`) // a target with a colon leads to another site
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor  = regexp.MustCompile(`[^\pL\pN _-]`)
	pageInSource = regexp.MustCompile(`docs/[A-Za-z/-]+\.md(#[a-z0-9-]+)?`)
)

// filesEnding returns the paths of the checkout's files that have one of the extensions. It leaves out what make writes, and hidden
// folders other than .ci.
func filesEnding(t *testing.T, extensions ...string) (paths []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(repo.Root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		skipped := name == "bin" || name == "dist" || name != "." && name != ".ci" && strings.HasPrefix(entry.Name(), ".")
		if entry.IsDir() && skipped {
			return fs.SkipDir
		}
		if !entry.IsDir() && slices.Contains(extensions, path.Ext(name)) {
			paths = append(paths, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

// prose returns a page without its blocks of code.
func prose(t *testing.T, page string) string {
	t.Helper()
	return codeBlock.ReplaceAllString(repo.ReadText(t, repo.Root, page), "")
}

// linksOf returns the targets of a page's links within the checkout, as paths from its top.
func linksOf(t *testing.T, page string) (targets []string) {
	t.Helper()
	for _, match := range linkTarget.FindAllStringSubmatch(codeSpan.ReplaceAllString(prose(t, page), ""), -1) {
		if strings.HasPrefix(match[1], "#") {
			targets = append(targets, page+match[1])
		} else {
			targets = append(targets, path.Join(path.Dir(page), match[1]))
		}
	}
	return targets
}

// exists reports whether a target such as docs/reference/run.md#lists names a file, and a heading in it. Anchors are formed as on GitHub.
func exists(t *testing.T, target string) bool {
	t.Helper()
	file, anchor, _ := strings.Cut(target, "#")
	if _, err := os.Stat(path.Join(repo.Root, file)); err != nil {
		return false
	}
	if anchor == "" {
		return true
	}
	return slices.ContainsFunc(heading.FindAllStringSubmatch(prose(t, file), -1), func(match []string) bool {
		words := notInAnchor.ReplaceAllString(strings.ToLower(match[1]), "")
		return strings.ReplaceAll(words, " ", "-") == anchor
	})
}

func TestLinksOfTheManualWork(t *testing.T) {
	for _, page := range filesEnding(t, ".md") {
		for _, target := range linksOf(t, page) {
			if !exists(t, target) {
				t.Errorf("%s links to %s, which does not exist", page, target)
			}
		}
	}
}

func TestIndexLinksToEveryPage(t *testing.T) {
	const index = "docs/README.md"
	linked := linksOf(t, index)
	for _, page := range filesEnding(t, ".md") {
		if strings.HasPrefix(page, "docs/") && page != index && !slices.Contains(linked, page) {
			t.Errorf("%s has no link to %s: add one", index, page)
		}
	}
}

func TestMessagesAndCommentsNamePagesThatExist(t *testing.T) {
	for _, file := range filesEnding(t, ".go", ".html", ".txt", ".yaml") {
		if strings.HasPrefix(file, "testdata/compat/") { // what the releases have said cannot change
			continue
		}
		for _, target := range pageInSource.FindAllString(repo.ReadText(t, repo.Root, file), -1) {
			if !exists(t, target) {
				t.Errorf("%s names %s, which does not exist", file, target)
			}
		}
	}
}

// The manual calls a release by its version. Job ids and checksums look like commits, so a hash counts only if it is that of a release, or
// follows the word "commit".
func TestCommitHashesStandOnOnePage(t *testing.T) {
	tier.Medium(t)
	const releases = "docs/reference/releases.md"
	hash := regexp.MustCompile(`\b([0-9a-f]{7})[0-9a-f]?\b`)
	patterns := []string{"[Cc]ommit `?[0-9a-f]{7}"}
	for _, file := range []string{releases, "testdata/compat/releases.txt"} {
		for _, match := range hash.FindAllStringSubmatch(repo.ReadText(t, repo.Root, file), -1) {
			patterns = append(patterns, match[1])
		}
	}
	commit := regexp.MustCompile(strings.Join(patterns, "|"))
	for _, page := range filesEnding(t, ".md") {
		if page == releases || strings.HasPrefix(page, "testdata/") { // folders there are named after commits
			continue
		}
		for _, found := range commit.FindAllString(repo.ReadText(t, repo.Root, page), -1) {
			t.Errorf("%s names a commit (%s): write its version, as listed in %s", page, found, releases)
		}
	}
}

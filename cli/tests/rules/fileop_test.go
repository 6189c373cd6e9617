package rules

import (
	"path"
	"regexp"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

var (
	// renamesOrDeletes knows an *os.Root by the usual names of its variables.
	renamesOrDeletes = regexp.MustCompile(`\b(os|robustio|\w*[rR]oot)\.(Rename|Remove|RemoveAll)\b`)
	isNotForWindows  = regexp.MustCompile(`_(unix|linux|darwin)\.go$`)
	lineComment      = regexp.MustCompile(`(?m)(^|\s)// .*$`)
)

func TestEveryRenameAndDeleteCanRetry(t *testing.T) {
	tier.Medium(t)
	// The last two are the build of a release and the files of systemd and launchd.
	const exempt = "task/system/fileop cli/tests cli/packaging cli/localnode/service/unit.go"
	for name, text := range sourcesIn(t, "cli fsm node task transport") {
		helpsTests := strings.HasSuffix(path.Dir(name), "test") && path.Base(path.Dir(name)) != "selftest"
		if within(name, exempt) || helpsTests || isNotForWindows.MatchString(name) {
			continue
		}
		mayMatch := strings.Contains(text, ".Rename") || strings.Contains(text, ".Remove")
		if !mayMatch {
			continue
		}
		for _, call := range renamesOrDeletes.FindAllString(lineComment.ReplaceAllString(text, ""), -1) {
			t.Errorf("%s uses %s, which fails on Windows while a virus scanner reads the file: use package task/system/fileop", name, call)
		}
	}
}

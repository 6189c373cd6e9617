package commands

import (
	"path/filepath"
	"strings"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/task/system/systemtest"
)

func TestAbsoluteItemsBecomeRelativeOnlyIfTheirResultsNeedThat(t *testing.T) {
	const relative = `"items":["in/a.mov"]`
	for flags, isRelative := range map[string]bool{
		"--results {}":                    true,
		"--results {.}.mkv":               true,
		"--results {//}/small/{/}":        true,
		"--results out/{/}":               false,
		"--results out/{.}.mkv":           false,
		"--optional-results {.}.mkv":      false,
		"--results {/} --reports {.}.log": false,
	} {
		b := newAdviceMachine(t)
		line := append([]string{"run", "--detach", "--upload", "--each", filepath.Join(b.w.Input.Dir, "in", "*.mov")}, strings.Fields(flags)...)
		b.expect(exit.Done, append(line, "--", "tool")...)
		if strings.Contains(b.outcome(), relative) != isRelative {
			t.Errorf("%s: %s", flags, b.outcome())
		}
	}
}

func TestAbsoluteItemsAreKnownThroughALinkAndFromAPipe(t *testing.T) {
	for _, isPiped := range []bool{false, true} {
		b := newAdviceMachine(t)
		link := filepath.Join(t.TempDir(), "link [1]")
		systemtest.Symlink(t, b.w.Input.Dir, link)
		each := filepath.Join(link, "in", "a.mov")
		if isPiped {
			b.w.Input.Stdin = strings.NewReader(each + "\n")
			each = "-"
		}
		b.expect(exit.Done, "run", "--detach", "--upload", "--each", each, "--results", "{}", "--", "tool")
		b.wants("the job", b.outcome(), `"items":["in/a.mov"]`)
	}
}

func TestResultsThatWouldBeAbsoluteAreRefusedBeforeAnyWork(t *testing.T) {
	outside := newAdviceMachine(t).w.Input.Dir
	pattern := filepath.ToSlash(outside) + "/*.mov"
	for _, line := range [][]string{
		{"--each", pattern, "--results", "{.}.mkv", "--", "tool"},
		{"--each", pattern, "--sync", "--force", "--results", "{}", "--", "tool"},
		{"--each", pattern, "--schedule", "1h", "--sync", "--force", "--results", "{}", "--", "tool"},
		{"--lines", "paths", "--results", "{}.gz", "--", "tool"},
		{"--csv", "paths", "--sync", "--results", "{file}.gz", "--", "tool"},
		{"absolute.yaml"},
		{"--sync", "--dry-run", "absolute.yaml"},
	} {
		b := newAdviceMachine(t)
		b.write("paths", "file\na.mov\n"+filepath.Join(outside, "a.mov")+"\n")
		b.write("absolute.yaml", "{name: absolute, command: [tool], shards: {files: ['"+pattern+"']}, results: ['${LANJOBS_ITEM}']}")
		code := b.run(append([]string{"run"}, line...)...)
		isExplained := strings.Contains(b.err.String(), "outside the current folder") || strings.Contains(b.err.String(), "an absolute path")
		if code != exit.BadUsage || !isExplained || len(b.api.jobs)+len(b.api.schedules) > 0 {
			t.Errorf("%q: exit code %d\n%s", line, code, b.transcript())
		}
	}
}

func TestOptionalResultsInPlaceOutsideTheFolderOnlyWarn(t *testing.T) {
	pattern := filepath.ToSlash(newAdviceMachine(t).w.Input.Dir) + "/*.mov"
	b := newAdviceMachine(t)
	b.expect(exit.Done, "run", "-q", "--dry-run", "--each", pattern, "--sync", "--force", "--optional-results", "{}", "--", "tool")
	b.wants("stderr", b.err.String(), "the tasks change the originals")
}

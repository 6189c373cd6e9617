package macos

import (
	"strings"
	"testing"
	"unicode/utf8"

	"lanjobs/task"
)

func TestFileThatIsOnlyInICloudIsExplained(t *testing.T) {
	const output = "cat: a.mov: Resource deadlock avoided"
	if got := ExplainProtected("darwin", "lanjobs", "exit 1", output); !strings.HasSuffix(got, CloudFix) {
		t.Errorf("%q", got)
	}
	if got := ExplainProtected("linux", "lanjobs", "exit 1", output); got != "exit 1" {
		t.Errorf("%q", got)
	}
}

func TestExplainProtected(t *testing.T) {
	const program = "/usr/local/bin/lanjobs"
	for _, c := range []struct {
		goos, message, output string
		explained             bool
	}{
		{"darwin", "", "ls: /Volumes/media: Operation not permitted\n", true},
		{"darwin", "", "PermissionError: [Errno 1] Operation not permitted: 'Documents/a'", true},
		{"darwin", "path /Volumes/media: operation not permitted", "", true},
		{"darwin", "x" + strings.Repeat("ü", 250), "Operation not permitted", true},
		{"darwin", "", "cat: a: Permission denied", false},
		{"linux", "exit 1", "Operation not permitted", false},
	} {
		got := ExplainProtected(c.goos, program, c.message, c.output)
		whole := strings.HasSuffix(got, FullDiskAccess(program)) && strings.HasPrefix(got, c.message[:min(len(c.message), 99)])
		if whole != c.explained || !c.explained && got != c.message || len(got) > task.MaxMessageLength || !utf8.ValidString(got) {
			t.Errorf("%s %q %q: %q", c.goos, c.message, c.output, got)
		}
	}
}

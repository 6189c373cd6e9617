//go:build e2e && linux

package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
)

// filmDesk returns a machine without a node, on which a film lies.
func filmDesk(t *testing.T, s source) *harness.Desk {
	t.Helper()
	harness.NeedPrograms(t, "ffmpeg", "ffprobe")
	t.Parallel()
	d := harness.NewDesk(t, "lanjobs")
	s.make(t, d.Home)
	return d
}

// line returns the values with which the recipe encodes a source quickly, well, and in parts of one second.
func (s source) line() []string {
	line := []string{"./" + s.in, "output=" + s.out}
	for _, value := range strings.Fields(s.values + " preset=veryfast crf=10 part=1s") {
		name, _, _ := strings.Cut(value, "=")
		if !slices.ContainsFunc(line, func(given string) bool { return strings.HasPrefix(given, name+"=") }) {
			line = append(line, value)
		}
	}
	return line
}

func TestProcFilmIsThatOfADirectEncode(t *testing.T) {
	t.Parallel()
	for _, s := range sources {
		t.Run(s.name, func(t *testing.T) {
			d := filmDesk(t, s)
			out, diag, code := d.Try(append([]string{"run", "film"}, s.line()...)...)
			loses := regexp.MustCompile("does not keep|cannot hold").MatchString(out + diag)
			if code != 0 || !strings.Contains(out+diag, s.says) || loses && s.says == "" {
				t.Fatalf("exit %d, want 0 and the note %q\n%s%s", code, s.says, out, diag)
			}
			sameAsDirect(t, d.Path(s.in), d.Path(s.out), s.direct)
		})
	}
}

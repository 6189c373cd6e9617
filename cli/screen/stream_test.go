package screen

import (
	"strings"
	"testing"
)

// TestWrapKeepsCommandsOnOneLine: a line does not end inside a command, which people copy as a whole.
func TestWrapKeepsCommandsOnOneLine(t *testing.T) {
	const commands = "lanjobs join 192.168.1.5,lanjobs show j7k3q9 --dead,lanjobs retry j7k3q9 --dead"
	text := `Cluster "home" is ready on mini-1 (TCP and UDP port 7420).  CA SHA256 3F9A-7C21-…-1D93
On another machine: lanjobs join 192.168.1.5
how it failed: lanjobs show j7k3q9 --dead · again: lanjobs retry j7k3q9 --dead`
	for width := 40; width < 130; width++ {
		s := &Stream{utf8: true, Width: width}
		lines := s.wrapLine(text)
		for _, line := range lines {
			if textWidth(line) >= width || strings.Contains(line, "\n") {
				t.Errorf("%d columns: %q", width, line)
			}
		}
		for command := range strings.SplitSeq(commands, ",") {
			if !strings.Contains(strings.Join(lines, "\n"), command) {
				t.Errorf("%d columns: %q is torn:\n%s", width, command, strings.Join(lines, "\n"))
			}
		}
	}
}

package screen

import (
	"strings"
	"testing"

	"lanjobs/task/text/paste"
)

// TestWrapKeepsCommandsOnOneLine: a line does not end inside a command, which people copy as a whole.
func TestWrapKeepsCommandsOnOneLine(t *testing.T) {
	const commands = "lanjobs join 192.168.1.5,lanjobs show j7k3q9 --dead,lanjobs retry j7k3q9 --dead"
	text := `Cluster "home" is ready on mini-1 (TCP and UDP port 7420).  CA SHA256 3F9A-7C21-…-1D93
On another machine: ` + paste.Command("lanjobs join 192.168.1.5") + `
how it failed: ` + paste.Command("lanjobs show j7k3q9 --dead") + " · again: " + paste.Command("lanjobs retry j7k3q9 --dead")
	for width := 40; width < 130; width++ {
		s := &Stream{utf8: true, Width: width}
		lines := s.Wrap(text)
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

func TestMessagesFitTheTerminal(t *testing.T) {
	const (
		command = `lanjobs run --each 'in/*.mov' --files . -- sh -c 'echo a; echo b' --a-flag-that-makes-it-wider-than-the-terminal`
		path    = "/a/path/that-is-wider-than-the-terminal/and-has-no-space-at-which-a-line-could-end/holiday.mkv"
		quoted  = `   12 | run: a line of a job file that is wider than the terminal, and under which a caret points at a column`
	)
	text := `lanjobs: this sentence is longer than a line, and names the file "my holiday film.mkv" just where the line ends. Type: ` + paste.Line(command) +
		"\n      why: lanjobs show j7k3q9 --dead · with a corrected script or files: lanjobs retry j7k3q9 --update\nin " + path + "\n" + quoted
	for _, terminal := range []bool{true, false} {
		var out strings.Builder
		s := &Screen{Stderr: &out, ErrTTY: terminal, Size: func() (int, int) { return 80, 24 }, Getenv: func(string) string { return "UTF-8" }}
		out.WriteString(strings.Join(s.Err().Wrap(text), "\n") + "\n")
		want := paste.Plain(text) + "\n"
		if terminal {
			want = "lanjobs: this sentence is longer than a line, and names the file\n  \"my holiday film.mkv\" just where the line ends. Type:\n  " + command +
				"\n      why: lanjobs show j7k3q9 --dead\n        with a corrected script or files: lanjobs retry j7k3q9 --update\nin\n  " + path + "\n" + quoted + "\n"
		}
		if out.String() != want {
			t.Errorf("terminal %t:\n%s\nwant:\n%s", terminal, &out, want)
		}
	}
}

func TestTablesBreakNoWordOrCommand(t *testing.T) {
	const name, fix = "laptop-of-the-marketing", "lanjobs node label laptop-of-the-marketing gpu=true"
	table := NewTable("SHARDS", "NODE", "WHY", "FIX")
	table.Add("main/2-99", name, "does not meet gpu=true, which the job requires", "if it does: "+paste.Line(fix))
	for width := 30; width < 150; width++ {
		text := strings.Join((&Stream{utf8: true, Width: width}).Lines(table), "\n")
		hasRoomForName := width >= 60
		if !strings.Contains(text, fix) || hasRoomForName && strings.Count(text, name) != 2 {
			t.Errorf("%d columns:\n%s", width, text)
		}
	}
}

func TestWatchRedrawsACommandThatIsWiderThanTheTerminal(t *testing.T) {
	command := "lanjobs schedule resume " + strings.Repeat("x", 56) // 80 columns
	var out strings.Builder
	s := &Screen{Stdout: &out, OutTTY: true, Watching: true, Size: func() (int, int) { return 40, 24 }, Getenv: func(string) string { return "" }}
	w := watcher{screen: s}
	for range 2 {
		if err := w.next(Answer{Head: []string{"Type: " + paste.Line(command)}}); err != nil {
			t.Fatal(err)
		}
	}
	const upFourRows = "\x1b[4A"
	if strings.Count(out.String(), command) != 2 || !strings.Contains(out.String(), upFourRows) {
		t.Errorf("%q", &out)
	}
}

func TestNoAdviceStandsBehindACommandOnAWrappedLine(t *testing.T) {
	retry, update := paste.Command("lanjobs retry j7"), paste.Command("lanjobs retry j7 --update")
	for _, gap := range []string{" · ", commandGap} {
		for _, utf8 := range []bool{true, false} {
			lines := (&Stream{utf8: utf8, Width: 40}).Wrap("again: " + retry + gap + "with a corrected script or other files: " + update)
			if lines[0] != "again: lanjobs retry j7" {
				t.Errorf("%q", lines)
			}
		}
	}
}

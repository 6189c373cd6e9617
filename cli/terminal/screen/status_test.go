package screen

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/format/apitype"
)

// shown returns the text of a terminal that has got the output of a status line.
func shown(output string) string {
	var text []rune
	cursor, saved := 0, 0
	codes := strings.NewReplacer("\x1b7", "\x01", "\x1b8", "\x02", "\x1b[J", "\x03", "\x1b[?7l", "", "\x1b[?7h", "")
	for _, r := range codes.Replace(output) {
		switch r {
		case '\x01':
			saved = cursor
		case '\x02':
			cursor = saved
		case '\x03':
			text = text[:cursor]
		case '\r':
			for cursor > 0 && text[cursor-1] != '\n' {
				cursor--
			}
		default:
			if cursor == len(text) {
				text = append(text, r)
			}
			text[cursor], cursor = r, cursor+1
		}
	}
	return string(text)
}

func TestStatusLineMakesWay(t *testing.T) {
	var out strings.Builder
	background := false
	s := &Screen{Stdout: &out, Stderr: &out, OutTTY: true, ErrTTY: true, Background: func() bool { return background }}
	line := s.StatusLine()
	for i, step := range []struct {
		do   func()
		want string
	}{
		{func() { line.Set("1/10 done") }, "1/10 done"},
		{func() { line.Set("2/10") }, "2/10"},
		{func() { fmt.Fprintln(s.Stdout, "a") }, "a\n2/10"},
		{func() { fmt.Fprint(s.Stderr, "b"); line.Set("3/10") }, "a\nb"},
		{func() { fmt.Fprintln(s.Stdout, "c") }, "a\nbc\n3/10"},
		{func() { out.WriteString("^C"); line.Set("") }, "a\nbc\n"},
		{func() { fmt.Fprint(s.Stderr, "?"); out.WriteString("\n"); line.Begin(); line.Set("4/10") }, "a\nbc\n?\n4/10"},
		{func() { line.Set(""); background = true; out.WriteString("$ "); line.Set("5/10") }, "a\nbc\n?\n$ "},
	} {
		if step.do(); shown(out.String()) != step.want {
			t.Errorf("step %d: %q, want %q", i, shown(out.String()), step.want)
		}
	}
}

// The reader of a pipe prints what it gets a moment later. The status line destroys none of it.
func TestStatusLineBesideAPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, pipe strings.Builder
		s := &Screen{Stdout: &pipe, Stderr: &out, OutPipe: true, ErrTTY: true}
		line := s.StatusLine()
		line.Set("1/10 done")
		fmt.Fprint(s.Stdout, "a\nb")
		line.Set("2/10 done")
		line.mu.Lock() // its timer writes to out too
		out.WriteString(pipe.String())
		line.mu.Unlock()
		synctest.Sleep(time.Second)
		before := shown(out.String())
		if line.Set(""); before != "a\nb2/10 done" || shown(out.String()) != "a\nb" {
			t.Errorf("%q, then %q", before, shown(out.String()))
		}
	})
}

func TestBarShowsEveryKind(t *testing.T) {
	for want, c := range map[string]apitype.Counts{
		"░░░░░░░░": {},
		"████████": {Total: 3, Succeeded: 3},
		"███████░": {Total: 1000, Succeeded: 999},
		"███████×": {Total: 1000, Succeeded: 999, Failed: 1},
		"█████×▒░": {Total: 1000, Succeeded: 997, Failed: 1, Running: 1},
		"××××××××": {Total: 13, Failed: 13},
	} {
		if got := (&Stream{utf8: true}).Bar(c, 8); got != want {
			t.Errorf("%+v: %s, want %s", c, got, want)
		}
	}
}

func TestClipMiddle(t *testing.T) {
	if got := ClipMiddle("https://example.com/photos/0001.jpg", 15); got != "https…/0001.jpg" {
		t.Error(got)
	}
}

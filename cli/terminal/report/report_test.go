package report

import (
	"regexp"
	"strings"
	"testing"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task/system/sysclock"
)

// readers are the screens that get different forms.
var readers = map[string]screen.Screen{
	"terminal": {ErrTTY: true},
	"verbose":  {ErrTTY: true, Verbose: true},
	"log":      {},
	"quiet":    {ErrTTY: true, Quiet: true},
}

// remains returns what stays on a reader's screen after a command has reported some facts.
func remains(reader string, facts func(r *Reporter)) string {
	var out strings.Builder
	s := readers[reader]
	s.Stderr = &out
	s.Clock = sysclock.New()
	s.Size = func() (int, int) { return 80, 24 }
	s.Getenv = func(string) string { return "UTF-8" }
	r := New(&s)
	facts(r)
	r.Close()
	erased := regexp.MustCompile("(\r\x1b7[^\r]*\x1b8)+\r\x1b\\[J")
	return erased.ReplaceAllString(out.String(), "")
}

func TestEachReaderGetsItsFacts(t *testing.T) {
	for reader, want := range map[string]string{
		"terminal": "note\nwarning\n",
		"verbose":  "progress\ndetail\nnote\nwarning\n",
		"log":      "progress\ndetail\nnote\nwarning\n",
		"quiet":    "warning\n",
	} {
		got := remains(reader, func(r *Reporter) {
			r.Progress("progress")
			r.Detail("detail")
			r.Note("note")
			r.Warn("warning")
		})
		if got != want {
			t.Errorf("%s: got %q, want %q", reader, got, want)
		}
	}
}

func holdBack(r *Reporter) {
	r.LeftOut([]string{"A.TXT", "B.TXT"}, "their case differs")
	r.Delivered("out/a/1", "nas", 1)
	r.Delivered("out/ab/2", "nas", 1)
}

func TestNothingHeldBackIsLost(t *testing.T) {
	closed := remains("terminal", func(r *Reporter) {
		holdBack(r)
		r.Outcome(Outcome{Text: "done", End: "."})
	})
	if want := "done, fetched 2 files into out/, 2 left out (A.TXT, …).\n"; closed != want {
		t.Errorf("with a closing line: got %q, want %q", closed, want)
	}
	interrupted := remains("terminal", holdBack)
	if want := "their case differs\nlanjobs: fetched 2 files into out/.\n"; interrupted != want {
		t.Errorf("without one: got %q, want %q", interrupted, want)
	}
}

func TestTheLastLineOfALogGainsNothing(t *testing.T) {
	got := remains("log", func(r *Reporter) {
		holdBack(r)
		r.Outcome(Outcome{Text: "done", End: "."})
	})
	if !strings.HasSuffix(got, "\ndone.\n") || strings.Count(got, "\n") != 4 {
		t.Errorf("got %q", got)
	}
}

func TestFailedRowsDoNotRunTogether(t *testing.T) {
	const want = "1,10; 1,20 and 1 more"
	if got := (Failure{Items: []string{"1,10", "1,20"}, Count: 3}).names(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEachCauseIsToldOnce(t *testing.T) {
	const grouped = "failed: a, c, d and 4 more (no program go.sh). Details: lanjobs show j1/main/0\nfailed: b (exit 1).\n"
	for reader, want := range map[string]string{"terminal": grouped, "quiet": grouped, "log": ""} {
		got := remains(reader, func(r *Reporter) {
			r.Failures([]Failure{
				{Items: []string{"a"}, Count: 1, Cause: "no program /data/runner/attempt/x18/go.sh", First: Task{"j1", "main", 0}},
				{Items: []string{"b"}, Count: 1, Cause: "exit 1"},
				{Items: []string{"c", "d", "e"}, Count: 6, Cause: `no program C:\lanjobs\attempt\x1e\go.sh`, First: Task{"j1", "main", 2}},
			})
		})
		if got != want {
			t.Errorf("%s: got %q, want %q", reader, got, want)
		}
	}
}

func TestACauseWithAdviceGetsNoSecondStep(t *testing.T) {
	got := remains("terminal", func(r *Reporter) {
		r.Failures([]Failure{{Items: []string{"a"}, Count: 1, Cause: "no program x. Install it", First: Task{"j1", "main", 0}}})
	})
	if strings.Contains(got, "j1") {
		t.Errorf("got %q", got)
	}
}

func TestATerminalGetsOneHint(t *testing.T) {
	failures := []Failure{
		{Items: []string{"a"}, Count: 1, Cause: "exit 1", First: Task{"j1", "main", 0}},
		{Items: []string{"b"}, Count: 1, Cause: "exit 2", First: Task{"j1", "main", 1}},
	}
	for reader, want := range map[string]int{"terminal": 1, "quiet": 2} {
		got := remains(reader, func(r *Reporter) { r.Failures(failures) })
		if strings.Count(got, "lanjobs show") != want || !strings.Contains(got, "exit 2") {
			t.Errorf("%s: got %q, want both causes and %d hints", reader, got, want)
		}
	}
	got := remains("terminal", func(r *Reporter) {
		r.Next(Typing(FetchLater, "lanjobs get j1"))
		r.Next(Typing(FetchLater, "lanjobs get j2"))
		r.Failures(failures)
	})
	if strings.Count(got, "lanjobs get") != 2 || strings.Contains(got, "lanjobs show") {
		t.Errorf("got %q, want both remedies and no hint", got)
	}
}

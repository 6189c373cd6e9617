package follow

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"lanjobs/cli/terminal/screen"
)

func TestSource(t *testing.T) {
	out := &bytes.Buffer{}
	s := &Source{Sink: &Sink{Out: out}, Prefix: "a/0 | "}
	for _, piece := range []string{"on", "e\ntw", "o\n", "", "\n", "three"} {
		if _, err := s.Write([]byte(piece)); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if want := "a/0 | one\na/0 | two\na/0 | \na/0 | three\n"; out.String() != want {
		t.Errorf("have %q, want %q", out, want)
	}
	long := &Source{Sink: &Sink{Out: io.Discard}, Prefix: "x"}
	for range 2 * maxPartialLine / 4096 {
		_, _ = long.Write(make([]byte, 4096))
	}
	if len(long.partial) > maxPartialLine+4096 {
		t.Errorf("a line without end is kept whole: %d bytes", len(long.partial))
	}
}

func TestLongLineIsSplitOnlyByAnotherShard(t *testing.T) {
	long := strings.Repeat("x", maxPartialLine+1)
	for between, want := range map[string]string{"": "a | LONGend\n", "b\n": "a | LONG\nb | b\na | end\n"} {
		out := &bytes.Buffer{}
		logs := &Logs{Sinks: map[string]*Sink{"stdout": {Out: out}}}
		a, b := &Source{Sink: logs.Sinks["stdout"], Prefix: "a | "}, &Source{Sink: logs.Sinks["stdout"], Prefix: "b | "}
		_, _ = io.WriteString(a, long)
		_, _ = io.WriteString(b, between)
		_, _ = io.WriteString(a, "end\n")
		if got, err := strings.Replace(out.String(), long, "LONG", 1), logs.outputError(t.Context()); got != want || (err != nil) != (between != "") {
			t.Errorf("have %.40q, want %q; error %v", got, want, err)
		}
	}
}

func TestRedirectedStandardErrorGetsItsStream(t *testing.T) {
	file := &bytes.Buffer{}
	if s := Sinks(&screen.Screen{Stdout: io.Discard, OutTTY: true, Stderr: file})["stderr"]; s == nil || s.Out != file {
		t.Errorf("the sink of stderr is %+v", s)
	}
}

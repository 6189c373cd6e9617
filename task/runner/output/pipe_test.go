package output

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"lanjobs/task/system/sysclock"
)

// gate is a writer that hangs until it is opened.
type gate struct {
	open chan struct{}
	text bytes.Buffer
}

func (g *gate) Write(p []byte) (int, error) {
	<-g.open
	return g.text.Write(p)
}

// Writing a log line never waits for the disk.
func TestHangingLogDoesNotBlockWriters(t *testing.T) {
	g := &gate{open: make(chan struct{})}
	log := NewPipe(g, sysclock.New())
	for range 3 * logPipeBytes / 100 {
		if n, err := log.Write([]byte(strings.Repeat("x", 99) + "\n")); n != 100 || err != nil {
			t.Fatal(n, err)
		}
	}
	close(g.open)
	log.Flush(time.Minute)
	text := g.text.String()
	kept := strings.Count(text, "x") + strings.Count(text, "x\n") // does not count the notice about dropped lines
	if !strings.Contains(text, "lines of the log are missing") || kept > 2*logPipeBytes || !strings.HasSuffix(text, "\n") {
		t.Errorf("%d bytes, ending %q", len(text), text[max(len(text)-200, 0):])
	}
}

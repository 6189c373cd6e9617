package guard

import (
	"io"
	"os"
	"testing"

	"lanjobs/task/system/sysclock"
)

func TestWrittenBytesAreCountedHoweverLateTheyAreRead(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	p := (&countedPipe{clock: sysclock.New(), opened: make(chan struct{})}).open(r)
	ended := make(chan error, 1)
	for i := range int64(500) {
		if i == 10 {
			go func() { _, err := io.Copy(io.Discard, p); ended <- err }()
		}
		if _, err := w.WriteString("a\n"); err != nil || p.written() != 2*(i+1) {
			t.Fatalf("after %d lines: %d bytes, %v", i+1, p.written(), err)
		}
	}
	_ = w.Close()
	if err := <-ended; err != nil || p.total().Lines != 500 {
		t.Errorf("%+v, %v", p.total(), err)
	}
}

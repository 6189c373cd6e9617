package command

import (
	"io"
	"os"
	"testing"
)

func TestLookAtStandardInputNeitherBlocksNorReads(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	in := &Input{Stdin: r}
	expect := func(pipe string, wantUnread, wantBytes bool) {
		t.Helper()
		if unread, bytes := in.HasUnread(), in.HasWaitingBytes(); unread != wantUnread || bytes != wantBytes {
			t.Errorf("%s: got HasUnread %v and HasWaitingBytes %v, want %v and %v", pipe, unread, bytes, wantUnread, wantBytes)
		}
	}
	expect("a slow writer", true, false)
	if _, err := w.WriteString("a\n"); err != nil {
		t.Fatal(err)
	}
	expect("data", true, true)
	w.Close()
	expect("data of a writer that has exited", true, true)
	if left, _ := io.ReadAll(r); string(left) != "a\n" {
		t.Errorf("got %q from the pipe, want all that was written", left)
	}
	expect("an empty pipe without a writer", false, false)
}

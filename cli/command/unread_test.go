//go:build linux || darwin

package command

import (
	"io"
	"os"
	"testing"
)

func TestHasUnreadNeitherBlocksNorReads(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	in := &Input{Stdin: r}
	if !in.HasUnread() {
		t.Error("a slow writer is not seen")
	}
	if _, err := w.WriteString("a\n"); err != nil || !in.HasUnread() {
		t.Errorf("the data is not seen: %v", err)
	}
	w.Close()
	if left, _ := io.ReadAll(r); string(left) != "a\n" || in.HasUnread() {
		t.Errorf("left %q", left)
	}
}

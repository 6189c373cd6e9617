package legacy

import (
	"bytes"
	"os"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

// capturedState returns the state of a random history. The tests of node/raft/recovery and cli check what the conversion makes of such states.
func capturedState(t testing.TB) []byte {
	data, err := os.ReadFile("../../../testdata/compat/901d0a1/format3.snapshot")
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func TestSnapshotThatIsCutOrTooLongIsRefused(t *testing.T) {
	tier.Slow(t)
	data := capturedState(t)
	if _, err := Snapshot(data); err != nil {
		t.Fatal(err)
	}
	for end := len(data) - 1; end >= 0; end -= 1 + (len(data)-end)/100 {
		if _, err := Snapshot(data[:end]); err == nil {
			t.Fatalf("%d of %d bytes were accepted", end, len(data))
		}
	}
	if _, err := Snapshot(append(bytes.Clone(data), 0)); err == nil {
		t.Error("an extra byte was accepted")
	}
}

func FuzzSnapshot(f *testing.F) {
	f.Add(capturedState(f))
	f.Fuzz(func(t *testing.T, data []byte) {
		if out, err := Snapshot(data); err == nil && !bytes.HasPrefix(out, []byte(snapshotMagic+"\x01")) {
			t.Errorf("the result begins with %q", out[:min(len(out), 10)])
		}
	})
}

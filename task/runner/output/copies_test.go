package output

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func storeOne(dir string, p task.LogPart) (size int64, err error) {
	sizes, err := folder(dir).Store([]task.LogPart{p})
	if err != nil {
		return 0, err
	}
	return sizes[0], nil
}

// send copies what is new in parts of at most limit bytes, and returns how many parts that took.
func send(t *testing.T, from, to string, at *Copied, limit int) (parts int) {
	t.Helper()
	for {
		p, err := folder(from).Next("x1", *at, limit)
		if err != nil {
			t.Fatal(err)
		}
		if len(p.Data) == 0 {
			return parts
		}
		parts++
		have, err := storeOne(to, p)
		if err != nil {
			t.Fatal(err)
		}
		*at = Copied{p.Seq, have}
		if p.Last {
			return parts
		}
	}
}

func sameLog(t *testing.T, a, b string) {
	t.Helper()
	if x, y := readAll(t, a, "x1", streamBoth), readAll(t, b, "x1", streamBoth); x != y {
		t.Fatalf("the log has %d bytes, its copy %d", len(x), len(y))
	}
}

// A copy matches its log, even if the log files have rotated between two copies.
func TestCopyFollowsTheLog(t *testing.T) {
	tier.Slow(t)
	from, to := t.TempDir(), t.TempDir()
	w := NewWriter(from, "x1", &handClock{}, granted)
	var at Copied
	for round, lines := range []int{1, 10, 6_000, 500, 20_000, 3, 4_000} {
		for i := range lines {
			w.Append(StreamOut, fmt.Appendf(nil, "round %d, line %d %1000d\n", round, i, i))
		}
		send(t, from, to, &at, 100_000)
		sameLog(t, from, to)
	}
	w.Close()
	if n := send(t, from, to, &at, 100_000); n != 1 {
		t.Errorf("the end took %d parts", n)
	}
	if p, err := folder(to).Read(Query{Execution: "x1", Tail: 1}); err != nil || !p.Ended {
		t.Errorf("the copy does not know that it is complete: %v", err)
	}
	if n := send(t, from, to, &at, 100_000); n != 0 {
		t.Errorf("%d parts were sent although nothing was written", n)
	}
}

func TestCopyWithoutOutputIsNotSent(t *testing.T) {
	from := t.TempDir()
	NewWriter(from, "x1", &handClock{}, granted).Close()
	if p, err := folder(from).Next("x1", Copied{}, 1000); err != nil || len(p.Data) > 0 {
		t.Errorf("%d bytes, %v", len(p.Data), err)
	}
}

// The connection broke in the middle of copying a log, and the sender has lost its offset.
func TestCopyResumesAfterAPartialTransfer(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	w := NewWriter(from, "x1", &handClock{}, granted)
	w.Append(StreamOut, bytes.Repeat([]byte("a line\n"), 1000))
	w.Append(StreamErr, []byte("the end\n"))
	w.Close()
	whole, err := folder(from).Next("x1", Copied{}, 1<<20)
	if err != nil || !whole.Last {
		t.Fatal(err)
	}
	half := whole
	half.Data, half.Last = whole.Data[:5000], false
	if n, err := storeOne(to, half); err != nil || n != 5000 {
		t.Fatalf("%d, %v", n, err)
	}
	if p, err := folder(to).Read(Query{Execution: "x1"}); err != nil || p.Ended || !bytes.HasPrefix(bytes.Repeat([]byte("a line\n"), 1000), p.Data) {
		t.Errorf("half a log reads %d bytes, ended %v, %v", len(p.Data), p.Ended, err)
	}
	later := whole
	later.Offset, later.Data = 6000, whole.Data[6000:]
	if n, err := storeOne(to, later); err != nil || n != 5000 {
		t.Errorf("a part beyond a gap: the sender is to continue at %d, %v", n, err)
	}
	for range 2 {
		if n, err := storeOne(to, whole); err != nil || n != int64(len(whole.Data)) {
			t.Errorf("%d, %v", n, err)
		}
		sameLog(t, from, to)
	}
	if n, err := storeOne(to, half); err != nil || n != int64(len(whole.Data)) {
		t.Errorf("after a repeat the sender is to continue at %d, %v", n, err)
	}
	sameLog(t, from, to)
}

func TestStoreRefusesInvalidLogParts(t *testing.T) {
	dir := t.TempDir()
	for _, p := range []task.LogPart{
		{Execution: "../x1", Data: make([]byte, 100)}, {Execution: "x1", Data: []byte("short")}, {Execution: "x1", Offset: -1}, {Execution: "x1", Seq: 3, Data: make([]byte, 100)},
		{Execution: "x1", Offset: maxCopiedFile, Data: []byte("more")},
	} {
		if _, err := storeOne(dir, p); !errors.Is(err, task.ErrInvalid) {
			t.Errorf("%+v: %v", p, err)
		}
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(dir), "*", "x1*")); len(left) > 0 {
		t.Errorf("left %q", left)
	}
	if _, err := os.Stat(filepath.Join(dir, "..", "x1.0")); err == nil {
		t.Error("it wrote outside")
	}
}

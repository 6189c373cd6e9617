package output

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

func folder(dir string) *Folder { return &Folder{Dir: dir} }

func readAll(t *testing.T, dir string, x task.ExecutionID, s Stream) string {
	t.Helper()
	p, err := folder(dir).readPiece(Query{Execution: x, Limit: 4 << 20}, s)
	if err != nil {
		t.Fatal(err)
	}
	return string(p.Data)
}

func TestLogKeepsLinesWholeAndStreamsApart(t *testing.T) {
	dir := t.TempDir()
	w := NewWriter(dir, "x1", sysclock.New(), 0)
	w.Append(StreamOut, []byte("one\ntw"))
	w.Append(StreamErr, []byte("bad\nwor"))
	w.Append(StreamOut, []byte("o\nthree"))
	w.Append(StreamErr, []byte("se\n"))
	w.Close()
	for s, want := range map[Stream]string{StreamOut: "one\ntwo\nthree", StreamErr: "bad\nworse\n", streamBoth: "one\nbad\ntwo\nworse\nthree"} {
		if got := readAll(t, dir, "x1", s); got != want {
			t.Errorf("stream %d: %q, want %q", s, got, want)
		}
	}
}

func TestTailOfAVeryLongLineIsItsEnd(t *testing.T) {
	dir := t.TempDir()
	w := NewWriter(dir, "x1", sysclock.New(), 0)
	w.Append(StreamOut, []byte(strings.Repeat("x", 2*logDefaultLimit)+"end\n"))
	w.Close()
	for _, typed := range []bool{false, true} {
		p, err := folder(dir).readPiece(Query{Execution: "x1", Tail: 1, Typed: typed}, StreamOut)
		if err != nil || !bytes.HasSuffix(p.Data, []byte("xend\n")) {
			t.Errorf("typed %v: %d bytes, %v", typed, len(p.Data), err)
		}
	}
}

func TestPromptWithoutNewlineAppears(t *testing.T) {
	dir := t.TempDir()
	w := NewWriter(dir, "x1", sysclock.New(), 0)
	w.Append(StreamOut, []byte("Password: "))
	for range 3 {
		w.FlushStale()
	}
	if got := readAll(t, dir, "x1", StreamOut); got != "Password: " {
		t.Errorf("%q", got)
	}
	w.Append(StreamOut, []byte("ok\n"))
	w.Close()
	if got := readAll(t, dir, "x1", StreamOut); got != "Password: ok\n" {
		t.Errorf("%q", got)
	}
}

// A long log keeps its start and its end, with a notice between them. Byte offsets stay valid across the gap.
func TestLogHeadAndTail(t *testing.T) {
	tier.Slow(t)
	dir := t.TempDir()
	w := NewWriter(dir, "x1", sysclock.New(), 0)
	var all bytes.Buffer
	for i := range 150_000 {
		line := fmt.Appendf(nil, "line %d of the output, with so many words that a hundred thousand of them are more than is kept\n", i)
		all.Write(line)
		w.Append(StreamOut, line)
	}
	w.Close()
	var kept int64
	files, _ := filepath.Glob(filepath.Join(dir, "x1.*"))
	for _, f := range files {
		info, err := os.Stat(f)
		if err != nil {
			t.Fatal(err)
		}
		kept += info.Size()
	}
	if kept > task.MaxLogBytes || kept < task.MaxLogBytes*8/10 {
		t.Errorf("%d bytes kept, limit %d", kept, task.MaxLogBytes)
	}
	var got bytes.Buffer
	var dropped int64
	q := Query{Execution: "x1", Limit: 300_000}
	for markers := 0; ; {
		p, err := folder(dir).readPiece(q, StreamOut)
		if err != nil {
			t.Fatal(err)
		}
		if len(p.Data) > 0 && p.Next-q.From != int64(len(p.Data)) {
			marker, rest, ok := bytes.Cut(p.Data[bytes.IndexByte(p.Data, '['):], []byte("]\n"))
			if _, err := fmt.Sscanf(string(marker), "[lanjobs: %d bytes of output not kept", &dropped); !ok || err != nil {
				t.Fatalf("marker %q", marker)
			}
			markers++
			if !bytes.HasSuffix(all.Bytes()[:p.Next], rest) {
				t.Fatal("what follows the marker is not what stands at its offset")
			}
			got.Write(p.Data[:bytes.IndexByte(p.Data, '[')])
			if b := got.Bytes(); b[len(b)-1] != '\n' {
				t.Error("the head ends within a line")
			}
			if !bytes.HasPrefix(rest, []byte("line ")) {
				t.Errorf("the tail begins within a line: %.20q", rest)
			}
			got.Reset()
			got.Write(rest)
		} else {
			got.Write(p.Data)
		}
		q.From = p.Next
		if p.Done {
			if markers != 1 {
				t.Errorf("%d markers", markers)
			}
			break
		}
	}
	if q.From != int64(all.Len()) || !bytes.HasSuffix(all.Bytes(), got.Bytes()) || dropped == 0 {
		t.Errorf("ended at %d of %d, %d dropped", q.From, all.Len(), dropped)
	}
	if tail := folder(dir).Tail("x1", task.MaxTailBytes); !strings.HasSuffix(tail, "line 149999 of the output, with so many words that a hundred thousand of them are more than is kept\n") || len(tail) > task.MaxTailBytes || !strings.HasPrefix(tail, "line ") {
		t.Errorf("tail %.30q … of %d bytes", tail, len(tail))
	}
	p, err := folder(dir).readPiece(Query{Execution: "x1", Tail: 2}, streamBoth)
	if err != nil || !strings.HasPrefix(string(p.Data), "line 149998 of") || strings.Count(string(p.Data), "\n") != 2 || p.Next != int64(all.Len()) {
		t.Errorf("last lines %q, next %d, %v", p.Data, p.Next, err)
	}
}

// Random output, written and read in pieces of random size, comes back unchanged.
func TestLogGivesBackWhatWasWritten(t *testing.T) {
	for seed := range uint64(40) {
		rng := rand.New(rand.NewPCG(seed, 1))
		dir := t.TempDir()
		w := NewWriter(dir, "x7", sysclock.New(), 0)
		var want [3]bytes.Buffer
		for range rng.IntN(200) {
			s := Stream(1 + rng.IntN(2))
			piece := make([]byte, rng.IntN(3000))
			for i := range piece {
				piece[i] = "abcdefg\n"[rng.IntN(8)]
			}
			w.Append(s, piece)
			want[s].Write(piece)
			if rng.IntN(20) == 0 {
				w.FlushStale()
			}
		}
		w.Close()
		for s := StreamOut; s <= StreamErr; s++ {
			from := int64(0)
			var got bytes.Buffer
			for {
				p, err := folder(dir).readPiece(Query{Execution: "x7", From: from, Limit: 1 + rng.IntN(40_000)}, s)
				if err != nil {
					t.Fatal(err)
				}
				got.Write(p.Data)
				from = p.Next
				if p.Done {
					break
				}
			}
			if !bytes.Equal(got.Bytes(), want[s].Bytes()) {
				t.Fatalf("seed %d stream %d: %d bytes, want %d", seed, s, got.Len(), want[s].Len())
			}
		}
		if both := readAll(t, dir, "x7", streamBoth); len(both) != want[1].Len()+want[2].Len() {
			t.Fatalf("seed %d: both streams %d bytes", seed, len(both))
		}
	}
}

func TestLogOfAnUnknownAttempt(t *testing.T) {
	for _, x := range []task.ExecutionID{"xzzzz", "x1", "../../etc/passwd", ""} {
		if _, err := folder(t.TempDir()).readPiece(Query{Execution: x}, streamBoth); !errors.Is(err, task.ErrNotFound) && !errors.Is(err, task.ErrInvalid) {
			t.Errorf("%q: %v", x, err)
		}
	}
}

// The oldest logs are removed to make room. Age alone removes no log, because its job may be kept for years.
func TestOldestLogsMakeRoom(t *testing.T) {
	dir := t.TempDir()
	for i, name := range []string{"x2.0", "x1.0", "x1.3", "x3.0", "x4.0"} {
		path := filepath.Join(dir, name)
		written := time.Date(2001+i, 1, 1, 0, 0, 0, 0, time.UTC)
		if err := errors.Join(os.WriteFile(path, []byte("x"), 0o600), os.Chtimes(path, written, written)); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		keep int64
		want []string
	}{{1 << 30, []string{"x1.0", "x1.3", "x2.0", "x3.0", "x4.0"}}, {2 * SmallestLog, []string{"x2.0", "x3.0", "x4.0"}}, {0, []string{"x2.0"}}} { // x2 is running, so its log stays
		if err := RemoveOldest(dir, c.keep, func(x task.ExecutionID) bool { return x == "x2" }); err != nil {
			t.Fatal(err)
		}
		var left []string
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			left = append(left, e.Name())
		}
		if !slices.Equal(left, c.want) {
			t.Errorf("%d bytes kept: %q, want %q", c.keep, left, c.want)
		}
	}
}

// A full disk loses output but causes no failure. The log notes the loss once it can be written again.
func TestLogOnAFullDisk(t *testing.T) {
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	defer full.Close()
	dir := t.TempDir()
	w := NewWriter(dir, "x1", sysclock.New(), 0)
	w.Append(StreamOut, []byte("kept\n"))
	disk := w.file
	w.file = &logFile{disk: full}
	w.Append(StreamOut, []byte("lost 1\n"))
	w.Append(StreamErr, []byte("lost 22\n"))
	w.file = disk
	w.Append(StreamOut, []byte("again\n"))
	w.Close()
	got := readAll(t, dir, "x1", streamBoth)
	if !strings.HasPrefix(got, "kept\n[lanjobs: 15 bytes of output could not be stored:") || !strings.HasSuffix(got, "\nagain\n") {
		t.Errorf("%q", got)
	}
}

// A reader must be able to tell that the disk has lost output, because the offsets do not show it.
func TestLogThatLostOutputIsNotComplete(t *testing.T) {
	for _, kept := range []string{"kept\n", ""} {
		dir := t.TempDir()
		w := NewWriter(dir, "x1", sysclock.New(), 0)
		if err := w.open(); err != nil {
			t.Fatal(err)
		}
		w.Append(StreamOut, []byte(kept))
		disk := w.file.disk
		w.file.disk, _ = os.Open(disk.Name()) // read-only, so writes fail
		w.Append(StreamOut, []byte("lost\n"))
		if kept != "" {
			w.file.disk, disk = disk, w.file.disk
		}
		_ = disk.Close()
		w.Close()
		p, err := folder(dir).readPiece(Query{Execution: "x1"}, StreamOut)
		if string(p.Data) != kept || p.Ended || errors.Is(err, task.ErrNotFound) != (kept == "") {
			t.Errorf("%q was kept: %+v, %v", kept, p, err)
		}
	}
}

func TestNoteLeavesStandardOutputAsItIs(t *testing.T) {
	dir := t.TempDir()
	w := NewWriter(dir, "x1", sysclock.New(), 0)
	w.Append(StreamOut, []byte("data"))
	w.Note("note\n")
	w.Close()
	if out, both := readAll(t, dir, "x1", StreamOut), readAll(t, dir, "x1", streamBoth); out != "data" || both != "data\nnote\n" {
		t.Errorf("stdout %q, both %q", out, both)
	}
}

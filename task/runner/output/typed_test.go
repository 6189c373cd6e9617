package output

import (
	"bytes"
	"testing"

	"lanjobs/task"
	"lanjobs/transport/memnet"
)

func TestATypedGapIsNoText(t *testing.T) {
	dir, line := t.TempDir(), []byte(task.DroppedNote(1234))
	w, block := NewWriter(dir, "x1", memnet.NewClock(), 1), bytes.Repeat(line, 1000)
	var printed int64
	for printed < 2*task.MaxLogBytes {
		w.Append(StreamOut, block)
		printed += int64(len(block))
	}
	w.Close()
	var read, dropped int64
	for p := (Piece{}); !p.Done; {
		var err error
		if p, err = folder(dir).Read(Query{Execution: "x1", From: p.Next, Typed: true}); err != nil {
			t.Fatal(err)
		}
		read, dropped = read+int64(len(p.Data)), dropped+p.Dropped
	}
	if dropped == 0 || read+dropped != printed {
		t.Errorf("%d bytes were read and %d dropped, of %d", read, dropped, printed)
	}
	if p, err := folder(dir).Read(Query{Execution: "x1", Tail: 2, Typed: true}); err != nil || !bytes.Equal(p.Data, block[:2*len(line)]) || p.Dropped != 0 {
		t.Errorf("the last lines: %q, %v", p.Data, err)
	}
}

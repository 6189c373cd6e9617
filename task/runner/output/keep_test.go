package output

import (
	"bytes"
	"fmt"
	"testing"

	"lanjobs/task/system/sysclock"
	"lanjobs/task/system/systemtest/tier"
)

func TestALogKeepsAsMuchAsItIsTold(t *testing.T) {
	tier.Slow(t)
	const lines, width = 17_000, 1000
	for keep, whole := range map[int64]bool{0: false, 20 << 20: true} {
		dir, copies := t.TempDir(), t.TempDir()
		w := NewWriter(dir, "x1", sysclock.New(), 0)
		w.Keep = keep
		var printed []byte
		for i := range lines {
			line := fmt.Appendf(nil, "%*d found\n", width-7, i)
			printed = append(printed, line...)
			w.Append(StreamOut, line)
		}
		w.Close()
		for at := (Copied{}); ; {
			part, err := folder(dir).Next("x1", at, 1<<20)
			if err != nil || len(part.Data) == 0 {
				break
			}
			if at.Offset, err = storeOne(copies, part); err != nil {
				t.Fatal(err)
			}
			at.Seq = part.Seq
		}
		var read []byte
		for p := (Piece{}); !p.Done; read = append(read, p.Data...) {
			var err error
			if p, err = folder(copies).Read(Query{Execution: "x1", From: p.Next}); err != nil {
				t.Fatal(err)
			}
		}
		log, err := folder(dir).Read(Query{Execution: "x1", Find: "found", Limit: 2 * lines})
		found := log.Found
		if err != nil || (log.Dropped > 0) == whole || bytes.Equal(read, printed) != whole || (len(found) == lines) != whole {
			t.Errorf("keep %d: %d of %d bytes in the copy, %d lines found, %v", keep, len(read), len(printed), len(found), err)
		}
	}
}

package local

import (
	"errors"
	"testing"

	"go.etcd.io/bbolt"

	"lanjobs/fsm"
)

func TestFormatFollowsTheLevelOfTheCluster(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	for _, c := range []struct {
		level int
		want  uint64
	}{{fsm.Level, fsm.Level}, {firstFormatLevel - 1, firstFormat}, {fsm.Level + 1, fsm.Level + 1}} {
		var got uint64
		read := func(b *bbolt.Bucket) error {
			got = getNumber(b, keyFormat)
			return nil
		}
		err := errors.Join(s.RecordLevel(c.level), s.RecordVersion("1.0.0"), s.view(bucketMeta, read))
		if err != nil || got != c.want {
			t.Errorf("level %d: got the format %d and the error %v, want %d", c.level, got, err, c.want)
		}
	}
	s.Close()
	if _, err := Open(dir); !errors.As(err, new(*FormatError)) {
		t.Errorf("a folder of the next level: got the error %v, want a FormatError", err)
	}
}

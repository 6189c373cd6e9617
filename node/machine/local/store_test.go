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
		err := errors.Join(s.RecordLevel(c.level), s.RecordVersion("1.0.0"))
		got := formatOf(t, s)
		if err != nil || got != c.want {
			t.Errorf("level %d: got the format %d and the error %v, want %d", c.level, got, err, c.want)
		}
	}
	s.Close()
	if _, err := Open(dir); !errors.As(err, new(*FormatError)) {
		t.Errorf("a folder of the next level: got the error %v, want a FormatError", err)
	}
}

// An earlier program reads the settings of a refused folder as empty. Its join --replace would drop --run-as, and run tasks as root.
func TestFolderWithRulesKeepsTheFirstFormat(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	defer s.Close()
	withRules := Settings{Rules: Rules{RunAs: new("nobody")}}
	if err := errors.Join(s.RecordLevel(fsm.Level), s.SetSettings(withRules)); err != nil {
		t.Fatal(err)
	}
	if got := formatOf(t, s); got != firstFormat {
		t.Errorf("after the owner has set a rule: got the format %d, want %d", got, firstFormat)
	}
	if err := s.RecordLevel(fsm.Level); err != nil {
		t.Fatal(err)
	}
	if got := formatOf(t, s); got != firstFormat {
		t.Errorf("after the next start: got the format %d, want %d", got, firstFormat)
	}
}

func formatOf(t *testing.T, s *Store) (format uint64) {
	t.Helper()
	err := s.view(bucketMeta, func(b *bbolt.Bucket) error {
		format = getNumber(b, keyFormat)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return format
}

package local

import (
	"testing"
	"time"

	"go.etcd.io/bbolt"
)

func TestWhatEndsARowOfCrashes(t *testing.T) {
	morning := time.Date(2026, 12, 21, 8, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		bootID string
		then   func(s *Store, next *Start) error
		want   int
	}{
		"a third crash":                  {"a", func(*Store, *Start) error { return nil }, 3},
		"the clock is corrected":         {"a", func(_ *Store, next *Start) error { next.Booted = morning.Add(-time.Hour); return nil }, 3},
		"a power cut":                    {"a", func(_ *Store, next *Start) error { next.BootID = "b"; return nil }, 0},
		"a crash without a boot id":      {"", func(_ *Store, next *Start) error { next.Booted = morning.Add(time.Second); return nil }, 3},
		"a power cut without a boot id":  {"", func(_ *Store, next *Start) error { next.Booted = morning.Add(time.Minute); return nil }, 0},
		"a crash after ten calm minutes": {"a", func(_ *Store, next *Start) error { next.At = morning.Add(12 * time.Minute); return nil }, 1},
		"a clean stop, and then a crash": {"a", func(s *Store, next *Start) error {
			if err := s.RecordStop(); err != nil {
				return err
			}
			return s.RecordStart(*next)
		}, 1},
		"a crash of version 0.6.0": {"a", func(s *Store, _ *Start) error {
			return s.update(bucketMeta, func(b *bbolt.Bucket) error { return b.Put(keyRuns, []byte{1}) })
		}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			s, err := Open(t.TempDir())
			must(err)
			defer s.Close()
			start := Start{At: morning, BootID: c.bootID, Booted: morning}
			for range 3 { // a start, and two crashes
				must(s.RecordStart(start))
			}
			must(c.then(s, &start))
			must(s.RecordStart(start))
			unreported, inARow := s.Crashes()
			if unreported != 3 || inARow != c.want {
				t.Errorf("%d crashes, %d in a row; want 3 and %d", unreported, inARow, c.want)
			}
		})
	}
}

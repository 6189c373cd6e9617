package local

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/node/machine/disk"
	"lanjobs/transport/sleepers"
)

func mustOpen(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// stall begins a write that takes so long.
func (s *Store) stall(d time.Duration) {
	s.writes.add(func() error {
		time.Sleep(d)
		return nil
	})
}

func TestWritesWaitForADiskThatSpinsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := mustOpen(t, t.TempDir())
		s.stall(disk.WriteTimeout - time.Second)
		if err := s.SetOrigin(Origin{}); err != nil {
			t.Error(err)
		}
		s.stall(disk.WriteTimeout - time.Second)
		if err := s.SetSleepers(sleepers.Saved{}); err != nil {
			t.Error(err)
		}
	})
}

func TestLateWritesAreSavedInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := mustOpen(t, dir)
		s.stall(time.Hour)
		for _, original := range []string{"first", "second", "last"} {
			if err := s.SetOrigin(Origin{Original: original}); !errors.Is(err, ErrStillWriting) {
				t.Errorf("%s: %v", original, err)
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if got, err := mustOpen(t, dir).Origin(); got.Original != "last" {
			t.Errorf("%q, %v", got.Original, err)
		}
	})
}

func TestStopOnASlowDiskIsPromptAndNoCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := mustOpen(t, t.TempDir())
		if err := s.RecordStart(Start{}); err != nil {
			t.Fatal(err)
		}
		s.stall(3 * time.Second)
		if err := s.RecordStop(); !errors.Is(err, ErrStillWriting) {
			t.Errorf("the stop has waited for the disk: %v", err)
		}
		for want := range 2 { // the second start follows no stop
			err := s.RecordStart(Start{})
			if got, _ := s.Crashes(); got != want || err != nil {
				t.Errorf("%d crashes, want %d: %v", got, want, err)
			}
		}
	})
}

func TestFullQueueRefusesWritesUntilTheDiskAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := mustOpen(t, t.TempDir())
		for range maxWrites {
			s.stall(time.Second)
		}
		if err := s.ResetCrashes(); !errors.Is(err, errTooManyWrites) {
			t.Errorf("with a full queue: %v", err)
		}
		s.writes.drain()
		if err := s.ResetCrashes(); err != nil {
			t.Error(err)
		}
	})
}

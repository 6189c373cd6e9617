package filestore

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"lanjobs/task"
)

// keepOrphans is how long a file stays at least after its last job has gone, in cluster uptime. Until then a later job need not send it
// again, and a person who has restored an outdated backup can still restore the right one.
const keepOrphans = 7 * task.Day

// LedgerTime is a time in the history of one ledger. No wall clock has a part in it.
type LedgerTime struct {
	Cluster    string      `json:"cluster"`
	Generation uint64      `json:"generation"`
	Uptime     task.Millis `json:"uptime"`
}

// since returns the time that has passed since an earlier one. ok is false if they belong to different histories.
func (t LedgerTime) since(earlier LedgerTime) (passed task.Millis, ok bool) {
	sameLedger := t.Cluster == earlier.Cluster && t.Generation == earlier.Generation
	return t.Uptime - earlier.Uptime, sameLedger && earlier.Uptime > 0 && earlier.Uptime <= t.Uptime
}

// Orphans lists files that no stored job had at some time.
type Orphans struct {
	At   LedgerTime `json:"at"`
	Sums []task.Sum `json:"sums"`
}

// Expire deletes the files that have been orphans for keepOrphans or longer. Once in that time, it deletes those that it had noted and that
// are still orphans, and notes the new ones. The note is a file, so restarts do not matter. Only one goroutine may call Expire.
func (s *Store) Expire(ctx context.Context) error {
	asked := s.cfg.Clock.Awake()
	justOpened := asked-s.opened < PromiseFor // all files are still reserved
	if s.cfg.Orphans == nil || justOpened || s.Size() == 0 {
		return nil
	}
	// A ledger without jobs gets no entries, so its uptime would stand still. A sure question writes one.
	writesEntry := asked-s.advanced >= cacheFor
	if writesEntry {
		s.advanced = asked
	}
	now, err := s.cfg.Orphans(ctx, nil, writesEntry)
	passed, comparable := now.At.since(s.noted)
	if err != nil || comparable && passed < keepOrphans {
		return err
	}
	noted := s.readOrphans()
	found, err := s.cfg.Orphans(ctx, s.sums(), true)
	if err != nil {
		return err
	}
	isOld := map[task.Sum]bool{}
	passed, comparable = found.At.since(noted.At)
	for _, sum := range noted.Sums {
		isOld[sum] = comparable && passed >= keepOrphans
	}
	var left []task.Sum
	for _, sum := range found.Sums {
		goes := false
		if isOld[sum] {
			s.remove(sum, func(e *entry) bool {
				goes = e.idleSince(asked) && asked-e.used >= cacheFor
				return goes
			})
		}
		if !goes {
			left = append(left, sum)
		}
	}
	s.noted = found.At
	return s.writeOrphans(Orphans{found.At, left})
}

// sums returns the checksums of all files, including partial ones.
func (s *Store) sums() []task.Sum {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.entries))
}

// orphansPath returns the path of the note. It lies beside the store, whose folder has only contents.
func (s *Store) orphansPath() string { return filepath.Clean(s.cfg.Dir) + ".orphans" }

// readOrphans returns the note. One that is missing or damaged is empty, so the waiting time begins again.
func (s *Store) readOrphans() Orphans {
	var noted Orphans
	text, err := os.ReadFile(s.orphansPath())
	if err != nil || json.Unmarshal(text, &noted) != nil {
		return Orphans{}
	}
	return noted
}

func (s *Store) writeOrphans(found Orphans) error {
	text, err := json.Marshal(found)
	if err != nil {
		return err
	}
	return os.WriteFile(s.orphansPath(), text, 0o600)
}

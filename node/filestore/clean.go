package filestore

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/shirou/gopsutil/v4/disk"

	"lanjobs/task"
)

const (
	// DefaultCache is the default limit, in bytes, for cached files that no job needs.
	DefaultCache = 10e9
	// cacheFor is how long a file stays after its last use, unless its space is needed.
	cacheFor = 24 * time.Hour
)

// NoRoomError means that the disk is too full for a file.
type NoRoomError struct{ Needed, Free, Reserved int64 }

func (e *NoRoomError) Error() string {
	return fmt.Sprintf("no room: %s needed, %s free, of which %s must stay free", task.Bytes(e.Needed), task.Bytes(e.Free), task.Bytes(e.Reserved))
}

// Unwrap makes errors.Is match task.ErrTooLarge.
func (e *NoRoomError) Unwrap() error { return task.ErrTooLarge }

// reserve returns the disk space that the store leaves free for the Raft log and for other programs: 5 % of the disk, at most 5 GB.
func reserve(total int64) int64 { return min(total/20, 5e9) }

func space(dir string) (free, total int64, err error) {
	u, err := disk.Usage(dir)
	if err != nil {
		return 0, 0, err
	}
	return int64(u.Free), int64(u.Total), nil
}

// MakeRoom returns nil if the disk has room for size more bytes. If necessary, it first deletes files that no job needs.
func (s *Store) MakeRoom(ctx context.Context, size int64) error {
	for cleaned := false; ; cleaned = true {
		free, total, err := s.cfg.Space()
		short := size + reserve(total) - free
		if err != nil || short <= 0 {
			return err
		}
		if cleaned || s.clean(ctx, short) != nil {
			return &NoRoomError{size, free, reserve(total)}
		}
	}
}

// Clean deletes files that nobody needs while the cache is too large or the disk too full.
func (s *Store) Clean(ctx context.Context) error {
	free, total, err := s.cfg.Space()
	if err != nil {
		return err
	}
	return s.clean(ctx, reserve(total)-free)
}

// clean deletes unneeded files, least recently used first. It tries to free at least the given number of bytes.
func (s *Store) clean(ctx context.Context, short int64) error {
	// Note the time, and keep every file whose reservation ends later. Otherwise a file could be deleted although a job began to
	// need it just after the leader reported it as unneeded.
	asked := s.cfg.Clock.Awake()
	idle := func(e *entry) bool { return e.pins == 0 && !e.writing && e.promised <= asked }
	cache := map[task.Sum]entry{}
	s.mu.Lock()
	for sum, e := range s.entries {
		if idle(e) {
			cache[sum] = *e
		}
	}
	s.mu.Unlock()
	if err := s.dropNeeded(ctx, cache, false); err != nil {
		return err
	}
	var size int64
	for _, e := range cache {
		size += e.size
	}
	for _, sum := range slices.SortedFunc(maps.Keys(cache), func(a, b task.Sum) int { return cmp.Compare(cache[a].used, cache[b].used) }) {
		if e := cache[sum]; short > 0 || asked-e.used >= cacheFor && (size > s.cfg.Cache || !e.whole) {
			short, size = short-e.size, size-e.size
		} else {
			delete(cache, sum)
		}
	}
	// The list of needed files may have come from a deposed leader. Ask again, and make the leader confirm its leadership. This
	// costs a Raft log entry, so it is done only just before files are deleted.
	if err := s.dropNeeded(ctx, cache, true); err != nil {
		return err
	}
	for sum := range cache {
		s.remove(sum, idle)
	}
	return nil
}

// dropNeeded removes from a set the files that the cluster needs.
func (s *Store) dropNeeded(ctx context.Context, set map[task.Sum]entry, sure bool) error {
	if len(set) == 0 {
		return nil
	}
	needed, err := s.cfg.Needed(ctx, slices.Collect(maps.Keys(set)), sure)
	for _, sum := range needed {
		delete(set, sum)
	}
	return err
}

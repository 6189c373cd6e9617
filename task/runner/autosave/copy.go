package autosave

import (
	"context"
	"errors"
	"maps"
	"slices"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/fileop"
)

// This file copies the files that have changed, and stores the copies. The caller holds Saver.saving.

var errNotHeld = errors.New("the task did not stay frozen until its files were copied")

// localCopy is a checkpoint that is not stored yet.
type localCopy struct {
	snapshot *workspace.Snapshot
	record   workspace.CheckpointRecorder
	stamps   map[string]files.Stamp
	isSteady map[string]bool // the stamp of these files would show any later change
	open     []string
	revived  []task.RevivedFile
}

// hasNews reports whether the files may differ from the last checkpoint, and have any content. A closed empty file may mark a step as done.
func (s *Saver) hasNews(list listing, look *guard.Look) bool {
	var hasContent, isMapped bool
	for name, stamp := range list.Stamps() {
		hasContent = hasContent || stamp.Size > 0 || !s.history.files[name].isOpen
		if slices.Contains(look.Mapped, stamp.Inode) && !s.history.files[name].isOfDatabase {
			isMapped = true
		}
	}
	return hasContent && (isMapped || !maps.Equal(s.saved, list.Stamps()))
}

// save saves the files of a running task.
func (s *Saver) save(ctx context.Context) error {
	defer s.removeCopies()
	copied, err := s.copyHeld(ctx, s.Task.Hold())
	if !s.Task.Release() {
		return errNotHeld
	}
	if err != nil {
		return err
	}
	return s.store(ctx, copied)
}

// copyHeld judges the files again before it copies them, because the task may have begun to write since the last look.
func (s *Saver) copyHeld(ctx context.Context, look *guard.Look) (*localCopy, error) {
	if look == nil {
		return nil, errNotHeld
	}
	list, err := s.note(look)
	if err == nil {
		err = s.checkWhole()
	}
	if err != nil {
		return nil, err
	}
	renewed := s.Clock.Awake()
	return s.copy(list, func() error {
		if now := s.Clock.Awake(); now-renewed > guard.HoldLimit/10 {
			renewed = now
			s.Task.Renew()
		}
		return ctx.Err()
	})
}

// copy copies the files that the store lacks. An open file may be mapped into memory, and so may change without a new stamp.
func (s *Saver) copy(list workspace.Listing, goOn func() error) (*localCopy, error) {
	c := &localCopy{stamps: list.Stamps(), isSteady: map[string]bool{}}
	c.open = s.history.openFiles()
	c.revived = s.withOpenTargets(s.Workspace.ReviewRevived(), c.open)
	for name, stamp := range c.stamps {
		c.isSteady[name] = stamp.IsSettled() && !s.history.files[name].isOpen
	}
	c.snapshot = list.PlanSnapshot(s.Dir, func(name string) task.Sum {
		if !c.isSteady[name] || c.stamps[name] != s.saved[name] {
			return ""
		}
		return s.sums[name]
	})
	err := s.CheckRoom(c.snapshot.Size())
	if err != nil {
		return nil, err
	}
	c.record, err = s.Describe()
	if err != nil {
		return nil, err
	}
	return c, c.snapshot.Copy(goOn)
}

func (s *Saver) store(ctx context.Context, c *localCopy) error {
	s.sums = nil // after an error, the store may lack any of them
	sums := map[string]task.Sum{}
	err := c.snapshot.Save(ctx, s.Carrier, func(ctx context.Context, set *task.CheckpointFiles) error {
		for _, f := range set.Files {
			if c.isSteady[f.Name] {
				sums[f.Name] = f.Sum
			}
		}
		set.Open = c.open
		set.Revived = c.revived
		return c.record(ctx, set)
	})
	if err == nil {
		s.saved, s.sums = c.stamps, sums
	}
	return err
}

func (s *Saver) removeCopies() {
	_ = fileop.RemoveAll(s.Dir) // the next copy reports a file that is in its way
}

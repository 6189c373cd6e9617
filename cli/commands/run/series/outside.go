package series

import (
	"context"
	"path/filepath"
	"sync"

	"lanjobs/cli/files/receipts"
	"lanjobs/cli/files/syncer"
	"lanjobs/cli/files/transfer"
	"lanjobs/task"
)

// madeOutside returns syncer.Line.MadeOutside.
func (s *Series) madeOutside(ctx context.Context, f *syncer.Folder) func(context.Context, syncer.Item, string, task.Sum) *syncer.Outside {
	work := sync.OnceValue(func() string {
		if s.Collection != nil {
			return s.Collection.Work()
		}
		work, _ := digestWith(ctx, f, s.Outline, transfer.WorkOf) // Line has read these files
		return work
	})
	sourcesOf := s.sourceFinder()
	return func(ctx context.Context, item syncer.Item, path string, except task.Sum) *syncer.Outside {
		name, err := filepath.Rel(s.Into, path)
		isTuned := s.Collection != nil && except != "" // whoever converts one video of a library again means that as an edit
		if err != nil || isTuned {
			return nil
		}
		made := s.History.Find(ctx, s.Into, name, except)
		if made == nil || made.Work == "" {
			return nil
		}
		isOtherRow := item.Row != nil && made.Row != "" && made.Row != transfer.RowOf(s.Stage(), item.Row.Text)
		isOutdated := made.Work != work() || isOtherRow || made.ChangeOf(ctx, sourcesOf(item)) == receipts.Changed
		return &syncer.Outside{Sum: made.Sum, IsOutdated: isOutdated, IsInDoubt: made.IsInDoubt}
	}
}

// sourceFinder returns a function that gives all results of an item the same sources, so that those are looked at once.
func (s *Series) sourceFinder() func(syncer.Item) *transfer.SourceFiles {
	var mu sync.Mutex
	byItem := map[string]*transfer.SourceFiles{}
	return func(item syncer.Item) *transfer.SourceFiles {
		mu.Lock()
		defer mu.Unlock()
		if byItem[item.Name] == nil {
			byItem[item.Name] = transfer.NewSourceFiles(s.sentPathsOf(item))
		}
		return byItem[item.Name]
	}
}

// sentPathsOf returns the paths of the files that a job sends for an item, and of those of its parameters.
func (s *Series) sentPathsOf(item syncer.Item) []string {
	paths := task.Map(transfer.CommonSources(s.Outline), s.PathOf)
	if item.Row == nil {
		paths = append(paths, item.Path)
	}
	own, _ := s.ownFiles(s.itemOf(item.Name)) // the plan refuses an item that lacks one
	for _, file := range own {
		paths = append(paths, file.Path)
	}
	return paths
}

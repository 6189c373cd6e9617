package series

import (
	"context"
	"path/filepath"
	"sync"

	"lanjobs/cli/files/receipts"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/folder"
	"lanjobs/task"
)

// madeOutside returns folder.Line.MadeOutside.
func (s *Series) madeOutside(ctx context.Context, f *folder.Folder) func(context.Context, folder.Item, string, task.Sum) *folder.Outside {
	work := sync.OnceValue(func() string {
		if s.Collection != nil {
			return s.Collection.Work()
		}
		work, _ := digestWith(ctx, f, s.Outline, transfer.WorkOf) // Line has read these files
		return work
	})
	sourcesOf := s.sourceFinder()
	return func(ctx context.Context, item folder.Item, path string, except task.Sum) *folder.Outside {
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
		return &folder.Outside{Sum: made.Sum, IsOutdated: isOutdated, IsInDoubt: made.IsInDoubt}
	}
}

// sourceFinder returns a function that gives all results of an item the same sources, so that those are looked at once.
func (s *Series) sourceFinder() func(folder.Item) *transfer.SourceFiles {
	var mu sync.Mutex
	byItem := map[string]*transfer.SourceFiles{}
	return func(item folder.Item) *transfer.SourceFiles {
		mu.Lock()
		defer mu.Unlock()
		if byItem[item.Name] == nil {
			byItem[item.Name] = transfer.NewSourceFiles(s.sentPathsOf(item))
		}
		return byItem[item.Name]
	}
}

// sentPathsOf returns the paths of the files that a job sends for an item, and of those of its parameters.
func (s *Series) sentPathsOf(item folder.Item) []string {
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

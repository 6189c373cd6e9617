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

// externalResultFinder returns the callback for syncer.Invocation.FindExternal. It reads the receipt of a delivered file, and marks the file as stale
// if its job had another command, another row or other inputs. The callback returns nil if no receipt says how the file was made.
func (s *Series) externalResultFinder(ctx context.Context, f *syncer.Folder) func(context.Context, syncer.Item, string, task.Sum) *syncer.ExternalResult {
	cacheKey := sync.OnceValue(func() string {
		if s.Collection != nil {
			return s.Collection.CacheKey()
		}
		cacheKey, _ := digestWith(ctx, f, s.Outline, transfer.WorkHash) // the cache key has already needed these checksums
		return cacheKey
	})
	sourcesOf := s.sourceFileCache()
	return func(ctx context.Context, item syncer.Item, path string, except task.Sum) *syncer.ExternalResult {
		name, err := filepath.Rel(s.Into, path)
		isTuned := s.Collection != nil && except != "" // whoever converts one video of a library again means that as an edit
		if err != nil || isTuned {
			return nil
		}
		made := s.History.Find(ctx, s.Into, name, except)
		if made == nil || made.Work == "" {
			return nil
		}
		isOtherRow := item.Row != nil && made.Row != "" && made.Row != transfer.RowHash(s.Stage(), item.Row.Text)
		isStale := made.Work != cacheKey() || isOtherRow || made.ChangeOf(ctx, sourcesOf(item)) == receipts.Changed
		return &syncer.ExternalResult{Sum: made.Sum, IsStale: isStale, IsInDoubt: made.IsInDoubt}
	}
}

// sourceFileCache returns a memoized function from an item to its input files, so that they are examined once for all results of the item. The
// function is safe for concurrent use.
func (s *Series) sourceFileCache() func(syncer.Item) *transfer.SourceFiles {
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

// sentPathsOf returns the local paths of all inputs of an item: the shared files, its source, and its item files.
func (s *Series) sentPathsOf(item syncer.Item) []string {
	paths := task.Map(transfer.CommonSources(s.Outline), s.PathOf)
	if item.Row == nil {
		paths = append(paths, item.Path)
	}
	own, _ := s.itemFiles(s.itemOf(item.Name)) // the plan refuses an item that lacks one
	for _, file := range own {
		paths = append(paths, file.Path)
	}
	return paths
}

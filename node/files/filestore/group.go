package filestore

import (
	"context"
	"os"

	"lanjobs/task/system/fsync"
)

const (
	// MaxGroup is how many files a Group keeps open before it commits them.
	MaxGroup = 256
	// MaxSyncs is how many small files are synced concurrently.
	MaxSyncs = fsync.MaxConcurrent
)

// Group commits received files together, so that many small ones wait for the disk only once. The zero value is ready for use.
type Group struct{ files []*Incoming }

// Add takes over a complete file whose key is its SHA-256. It deletes the file if its checksum is wrong. The caller must call Commit in
// the end, also after an error.
func (g *Group) Add(ctx context.Context, in *Incoming) error {
	if err := in.verify(ctx, in.key); err != nil {
		in.Discard()
		return err
	}
	g.files = append(g.files, in)
	if len(g.files) == MaxGroup {
		return g.Commit()
	}
	return nil
}

// Commit adds the files to the store. None gets its name before all are synced.
func (g *Group) Commit() error {
	files := g.files
	g.files = nil
	var open []*os.File
	for _, in := range files {
		open = append(open, in.file)
	}
	err := syncFiles(open)
	for _, in := range files {
		if err == nil {
			in.Part.Close()
			err = in.enter(in.key)
		}
		in.Discard()
	}
	return err
}

// syncFiles is fsync.Contents. Tests replace it.
var syncFiles = func(files []*os.File) error { return fsync.Contents(files...) }

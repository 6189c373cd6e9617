package transfer

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"os"
	"path"
	"path/filepath"

	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/runner/workspace"
)

// unpack fills the folder of an item from its archive, which has arrived.
func (a *Attempts) unpack(ctx context.Context, w *workspace.Workspace, f task.File, h *held) error {
	var archive io.Reader = bytes.NewReader(h.content(f.Sum))
	if h.content(f.Sum) == nil {
		stored, err := a.store.Open(f.Sum)
		if err != nil {
			return err
		}
		defer stored.Close()
		archive = bufio.NewReader(stored)
	}
	if err := a.store.MakeRoom(ctx, f.Size); err != nil {
		return err
	}
	dir := filepath.Join(w.Dir, f.Name)
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return folderitem.Unpack(ctx, archive, folderitem.Destination{
		Root:   root,
		Skips:  func(name string) bool { return w.IsDecided(path.Join(f.Name, name)) },
		Placed: func(name string) error { return w.Owner.Give(filepath.Join(dir, name)) },
	})
}

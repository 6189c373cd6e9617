package transfer

import (
	"archive/tar"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fsync"
	"lanjobs/task/text/names"
)

// This file fetches checkpoints. A checkpoint replaces its whole folder: a database would be corrupt beside the journal of an earlier
// checkpoint.

// CheckpointDir is the folder below Results.Into that gets checkpoints, as CheckpointDir/STAGE/N/NAME.
const CheckpointDir = "checkpoint"

// CheckpointFolder returns the folder for the checkpoint of a shard.
func CheckpointFolder(stage string, shard int) string {
	return path.Join(CheckpointDir, stage, strconv.Itoa(shard))
}

// FetchCheckpoint replaces a shard's CheckpointFolder in r.Into with its last checkpoint, and returns the new files. Old files that differ
// are backed up, even without Force. If the download fails, the folder stays as it was.
func (r *Results) FetchCheckpoint(ctx context.Context, stage string, shard int) ([]task.File, error) {
	folder := CheckpointFolder(stage, shard)
	if err := r.checkMount(filepath.Join(r.Into, folder)); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(r.Into, 0o777); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(r.Into)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	for name := folder; name != "."; name = path.Dir(name) {
		if info, err := root.Lstat(name); err == nil && !info.IsDir() {
			return nil, task.NewProblem(task.ErrConflict, task.ShowFile(filepath.Join(r.Into, name))+" is in the way, because it is no folder.", "Choose another folder with --into.")
		}
	}
	draft := path.Join(path.Dir(folder), ".lanjobs-"+rand.Text()+".part")
	defer removeTemp(root, draft)
	request := apitype.DownloadCheckpoint.At(r.Job, stage, shard)
	files, err := r.downloadArchive(ctx, request.Request, root, draft)
	if err != nil && r.Call.API.Retryable(err) { // a node also breaks off if its copy is damaged
		removeTemp(root, draft)
		files, err = r.downloadArchive(ctx, request.Set("check", "1").Request, root, draft)
	}
	if err == nil {
		err = r.clearFolder(ctx, root, folder, files)
	}
	if err == nil {
		_, err = r.replace(r.Into, replaced.Replacement{Root: root, Name: folder, Draft: draft})
	}
	if err != nil {
		return nil, err
	}
	return files, nil
}

// downloadArchive downloads a tar archive, extracts it into a new folder below root, and returns the extracted files.
func (r *Results) downloadArchive(ctx context.Context, request apitype.Request, root *os.Root, folder string) (files []task.File, err error) {
	resp, err := r.Call.API.Open(ctx, request)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if err := root.MkdirAll(folder, 0o777); err != nil {
		return nil, err
	}
	for archive := tar.NewReader(resp.Body); ; {
		entry, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, classifyCopyError(err)
		}
		f := task.File{Name: path.Clean(entry.Name), Mode: uint32(entry.Mode), Size: entry.Size, Modified: task.DateOf(entry.ModTime)}
		err = names.Storable(r.Call.Machine.GOOS, f.Name)
		switch {
		case err != nil:
		case !filepath.IsLocal(f.Name):
			err = fs.ErrInvalid
		case entry.Typeflag == tar.TypeDir:
			err = root.MkdirAll(path.Join(folder, f.Name), 0o777)
		default:
			f.Sum, err = extractFile(ctx, root, path.Join(folder, f.Name), f, archive)
			files = append(files, f)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", task.ShowFile(f.Name), err)
		}
	}
}

// extractFile writes content to a new file with the mode and mtime of f, and returns its checksum.
func extractFile(ctx context.Context, root *os.Root, name string, f task.File, content io.Reader) (task.Sum, error) {
	if err := root.MkdirAll(path.Dir(name), 0o777); err != nil {
		return "", err
	}
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, createMode(f))
	if err != nil {
		return "", err
	}
	sum, _, err := filestore.Measure(ctx, io.TeeReader(content, file))
	if err := errors.Join(err, fsync.Contents(file), file.Close()); err != nil {
		return "", classifyCopyError(err)
	}
	_ = root.Chtimes(name, time.Time{}, f.Date()) // some network shares do not allow it
	return sum, nil
}

// clearFolder removes the folder of an earlier checkpoint. Each old file is backed up, unless newFiles has the same name and content.
func (r *Results) clearFolder(ctx context.Context, root *os.Root, folder string, newFiles []task.File) error {
	sums := map[string]task.Sum{}
	for _, f := range newFiles {
		sums[path.Join(folder, f.Name)] = f.Sum
	}
	isInNewCheckpoint := func(old replaced.Version) bool { return sums[old.Name] == old.Sum }
	var entries []string
	err := fs.WalkDir(root.FS(), folder, func(name string, _ fs.DirEntry, err error) error {
		entries = append(entries, name)
		return err
	})
	if err != nil && !isMissing(filepath.Join(r.Into, folder)) {
		return err
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	for _, name := range slices.Backward(entries) { // a folder is empty when its turn comes
		kept, err := r.replace(r.Into, replaced.Replacement{Root: root, Name: name, IsDisposable: isInNewCheckpoint})
		if err != nil {
			return err
		}
		r.printBackup(name, kept)
	}
	return nil
}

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
	"strconv"
	"time"

	"lanjobs/cli/files/receipts"
	"lanjobs/cli/files/syncer"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
	"lanjobs/task/text/names"
)

// This file fetches checkpoints. Each replaces its folder whole: beside the journal of an earlier checkpoint, a database would be damaged.

// CheckpointDir is the folder below Results.Into that gets checkpoints, as CheckpointDir/STAGE/N/NAME.
const CheckpointDir = "checkpoint"

// CheckpointFolder returns the folder for the checkpoint of a shard.
func CheckpointFolder(stage string, shard int) string {
	return path.Join(CheckpointDir, stage, strconv.Itoa(shard))
}

// FetchCheckpoint copies the last checkpoint of a shard into its folder, and returns its files. It needs r.History. If the download fails,
// the folder stays as it was.
func (r *Results) FetchCheckpoint(ctx context.Context, stage string, shard int) ([]task.File, error) {
	if err := os.MkdirAll(r.Into, 0o777); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(r.Into)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	folder := CheckpointFolder(stage, shard)
	for name := folder; name != "."; name = path.Dir(name) {
		if info, err := root.Lstat(name); err == nil && !info.IsDir() {
			return nil, task.NewProblem(task.ErrConflict, task.ShowFile(filepath.Join(r.Into, name))+" is in the way, because it is no folder.", "Choose another folder with --into.")
		}
	}
	work := path.Join(path.Dir(folder), ".lanjobs-"+rand.Text()+".part")
	defer func() { _ = fileop.RemoveAllIn(root, work) }()
	draft, request := path.Join(work, "new"), apitype.DownloadCheckpoint.At(r.Job, stage, shard)
	files, err := r.unpack(ctx, request.Request, root, draft)
	if err != nil && r.Call.API.Retryable(err) { // a node also breaks off if its copy is damaged
		files, err = r.unpack(ctx, request.Set("check", "1").Request, root, draft)
	}
	if err == nil {
		err = r.keepOthers(ctx, root, folder)
	}
	if err == nil {
		err = swap(root, draft, folder, path.Join(work, "old"))
	}
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		r.History.book.Add(filepath.Join(r.Into, folder, f.Name), receipts.Receipt{Size: f.Size, Sum: f.Sum, Work: r.checkpointWork()})
	}
	r.History.save()
	return files, nil
}

// checkpointWork marks the receipts of this job's checkpoints. The checkpoint of another job may be the only copy of its model.
func (r *Results) checkpointWork() string { return "checkpoint of " + string(r.Job) }

// unpack downloads an archive into a new folder.
func (r *Results) unpack(ctx context.Context, request apitype.Request, root *os.Root, folder string) (files []task.File, err error) {
	resp, err := r.Call.API.Open(ctx, request)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if err := errors.Join(fileop.RemoveAllIn(root, folder), root.MkdirAll(folder, 0o777)); err != nil {
		return nil, err
	}
	for archive := tar.NewReader(resp.Body); ; {
		entry, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, brokenUnlessOnDisk(err)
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
			f.Sum, err = unpackFile(ctx, root, path.Join(folder, f.Name), f, archive)
			files = append(files, f)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", task.ShowFile(f.Name), err)
		}
	}
}

func unpackFile(ctx context.Context, root *os.Root, name string, f task.File, content io.Reader) (task.Sum, error) {
	if err := root.MkdirAll(path.Dir(name), 0o777); err != nil {
		return "", err
	}
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, modeOf(f))
	if err != nil {
		return "", err
	}
	sum, _, err := filestore.Measure(ctx, io.TeeReader(content, file))
	if err := errors.Join(err, fsync.Contents(file), file.Close()); err != nil {
		return "", brokenUnlessOnDisk(err)
	}
	_ = root.Chtimes(name, time.Time{}, f.Date()) // some network shares do not allow it
	return sum, nil
}

// keepOthers moves the files of a folder to .lanjobs-replaced, except the unchanged ones of this job's earlier checkpoint.
func (r *Results) keepOthers(ctx context.Context, root *os.Root, folder string) error {
	return fs.WalkDir(root.FS(), folder, func(name string, e fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || e.IsDir() {
			return err
		}
		file := filepath.Join(r.Into, name)
		receipt, _ := r.History.book.Find(file)
		isOwn := e.Type().IsRegular() && receipt.Work == r.checkpointWork() && receipt.Sum == syncer.SumOf(ctx, file)
		if isOwn || ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return r.keep(file, &arrival{Name: name, into: r.Into})
	})
}

// swap gives a draft the name of a folder, and moves that folder aside.
func swap(root *os.Root, draft, folder, aside string) error {
	err := fileop.RenameIn(root, folder, aside)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	err = fileop.RenameIn(root, draft, folder)
	if err != nil {
		_ = fileop.RenameIn(root, aside, folder) // there may have been none
	}
	return err
}

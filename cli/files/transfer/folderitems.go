package transfer

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/files/receipts"
	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/text/wording"
)

// This file sends the items that are folders. Each is uploaded as one archive.

// readFolder lists the folder of an item, which lies at dir. It leaves out the results of the first stage that has the item.
func readFolder(spec *task.Spec, f task.File, dir string) (*folderitem.Tree, error) {
	isItem := func(item task.File) bool { return item.Name == f.Name && item.Sum == f.Sum }
	stage := slices.IndexFunc(spec.Stages, func(st task.StageSpec) bool { return slices.ContainsFunc(st.ItemFiles, isItem) })
	return readFolderOf(&spec.Stages[stage], f.Name, dir)
}

func readFolderOf(st *task.StageSpec, item, dir string) (*folderitem.Tree, error) {
	results, err := folderitem.ResultsIn(st, item)
	if err != nil {
		return nil, err
	}
	return folderitem.ReadPath(dir, results)
}

// measureFolders gives each folder item the size and checksum of its archive, and the date of its stamp. It says what the archives lack,
// and returns their number.
func measureFolders(ctx context.Context, c *command.Call, spec *task.Spec) (count int, err error) {
	var gaps folderGaps
	for _, st := range spec.Stages {
		for i := range st.ItemFiles {
			f := &st.ItemFiles[i]
			if !folderitem.IsArchive(*f) {
				continue
			}
			if f.Size >= largeFile {
				c.Report.Progress("lanjobs: reading %s …", describe([]task.File{*f}))
			}
			tree, err := readFolderOf(&st, f.Name, PathOf(spec, f.Name))
			if err == nil {
				f.Sum, err = tree.Pack(ctx, io.Discard)
			}
			if err != nil {
				return 0, cmp.Or(context.Cause(ctx), folderError(*f, err))
			}
			f.Size = tree.ArchiveSize()
			_, f.Modified = tree.Stamp()
			gaps.add(f.Name, tree)
			count++
		}
	}
	gaps.say(c)
	return count, nil
}

func folderError(f task.File, err error) error {
	if errors.Is(err, folderitem.ErrChanged) {
		return changedWhileRead(f)
	}
	return task.NewProblem(task.ErrInvalid, "the folder "+task.ShowFile(f.Name)+" "+err.Error()+". Nothing was submitted.", "")
}

// folderGaps collects what the tasks of folder items do not get.
type folderGaps struct{ special, oldResults, gitFiles []string }

func (g *folderGaps) add(item string, tree *folderitem.Tree) {
	show := func(name string) string { return task.ShowFile(path.Join(item, name)) }
	g.special = append(g.special, task.Map(tree.Special, show)...)
	g.oldResults = append(g.oldResults, task.Map(tree.OldResults, show)...)
	if tree.HasGitFile() {
		g.gitFiles = append(g.gitFiles, show(".git"))
	}
}

func (g *folderGaps) say(c *command.Call) {
	const shown = 5
	if len(g.special) > 0 {
		c.Report.Note("lanjobs: note: left out: %s (sockets, pipes and devices cannot be sent)", wording.FirstFew(g.special, shown, ", "))
	}
	if len(g.oldResults) > 0 {
		c.Report.Note("lanjobs: note: left out: %s (a result is no part of its item; to send one, name it among the files too)", wording.FirstFew(g.oldResults, shown, ", "))
	}
	if len(g.gitFiles) > 0 {
		c.Report.Warn("lanjobs: warning: the git history is not sent for %s: in a worktree or submodule, .git only points to another folder.", wording.FirstFew(g.gitFiles, shown, ", "))
	}
}

// IsFolderAsSent reports whether a folder among the files of a job still has the stamp in f.Modified.
func IsFolderAsSent(spec *task.Spec, f task.File) bool {
	return changeOfFolder(spec, f, PathOf(spec, f.Name)) == receipts.Unchanged
}

// changeOfFolder compares the folder at dir with the one that a job has sent. As with a file, one that is gone counts as unchanged.
func changeOfFolder(spec *task.Spec, f task.File, dir string) receipts.Change {
	if !folderitem.IsArchive(f) {
		return receipts.Unchanged
	}
	tree, err := readFolder(spec, f, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return receipts.Unchanged
	}
	if err != nil {
		return receipts.Changed
	}
	if _, modified := tree.Stamp(); modified != f.Modified {
		return receipts.Changed
	}
	return receipts.Unchanged
}

// putFolder packs a folder again, and uploads the archive from an offset on.
func putFolder(ctx context.Context, c *command.Call, spec *task.Spec, f task.File, from int64) error {
	tree, err := readFolder(spec, f, PathOf(spec, f.Name))
	if err != nil {
		return folderError(f, err)
	}
	archive, w := io.Pipe()
	packed := make(chan error, 1)
	go func() {
		err := packAs(ctx, tree, f.Sum, w)
		w.CloseWithError(err)
		packed <- err
	}()
	_, err = io.CopyN(io.Discard, archive, from)
	if err == nil {
		err = putRest(ctx, c, f, from, archive)
	}
	archive.Close()
	switch failure := <-packed; {
	case err == nil || ctx.Err() != nil: // the node accepts only the content that has the checksum
		return err
	case failure != nil && !errors.Is(failure, io.ErrClosedPipe):
		return folderError(f, failure)
	case errors.Is(err, task.ErrInvalid):
		return changedWhileRead(f)
	}
	return err
}

// packAs writes the archive of a tree, and fails unless it has a checksum.
func packAs(ctx context.Context, tree *folderitem.Tree, sum task.Sum, w io.Writer) error {
	buffered := bufio.NewWriterSize(w, 256<<10)
	now, err := tree.Pack(ctx, buffered)
	if err == nil && now != sum {
		err = folderitem.ErrChanged
	}
	if err != nil {
		return err
	}
	return buffered.Flush()
}

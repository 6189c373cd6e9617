package transfer

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/files/receipts"
	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
	"lanjobs/task/text/wording"
)

// This file uploads the items that are folders, each as one archive.

// scanFolderItem is scanFolderForStage for the first stage that has the item f.
func scanFolderItem(spec *task.Spec, f task.File, dir string) (*folderitem.Tree, error) {
	isItem := func(item task.File) bool { return item.Name == f.Name && item.Sum == f.Sum }
	stage := slices.IndexFunc(spec.Stages, func(st task.StageSpec) bool { return slices.ContainsFunc(st.ItemFiles, isItem) })
	return scanFolderForStage(&spec.Stages[stage], f.Name, dir)
}

// scanFolderForStage lists the tree of a folder item, which is at dir. It leaves out the files that match the stage's results.
func scanFolderForStage(st *task.StageSpec, item, dir string) (*folderitem.Tree, error) {
	results, err := folderitem.ResultsIn(st, item)
	if err != nil {
		return nil, err
	}
	return folderitem.ReadPath(dir, results)
}

// measureFolders sets the archive size, checksum and mtime of each folder item in spec, and returns the number of such items. It prints
// what the archives leave out.
func measureFolders(ctx context.Context, c *command.Call, spec *task.Spec) (count int, err error) {
	var omissions folderOmissions
	for _, st := range spec.Stages {
		for i := range st.ItemFiles {
			f := &st.ItemFiles[i]
			if !folderitem.IsArchive(*f) {
				continue
			}
			if f.Size >= largeFileBytes {
				c.Report.Progress("lanjobs: reading %s …", describeFiles([]task.File{*f}))
			}
			tree, err := scanFolderForStage(&st, f.Name, PathOf(spec, f.Name))
			if err == nil {
				f.Sum, err = tree.Pack(ctx, io.Discard)
			}
			if err != nil {
				return 0, cmp.Or(context.Cause(ctx), folderError(*f, err))
			}
			f.Size = tree.ArchiveSize()
			_, f.Modified = tree.Stamp()
			omissions.add(f.Name, tree)
			count++
		}
	}
	omissions.print(c)
	return count, nil
}

// folderError turns an error from reading a folder item into the error that the user sees.
func folderError(f task.File, err error) error {
	if errors.Is(err, folderitem.ErrChanged) {
		return changedWhileRead(f)
	}
	return task.NewProblem(task.ErrInvalid, "the folder "+task.ShowFile(f.Name)+" "+err.Error()+". Nothing was submitted.", "")
}

// folderOmissions collects the paths that the archives of folder items leave out, by reason.
type folderOmissions struct{ special, oldResults, replaced, gitFiles []string }

func (g *folderOmissions) add(item string, tree *folderitem.Tree) {
	show := func(name string) string { return task.ShowFile(path.Join(item, name)) }
	g.special = append(g.special, task.Map(tree.Special, show)...)
	g.oldResults = append(g.oldResults, task.Map(tree.OldResults, show)...)
	g.replaced = append(g.replaced, task.Map(tree.Replaced, show)...)
	if tree.HasGitFile() {
		g.gitFiles = append(g.gitFiles, show(".git"))
	}
}

func (g *folderOmissions) print(c *command.Call) {
	const shown = 5
	if len(g.special) > 0 {
		c.Report.Note("lanjobs: note: left out: %s (sockets, pipes and devices cannot be sent)", wording.FirstFew(g.special, shown, ", "))
	}
	if len(g.oldResults) > 0 {
		c.Report.Note("lanjobs: note: left out: %s (a result is no part of its item; to send one, name it among the files too)", wording.FirstFew(g.oldResults, shown, ", "))
	}
	if len(g.replaced) > 0 {
		c.Report.Warn("lanjobs: warning: left out: %s (it has the originals that results have replaced)", wording.FirstFew(g.replaced, shown, ", "))
	}
	if len(g.gitFiles) > 0 {
		c.Report.Warn("lanjobs: warning: the git history is not sent for %s: in a worktree or submodule, .git only points to another folder.", wording.FirstFew(g.gitFiles, shown, ", "))
	}
}

// IsFolderAsSent reports whether a folder item is unchanged since the job was sent, judged by the stamp in f.Modified. It lists the whole
// folder. A deleted folder counts as unchanged, and an unreadable one as changed.
func IsFolderAsSent(spec *task.Spec, f task.File) bool {
	return folderChange(spec, f, PathOf(spec, f.Name)) == receipts.Unchanged
}

// folderChange compares the folder at dir with the item f that the job has sent. As with a file, a deleted folder counts as unchanged.
func folderChange(spec *task.Spec, f task.File, dir string) receipts.Change {
	if !folderitem.IsArchive(f) {
		return receipts.Unchanged
	}
	tree, err := scanFolderItem(spec, f, dir)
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

// uploadFolder packs a folder item again, and streams the archive to the node, starting at the offset from.
func uploadFolder(ctx context.Context, c *command.Call, spec *task.Spec, f task.File, from int64) error {
	tree, err := scanFolderItem(spec, f, PathOf(spec, f.Name))
	if err != nil {
		return folderError(f, err)
	}
	archive, w := io.Pipe()
	packed := make(chan error, 1)
	go func() {
		err := packAndVerify(ctx, tree, f.Sum, w)
		w.CloseWithError(err)
		packed <- err
	}()
	_, err = io.CopyN(io.Discard, archive, from)
	if err == nil {
		err = uploadFrom(ctx, c, f, from, archive)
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

// packAndVerify writes the archive of a tree to w. It returns folderitem.ErrChanged if the archive's checksum is not sum.
func packAndVerify(ctx context.Context, tree *folderitem.Tree, sum task.Sum, w io.Writer) error {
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

// ReportResultFolders prints the note of folderitem.Listing.WithoutResults, which has reduced the items listed to kept. It is a warning if
// lanjobs has delivered nothing into one of the dropped folders, which is then the user's own.
func (h *History) ReportResultFolders(c *command.Call, note string, listed, kept []string, pathOf func(item string) string) {
	isKept := map[string]bool{}
	for _, item := range kept {
		isKept[item] = true
	}
	if slices.ContainsFunc(listed, func(item string) bool { return !isKept[item] && !h.hasDeliveredInto(pathOf(item)) }) {
		c.Report.Warn("lanjobs: warning: %s", note)
		return
	}
	c.Report.Note("lanjobs: note: %s", note)
}

// hasDeliveredInto reports whether a file in or below dir has a receipt.
func (h *History) hasDeliveredInto(dir string) (found bool) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, _ error) error { // what cannot be read has no receipt
		if found = h.HasDelivered(filepath.Join(dir, name)); found {
			return fs.SkipAll
		}
		return nil
	})
	return found
}

package transfer

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// A result folder that one task fills is one thing, such as a git repository, which a stale file would damage. So once all of it has arrived,
// it loses the files that lanjobs has delivered there earlier and that it no longer has. They are kept like replaced files.

// ResultSet has the names of some results, each of which is a file or a folder.
type ResultSet map[string]bool

// SoleResults returns the results that only one task of a job makes. A name with a wildcard or a final slash is none: the user collects files there.
func SoleResults(spec *task.Spec) ResultSet {
	makers := map[string]int{}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		if spec.FeedsLaterStage(i) {
			continue
		}
		for _, pattern := range st.Results {
			if HasOwnWildcard(pattern) || strings.HasSuffix(pattern, "/") {
				continue
			}
			for _, name := range namesPerTask(st, pattern) {
				makers[path.Clean(name)]++
			}
		}
	}
	sole := ResultSet{}
	for name, count := range makers {
		if count == 1 && name != "." {
			sole[name] = true
		}
	}
	return sole
}

// namesPerTask fills in a pattern for each task or item of a stage. It returns nothing if the name does not tell them apart, even if this job
// has only one item: another job may have filled that folder for other items.
func namesPerTask(st *task.StageSpec, pattern string) (names []string) {
	if name, isFixed := task.Literal(pattern); isFixed && isOneTask(st) {
		return []string{name}
	}
	namesTask := func(variable string) bool {
		isOfItem := task.IsItemVar(variable) && variable != itemDirVar && len(st.Items) > 0
		return isOfItem || variable == shardVar && st.Size == 0
	}
	if !slices.ContainsFunc(task.VarsIn(pattern), namesTask) {
		return nil
	}
	for n := range st.Positions() {
		var values []task.KV
		if n < len(st.Items) {
			values = st.ItemVars(st.Items[n], "/")
		}
		if st.Size == 0 {
			values = append(values, task.KV{Name: shardVar, Value: strconv.Itoa(n)})
		}
		name, _ := task.ExpandVars(pattern, task.MaxFileName, task.Lookup(values))
		names = append(names, name)
	}
	return names
}

const itemDirVar = "LANJOBS_ITEM_DIR"

func isOneTask(st *task.StageSpec) bool { return len(st.Items) == 0 && st.Shards == 1 }

// FolderOf returns the innermost folder of the set that has a file, or "". A folder entry may be that folder itself.
func (s ResultSet) FolderOf(f task.File) string {
	if f.IsFolder() && s[f.Name] {
		return f.Name
	}
	for dir := path.Dir(f.Name); dir != path.Dir(dir); dir = path.Dir(dir) {
		if s[dir] {
			return dir
		}
	}
	return ""
}

// removeObsolete removes the obsolete files from each sole folder that has arrived whole. Like any change of an existing file, that needs Force
// or a Step, unless this command has copied the file. It is an error if a folder stays a mix of two attempts of its task. list has all results
// of the selected tasks.
func (r *Results) removeObsolete(ctx context.Context, list []apitype.ResultView) (err error) {
	if r.Sources == nil {
		return nil
	}
	sole := SoleResults(r.Sources.spec)
	isListed := map[string]bool{} // folded, because a disk may keep the case of an earlier name
	for _, v := range list {
		isListed[syncer.Fold(v.Name)] = true
	}
	var removed, left []string
	for _, folder := range r.wholeFolders(sole, list) {
		for _, name := range r.filesIn(folder, sole) {
			_, wasCopied := r.copied.Load(name)
			isAllowed := r.Force || r.Step != nil || wasCopied
			if isListed[syncer.Fold(name)] {
				continue
			}
			if !isAllowed && r.isOfOtherAttempt(name) && r.mayRemove(ctx, name) {
				left = append(left, name)
			}
			if !isAllowed || !r.mayRemove(ctx, name) {
				continue
			}
			if failure := r.remove(name); failure != nil {
				err = fmt.Errorf("%s is no longer a result, and cannot be removed: %w", task.ShowFile(name), failure)
				continue
			}
			removed = append(removed, name)
		}
	}
	if len(removed) > 0 && r.Step == nil { // the program of a step has deleted them itself
		r.Call.Report.Note("%s", syncer.ObsoleteNote(removed, replaced.Folder{Dir: r.Into}, r.Expiry.keepsNone()))
	}
	if len(left) > 0 && err == nil {
		r.leftOlder.Store(true)
		names := wording.FirstFew(task.Map(left, task.ShowFile), shownKept, ", ")
		return task.NewProblem(task.ErrConflict, "a result folder also has files of another run of its task: "+names+".", r.replacing(left).String())
	}
	return err
}

// isOfOtherAttempt reports whether a file was delivered from this job, or from a job with the same work since this one was submitted. A repeated
// run --sync starts such a job.
func (r *Results) isOfOtherAttempt(name string) bool {
	file := filepath.Join(r.Into, name)
	receipt := r.History.ReceiptAt(file)
	return receipt.Job == r.Job || receipt.Work != "" && r.Sources.isWrittenSinceSubmit(file) && receipt.Work == r.Sources.work()
}

// wholeFolders returns the sorted folders of a set that one task has made without a doubt, and of which all files have been copied.
func (r *Results) wholeFolders(sole ResultSet, list []apitype.ResultView) []string {
	makers, isUnfit := map[string]shardOf{}, map[string]bool{} // by folder
	for _, v := range list {
		folder := sole.FolderOf(v.File)
		if folder == "" || !v.IsResult() {
			continue
		}
		maker := shardOf{v.Stage, v.Shard}
		first, isKnown := makers[folder]
		sum, _ := r.copied.Load(v.Name)
		if sum != v.Sum || v.Stopped != "" || isKnown && first != maker {
			isUnfit[folder] = true
		}
		makers[folder] = maker
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(makers)), func(folder string) bool { return isUnfit[folder] })
}

// filesIn returns the regular files in and below a result folder. It skips the results of other tasks.
func (r *Results) filesIn(folder string, sole ResultSet) (files []string) {
	_ = fs.WalkDir(os.DirFS(r.Into), folder, func(name string, e fs.DirEntry, err error) error {
		isOfOtherTask := sole[name] && name != folder
		switch {
		case err != nil: // what cannot be read stays
		case isOfOtherTask && e.IsDir():
			return fs.SkipDir
		case !isOfOtherTask && e.Type().IsRegular():
			files = append(files, name)
		}
		return nil
	})
	return files
}

// mayRemove reports whether a file is an unchanged result of an earlier job. A step must have been sent that file: a parallel step may have
// delivered it since.
func (r *Results) mayRemove(ctx context.Context, name string) bool {
	file := filepath.Join(r.Into, name)
	made := r.History.Find(ctx, r.Into, name, "")
	if made == nil {
		return false
	}
	if r.Step != nil {
		return r.Sources.hasSent(name, made.Sum)
	}
	isEditedOriginal := r.History.ReceiptAt(file).Pass != ""
	return !isEditedOriginal && !r.Sources.isNamed(file)
}

// remove keeps no copy of a target that its step was sent. mayRemove has found its receipt.
func (r *Results) remove(name string) error {
	change := replaced.Replacement{Name: name}
	change.IsDisposable = func(old replaced.Version) bool { return r.Step != nil && r.Sources.hasSent(name, old.Sum) }
	dir := r.Into
	if r.Own {
		dir, change.Name = filepath.Split(filepath.Join(r.Into, name))
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	change.Root = root
	_, err = r.replace(r.Into, change)
	return err
}

package transfer

import (
	"cmp"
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
	"sync"

	"lanjobs/cli/files/receipts"
	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/wording"
)

// A result folder that a single task fills is a unit, such as a git repository, which a stale file would corrupt. So once the whole folder
// has arrived, the files that lanjobs delivered there earlier and that are no longer results move to .lanjobs-replaced. But if the new result
// has none of the folder's earlier names, the user collects files there, such as dated backups, and they stay.

// ResultSet is a set of result names, each of a file or a folder.
type ResultSet map[string]bool

// ExclusiveResults returns the results that exactly one task of the job produces. It leaves out names with a wildcard or a final slash, because
// the user collects files from several runs there.
func ExclusiveResults(spec *task.Spec) ResultSet {
	producers := map[string]int{}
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
				producers[path.Clean(name)]++
			}
		}
	}
	exclusive := ResultSet{}
	for name, count := range producers {
		if count == 1 && name != "." {
			exclusive[name] = true
		}
	}
	return exclusive
}

// namesPerTask expands a result pattern for each task or item of a stage. It returns nil if the tasks would share a name, even if this job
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

// FolderOf returns the innermost folder in the set that contains f, or "". If f is a folder, that may be f itself.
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

// predecessor says what a result has found at its destination. A larger value says more about its folder.
type predecessor int

const (
	noPredecessor predecessor = iota
	unknownFile               // it has no receipt, and the job has not sent it
	earlierResult
)

// notePredecessor records what a result has found at its destination, and that file's receipt, for removeObsolete. isEqual means that the file has
// the result's content. Call it before the result gets its receipt.
func (r *Results) notePredecessor(in *incoming, isEqual bool) {
	receipt := r.History.ReceiptAt(in.path)
	r.oldReceipts.LoadOrStore(in.Name, receipt)
	isFetchedAgain := isEqual && receipt.Job == r.Job
	switch {
	case receipt.Sum != "" && !isFetchedAgain:
		r.predecessors.LoadOrStore(in.Name, earlierResult)
	case receipt.Sum == "" && in.role == roleNone:
		r.predecessors.LoadOrStore(in.Name, unknownFile)
	}
}

// foldedNames returns the set of the names in a list. They are folded, because a disk may keep the case of an earlier name.
func foldedNames(list []apitype.ResultView) map[string]bool {
	isListed := map[string]bool{}
	for _, v := range list {
		isListed[syncer.Fold(v.Name)] = true
	}
	return isListed
}

// removeObsolete moves the files that are no longer results to .lanjobs-replaced, out of each completely delivered folder of ExclusiveResults, and
// warns of them. That needs Force or a BuildStep, unless this command has delivered the file. It returns an error if a folder may remain a mix of two
// runs. list has all results of the selected tasks.
func (r *Results) removeObsolete(ctx context.Context, list []apitype.ResultView) (err error) {
	if r.Sources == nil {
		return nil
	}
	exclusive, isListed := ExclusiveResults(r.Sources.spec), foldedNames(list)
	folders := r.completeFolders(exclusive, list)
	var moved, ofOtherAttempt, unknown []string
	for _, folder := range slices.Sorted(maps.Keys(folders)) {
		isInFolder := func(v apitype.ResultView) bool { return v.IsResult() && exclusive.FolderOf(v.File) == folder }
		isUnit := sync.OnceValue(func() bool { // and no collection, such as one of dated backups
			return folders[folder] == earlierResult || wasRetried(ctx, r.Call, r.Job, list[slices.IndexFunc(list, isInFolder)])
		})
		namedBefore := len(ofOtherAttempt) + len(unknown)
		for _, name := range r.filesIn(folder, exclusive) {
			if isListed[syncer.Fold(name)] {
				continue
			}
			_, wasCopied := r.copied.Load(name)
			mayLeave := false
			switch {
			case r.Step != nil, wasCopied, r.Force && (folders[folder] == earlierResult || r.isOfOtherAttempt(name, isUnit)):
				mayLeave = r.mayRemove(ctx, name)
			case r.isOfOtherAttempt(name, isUnit) && r.mayRemove(ctx, name):
				ofOtherAttempt = append(ofOtherAttempt, name)
			case folders[folder] == unknownFile && r.Sources.roleOf(filepath.Join(r.Into, name)) == roleNone:
				unknown = append(unknown, name)
			}
			if !mayLeave {
				continue
			}
			if failure := r.moveAside(name, filepath.Join(r.Into, folder)); failure != nil {
				err = fmt.Errorf("%s is no longer a result, and cannot be removed: %w", task.ShowFile(name), failure)
				continue
			}
			moved = append(moved, name)
		}
		if len(ofOtherAttempt)+len(unknown) > namedBefore {
			r.restoreReceipts(list, isInFolder, folders[folder])
		}
	}
	r.warnOfMoved(moved)
	return cmp.Or(err, r.mixedFolderError(ofOtherAttempt, unknown))
}

// restoreReceipts gives the results in a mixed folder their earlier receipts back, and saves them. With the new receipts, the next command would not
// notice that the folder is mixed. found is the folder's predecessor.
func (r *Results) restoreReceipts(list []apitype.ResultView, isInFolder func(apitype.ResultView) bool, found predecessor) {
	if r.History == nil {
		return
	}
	for _, v := range list {
		stored, _ := r.oldReceipts.Load(v.Name)
		old, _ := stored.(receipts.Receipt)
		if isInFolder(v) && (found == unknownFile || old.Sum == v.Sum) {
			r.History.book.Add(filepath.Join(r.Into, v.Name), old)
		}
	}
	r.History.save()
}

// mixedFolderError returns the error for the surplus files that have stayed in result folders, or nil if there are none. Files of another attempt
// also make HasLeftOlderResult true.
func (r *Results) mixedFolderError(ofOtherAttempt, unknown []string) error {
	const shown = 5
	show := func(names []string) string { return wording.FirstFew(task.Map(names, task.ShowFile), shown, ", ") }
	switch {
	case len(ofOtherAttempt) > 0:
		r.leftOlder.Store(true)
		return task.NewProblem(task.ErrConflict, "a result folder also has files of another run of its task: "+show(ofOtherAttempt)+".",
			r.forceHint(ofOtherAttempt).String())
	case len(unknown) > 0:
		return task.NewProblem(task.ErrConflict, "the results have arrived, but their folder also has "+wording.Count(len(unknown), "file")+
			" that this job has not made: "+show(unknown)+". lanjobs has no record of that folder, so it cannot tell which are out of date.",
			"Delete those files, or move them away. To collect files in a folder, end its name in the results with /")
	}
	return nil
}

func (r *Results) warnOfMoved(names []string) {
	if len(names) > 0 && r.Step == nil { // the program of a step has deleted them itself
		r.Call.Report.Warn("%s", syncer.ObsoleteWarning(names, replaced.Folder{Dir: r.Into}))
	}
}

// clearWay makes room for the results that were a folder last time and are a file now, or the other way round: it moves the old files to
// .lanjobs-replaced. It needs Force, a BuildStep or a Gate. An obstacle that it may not remove whole stays whole, and the delivery of that result
// reports it.
func (r *Results) clearWay(ctx context.Context, results []apitype.ResultView, tried map[string]bool) {
	mayReplace := r.Force || r.Step != nil || r.Gate != nil
	if !mayReplace || r.Sources == nil || r.Aside != "" {
		return
	}
	isListed := sync.OnceValue(func() map[string]bool { return foldedNames(results) })
	var moved []string
	for _, v := range results {
		name := r.NameOf(v)
		if tried[name] || r.isCopied(v) || v.Stopped != "" || v.IsFolder() {
			continue
		}
		obstacle := r.obstacleTo(name)
		if obstacle == "" {
			continue
		}
		files, mayAllGo := r.filesInTheWay(ctx, obstacle, isListed())
		isOurs := r.Force || r.Step != nil || r.isInDeliveredFolder(obstacle)
		if !mayAllGo || !isOurs {
			continue
		}
		for _, file := range files {
			if r.moveAside(file, "") == nil {
				moved = append(moved, file)
				r.predecessors.Store(name, earlierResult)
			}
		}
		replaced.RemoveEmptyFolders(filepath.Join(r.Into, obstacle))
	}
	r.warnOfMoved(moved)
}

// filesInTheWay returns the files in an obstacle, and whether all of them may be removed. --sync has already moved those that it may.
func (r *Results) filesInTheWay(ctx context.Context, obstacle string, isListed map[string]bool) (files []string, mayAllGo bool) {
	err := fs.WalkDir(os.DirFS(r.Into), obstacle, func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		isObsolete := r.Gate == nil && e.Type().IsRegular() && !isListed[syncer.Fold(name)] && r.mayRemove(ctx, name)
		if !isObsolete {
			return fs.ErrExist
		}
		files = append(files, name)
		return nil
	})
	return files, err == nil
}

// isInDeliveredFolder reports whether a name is, or lies in, a result folder that lanjobs has delivered.
func (r *Results) isInDeliveredFolder(name string) bool {
	for ; name != "."; name = path.Dir(name) {
		if r.History.ReceiptAt(filepath.Join(r.Into, name)).Folder.Files > 0 {
			return true
		}
	}
	return false
}

// obstacleTo returns the folder that has the name of a result, or the file that has the name of one of its folders, or "".
func (r *Results) obstacleTo(result string) string {
	for name := result; name != "." && filepath.IsLocal(name); name = path.Dir(name) {
		info, err := r.lstat(name)
		switch {
		case err != nil:
		case name == result && info.IsDir(), name != result && info.Mode().IsRegular():
			return name
		default:
			return ""
		}
	}
	return ""
}

// lstat describes a file in r.Into. Only the user's own job may follow a symbolic link out of that folder.
func (r *Results) lstat(name string) (fs.FileInfo, error) {
	if r.Own {
		return os.Lstat(filepath.Join(r.Into, name))
	}
	root, err := os.OpenRoot(r.Into)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.Lstat(name)
}

// isOfOtherAttempt reports whether a file that is no longer a result was delivered from this job, and so from another attempt of its task. If its
// folder is a unit, a job with the same work counts too, if it has delivered the file since this one was submitted. A repeated run --sync starts such
// a job.
func (r *Results) isOfOtherAttempt(name string, isUnit func() bool) bool {
	file := filepath.Join(r.Into, name)
	receipt := r.History.ReceiptAt(file)
	if receipt.Job == r.Job {
		return true
	}
	return receipt.Work != "" && r.Sources.isWrittenSinceSubmit(file) && receipt.Work == r.Sources.work() && isUnit()
}

// completeFolders returns the folders of the set whose files have all been delivered, and come from one task that was not told to stop.
// Each has the largest predecessor of its files.
func (r *Results) completeFolders(exclusive ResultSet, list []apitype.ResultView) map[string]predecessor {
	folders, producers, isUnfit := map[string]predecessor{}, map[string]shardKey{}, map[string]bool{}
	for _, v := range list {
		folder := exclusive.FolderOf(v.File)
		if folder == "" || !v.IsResult() {
			continue
		}
		producer := shardKey{v.Stage, v.Shard}
		first, isKnown := producers[folder]
		sum, _ := r.copied.Load(v.Name)
		if sum != v.Sum || v.Stopped != "" || isKnown && first != producer {
			isUnfit[folder] = true
		}
		producers[folder] = producer
		found, _ := r.predecessors.LoadOrStore(v.Name, noPredecessor)
		folders[folder] = max(folders[folder], found.(predecessor))
	}
	maps.DeleteFunc(folders, func(folder string, _ predecessor) bool { return isUnfit[folder] })
	return folders
}

// filesIn returns the regular files in and below a result folder, except the results of other tasks, and lanjobs' own files.
func (r *Results) filesIn(folder string, exclusive ResultSet) (files []string) {
	_ = fs.WalkDir(os.DirFS(r.Into), folder, func(name string, e fs.DirEntry, err error) error {
		isSkipped := exclusive[name] && name != folder || glob.IsOwn(path.Base(name))
		switch {
		case err != nil: // what cannot be read stays
		case isSkipped && e.IsDir():
			return fs.SkipDir
		case !isSkipped && e.Type().IsRegular():
			files = append(files, name)
		}
		return nil
	})
	return files
}

// mayRemove reports whether a file is an unchanged result that lanjobs has delivered, and neither a source nor an original edited in place.
// A BuildStep instead removes each file that it was sent, unless that has changed: a parallel step may have delivered the file since.
func (r *Results) mayRemove(ctx context.Context, name string) bool {
	file := filepath.Join(r.Into, name)
	if r.Step != nil {
		isSent := r.Sources.roleOf(file) != roleNone && r.Sources.hasSent(name, syncer.SumOf(ctx, file))
		return isSent && !r.Step.isBehindLink(r.Into, name)
	}
	isEditedOriginal := r.History.ReceiptAt(file).Pass != ""
	return !isEditedOriginal && !r.Sources.isNamed(file) && r.History.Find(ctx, r.Into, name, "") != nil
}

// moveAside calls replaced.Folder.MoveAside for a file that mayRemove has accepted. A file that a BuildStep has deleted gets no backup if
// lanjobs had delivered it.
func (r *Results) moveAside(name, top string) error {
	if _, err := r.lstat(name); err != nil {
		return err
	}
	file := filepath.Join(r.Into, name)
	isDisposable := func(old replaced.Version) bool {
		return r.Step != nil && r.Sources.hasSent(name, old.Sum) && r.History.HasReceipt(file, old.Sum)
	}
	return replaced.Folder{Dir: r.Into, Clock: r.Call.Clock}.MoveAside(file, top, isDisposable)
}

package typed

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
)

// ListOf returns the items of a stored stage as a jobfile.Options.List, so that a reload keeps them. It is nil if the stage has none.
func ListOf(st *task.StageSpec) *itemlist.List {
	l := list{List: *itemlist.Of(st)}
	return l.forLoader()
}

// ReloadPurpose is the purpose of a call to ReloadJob.
type ReloadPurpose int

// The values of ReloadPurpose.
const (
	ToCompare      ReloadPurpose = iota // the caller only wants to know what has changed
	ToUpdate                            // the caller updates the job
	ToChangeLimits                      // the caller updates a limit, which takes effect only if nothing else changes
)

// ReloadJob reloads the stored job file of a typed command against the files as they are now. The job keeps its list, which may have come
// from a pipe, or from a pattern that now matches the job's own results. Unless why is ToCompare, it may probe the machines and add a key
// to load.Set.
func ReloadJob(ctx context.Context, c *command.Call, old *task.Spec, load jobfile.Options, why ReloadPurpose) (jobfile.Job, error) {
	updates := why != ToCompare
	st, env := &old.Stages[len(old.Stages)-1], &environment{}
	if err := env.findMachines(ctx, c, st.Require); err != nil {
		return jobfile.Job{}, err
	}
	if updates && listed.Compares(st) && filepath.IsAbs(workdirPath(st)) {
		env.probeFolder(ctx, c, workdirPath(st), st.WorkdirIsCallers)
		env.noteUnanswered(c)
	}
	load.List = listWithHeadings(ctx, c, old, st)
	file := origin.Of(old).File()
	if listed.Has(st.Env) && !strings.Contains(file, "same_files") && updates { // the job file of an earlier version does not say that it compares files
		load.Set["placement.same_files"] = listed.ItemAlone
	}
	job, err := loadText(c, []byte(file), env.loadOptions(load))
	if err != nil {
		return job, err
	}
	savedStdinOf(st).addTo(job.Spec)
	now := &job.Spec.Stages[len(job.Spec.Stages)-1]
	if now.Workdir == st.Workdir { // keep the mounts seen at submit: a share may be unmounted right now
		now.WorkdirMounts = st.WorkdirMounts
		now.WorkdirIsCallers = st.WorkdirIsCallers
	}
	if why == ToChangeLimits {
		env.keepSharing(st.SameFiles, now.SameFiles)
	}
	if listed.Compares(st) && !listed.Compares(now) { // this machine lacks the files, so the earlier fingerprints stay
		now.SameFiles, now.Paths = st.SameFiles, st.Paths
		now.Env = append(now.Env, slices.DeleteFunc(slices.Clone(st.Env), func(kv task.KV) bool { return !listed.Has([]task.KV{kv}) })...)
	}
	return job, nil
}

// keepSharing copies old.Sharing to now.Sharing, so that a machine that has joined or gone to sleep does not count as a change to the job.
// It does not if a machine in old.Sharing no longer shares the folder, because that machine would use its own files unchecked.
func (env *environment) keepSharing(old, now *task.SameFiles) {
	if old == nil || now == nil || old.Home != now.Home {
		return
	}
	hasStoppedSharing := func(name string) bool { return slices.Contains(env.notSharing(), name) }
	if !slices.ContainsFunc(old.Sharing, hasStoppedSharing) {
		now.Sharing = old.Sharing
	}
}

// listWithHeadings is ListOf, but takes the headings from the file of --csv if the job has stored none. Patterns of --files may name them.
func listWithHeadings(ctx context.Context, c *command.Call, old *task.Spec, st *task.StageSpec) *itemlist.List {
	stored := ListOf(st)
	if stored == nil || len(st.Columns) == 0 || len(st.Headings) > 0 {
		return stored
	}
	_, now := readListAgain(ctx, c, old)
	if now != nil && slices.Equal(now.Columns, st.Columns) {
		stored.Headings = now.Headings
	}
	return stored
}

// readListAgain reads the file of a job's --lines or --csv as it is now. The list is nil if the file cannot be read again.
func readListAgain(ctx context.Context, c *command.Call, old *task.Spec) (name string, now *itemlist.List) {
	written := origin.ListIn(origin.Of(old).File())
	list := request.List{Repeat: request.EachLine, Sources: []string{written.Lines}}
	if written.CSV != "" {
		list = request.List{Repeat: request.EachRow, Sources: []string{written.CSV}}
		list.Table = itemlist.TableOptions{NoHeader: written.Header != nil && !*written.Header, Separator: written.Colsep}
	}
	name = list.Sources[0]
	if info, err := os.Lstat(c.Input.Path(name)); err != nil || name == request.Stdin || !info.Mode().IsRegular() {
		return name, nil
	}
	now, err := readItems(ctx, c.Input, &request.Request{List: list})
	if err != nil {
		return name, nil
	}
	return name, now
}

// DescribeListChange describes how the job's --lines or --csv file now differs from the job's items. It returns "" if they match, or the file
// cannot be read again.
func DescribeListChange(ctx context.Context, c *command.Call, old *task.Spec) string {
	name, now := readListAgain(ctx, c, old)
	if now == nil {
		return ""
	}
	st := &old.Stages[0]
	if !slices.Equal(st.Columns, now.Columns) {
		return task.ShowFile(name) + " has other columns"
	}
	rest := st.Items
	for _, item := range now.Items {
		if len(rest) > 0 && rest[0] == item {
			rest = rest[1:]
		}
	}
	// With results, --skip-existing may have left out some items.
	if why := task.OtherItems(st.Items, now.Items); why != "" && (len(rest) > 0 || len(st.Results) == 0) {
		return task.ShowFile(name) + ": " + why
	}
	return ""
}

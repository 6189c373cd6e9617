package jobs

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/reach"
	"lanjobs/task"
	"lanjobs/task/itemlist"
	"lanjobs/task/listed"
	"lanjobs/task/validate"
)

// requireListedFiles changes the job of run --each, or of --lines with the names of files, so that only machines which have the listed files take its shards. It does nothing
// if the files are sent, or if a machine variable says where each machine has them.
func requireListedFiles(ctx context.Context, c *command.Call, spec *task.Spec) error {
	st := spec.Stages[0]
	listsFiles := c.Flags.IsSet("each") || c.Flags.IsSet("lines") && listsLocalFiles(c.Input, &itemlist.List{Items: st.Items})
	if !listsFiles || len(st.Items) == 0 || st.ItemsTravel() || len(st.Paths) > 0 || !filepath.IsAbs(st.Workdir) {
		return nil
	}
	unchecked := func() {
		c.Screen.Say("lanjobs: there are too many files to check that other machines have the same ones. If they do not share this folder, use --on with this machine.")
	}
	if len(st.Items) > listed.MaxFiles {
		unchecked()
		return nil
	}
	prints := make([]listed.Print, len(st.Items))
	for i, item := range st.Items {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		prints[i], _ = listed.Of(listed.Path(st.Workdir, item)) // the task reports a file that cannot be read
	}
	home := ""
	if v, err := c.Reach.ConnectHere(ctx, c.Reach.ClientHere()); err == nil {
		home = reach.Self(v).Name
	}
	st.Env, st.Paths = slices.Concat(st.Env, listed.Vars(home, prints)), []string{commonFolder(st.Workdir, st.Items)}
	checked := *spec
	if checked.Stages = []task.StageSpec{st}; len(validate.Spec(&checked, c.Clock.Wall())) > 0 {
		unchecked()
		return nil
	}
	*spec = checked
	return nil
}

// requireProgram keeps the shards of a list from machines that lack the command's program. Such a machine would fail them all in no time.
// Only for a run that is followed, because refusals must end the job if no machine has the program.
func requireProgram(c *command.Call, st *task.StageSpec) {
	isList := c.Flags.IsSet("each") || c.Flags.IsSet("lines") || c.Flags.IsSet("csv")
	if isList && !st.SetsUp() && !strings.ContainsAny(st.Command[0], `/\$~ |<>;&`) {
		st.Programs = []string{st.Command[0]}
	}
}

// commonFolder returns the nearest folder that contains dir and all files. dir itself may be empty, which a machine takes for a share
// that is not mounted.
func commonFolder(dir string, files []string) string {
	folder := dir
	for _, name := range files {
		path := filepath.Clean(listed.Path(dir, name))
		for folder != filepath.Dir(folder) {
			if rel, err := filepath.Rel(folder, path); err == nil && filepath.IsLocal(rel) {
				break
			}
			folder = filepath.Dir(folder)
		}
	}
	return folder
}

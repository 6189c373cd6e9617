package jobs

import (
	"context"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/itemlist"
	"lanjobs/task/listed"
	"lanjobs/task/validate"
)

const (
	sendHint   = `To send the files to other machines, add --results GLOB, or --workdir "" if the command only prints.`
	linesHint  = `To send the files to other machines, list them with --each -, and add --results GLOB, or --workdir "" if the command only prints.`
	folderHint = `To use all machines, send the folder with --files . or, if the command needs nothing from it, add --workdir ""`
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

// refusals watches for machines that do not take the shards of a command, because they lack its folder, its program or the listed files.
type refusals struct {
	call  *command.Call
	stage *task.StageSpec
	by    map[string]bool // the names of these machines
	err   error           // set if the job was cancelled because no machine is left
}

// note reports whether an event is such a refusal. It tells the user of the first one, and cancels the job if no other machine may run it.
func (r *refusals) note(ctx context.Context, e task.Event) bool {
	if !r.call.Dash || e.End != task.EndUnmet {
		return false
	}
	names := func(path string) bool {
		return task.MissingNeed(e.Reason, []task.Need{task.Need("path " + path)}) != ""
	}
	what, hint := "", sendHint
	switch listed := len(r.stage.Paths) > 0 && (names(r.stage.Paths[0]) || names(r.stage.Workdir)); {
	case listed && r.call.Flags.IsSet("each"):
		what = fmt.Sprintf("%s does not have the files that --each has listed (%s)", e.NodeName, screen.OneLine(e.Reason))
	case listed && r.call.Flags.IsSet("lines"):
		what, hint = fmt.Sprintf("%s does not have the files that the lines name (%s)", e.NodeName, screen.OneLine(e.Reason)), linesHint
	case r.stage.MissingWorkdir == task.WorkdirElsewhere && names(r.stage.Workdir):
		what, hint = fmt.Sprintf("%s does not have the folder %s", e.NodeName, task.ShowFile(r.stage.Workdir)), folderHint
	case len(r.stage.Programs) > 0 && task.MissingNeed(e.Reason, []task.Need{task.Need("program " + r.stage.Programs[0])}) != "":
		what = fmt.Sprintf("%s does not have the program %s", e.NodeName, task.ShowFile(r.stage.Programs[0]))
		hint = `Install it there, or name its folder: --set 'env.PATH=${HOME}/bin:${PATH}'`
	case r.stage.Image != "" && task.MissingNeed(e.Reason, []task.Need{task.RuntimeNeed}) != "":
		what, hint = e.NodeName+" cannot run images ("+screen.OneLine(e.Reason)+")", "To see what to do, run there: lanjobs doctor"
	default:
		return false
	}
	first := len(r.by) == 0
	if r.by[e.NodeName] = true; r.err != nil {
		return true
	}
	if r.noneLeft(ctx) && r.call.API.Delete(ctx, Jobs.PathOf(string(e.Job)), url.Values{"reason": {"no machine has what it needs"}}, nil) == nil {
		r.err = &exit.Error{Code: exit.Bad, Detail: what + ", and no other machine can run the job.", Hint: hint}
	} else if first {
		r.call.Screen.Say("lanjobs: %s, so other machines do the work.\n%s%s", what, exit.Indent, hint)
	}
	return true
}

// noneLeft reports whether every machine that may run the job has refused it.
func (r *refusals) noneLeft(ctx context.Context) bool {
	v := r.call.API.Status(ctx)
	return v != nil && !slices.ContainsFunc(v.Nodes, func(n task.NodeView) bool {
		info := &task.NodeInfo{Name: n.Name, OS: n.OS, Arch: n.Arch, Laptop: n.Laptop, Labels: n.Labels,
			Shells: validate.Shells} // the view does not say which shells a machine has
		hasCards := r.stage.Resources.Suits(task.Map(n.GPUs, func(g task.GPUView) task.GPU { return g.GPU }))
		return !r.by[n.Name] && hasCards && n.Slots > 0 && n.State != task.NodeLeft && len(task.Unmatched(r.stage.Require, info)) == 0
	})
}

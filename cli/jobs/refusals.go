package jobs

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/validate"
)

const (
	sendHint   = `To send the files to other machines, add --results GLOB, or --workdir "" if the command only prints.`
	linesHint  = `To send the files to other machines, list them with --each -, and add --results GLOB, or --workdir "" if the command only prints.`
	folderHint = `To use all machines, send the folder with --files . or, if the command needs nothing from it, add --workdir ""`
)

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

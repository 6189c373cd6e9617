package typed

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/format/apitype"
	"lanjobs/task/policy/roster"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// LocalDependency explains why a job would stall while this machine sleeps: no other machine is known to have the same files
// (placement.prefer_same_files).
type LocalDependency struct {
	closest    *copyDiff // the most similar copy among the machines that answered; nil if there is none
	unknown    []string  // the machines that did not answer
	unanswered []string  // those of unknown that are awake, but whose probe timed out or failed
	workdir    string
	file       string // the job file; "" for a command
}

// copyDiff says how the files of a machine differ from those here.
type copyDiff struct {
	machine             string
	required, preferred []string // the names of the files that differ
}

func (o *copyDiff) isSame() bool { return len(o.required)+len(o.preferred) == 0 }

// closerFirst orders copies by how few files differ: required files first, then preferred ones.
func closerFirst(a, b *copyDiff) int {
	return cmp.Or(cmp.Compare(len(a.required), len(b.required)), cmp.Compare(len(a.preferred), len(b.preferred)))
}

// FindLocalDependency compares the job's files with the other machines' copies, and returns nil if the job can continue without this machine. Call it
// before the submit, because tasks may change the files. The job's events cannot replace it: a machine compares files only when it gets a
// shard. The machines in unanswered are not probed again.
func FindLocalDependency(ctx context.Context, c *command.Call, req *request.Request, spec *task.Spec, unanswered []string) *LocalDependency {
	for i := range spec.Stages {
		if d := findStageDependency(ctx, c, &spec.Stages[i], unanswered); d != nil {
			if !req.IsCommand() {
				d.file = req.Operands[0]
			}
			return d
		}
	}
	return nil
}

// findStageDependency is FindLocalDependency for one stage. It probes only if the stage prefers files, this machine can run it, and no
// other shares its folder.
func findStageDependency(ctx context.Context, c *command.Call, st *task.StageSpec, unanswered []string) *LocalDependency {
	env := &environment{}
	if !st.PrefersFiles() || st.Broadcast || env.findMachines(ctx, c, st.Require) != nil {
		return nil
	}
	sharesFolder := func(m machine) bool { return m.name != env.home && slices.Contains(st.SameFiles.Sharing, m.name) }
	if len(env.machinesWith(sharedFolder)) == 0 || slices.ContainsFunc(env.machines, sharesFolder) {
		return nil
	}
	d := &LocalDependency{workdir: workdirPath(st)}
	var awake []*machine
	for _, m := range env.allMachines() {
		if m.name == env.home {
			continue
		}
		d.unknown = append(d.unknown, m.name)
		m.unanswered = slices.Contains(unanswered, m.name)
		if m.awake && filepath.IsAbs(workdirPath(st)) {
			awake = append(awake, m)
		}
	}
	copies := d.compare(ctx, c, st, awake)
	d.unanswered = env.unanswered()
	if len(copies) > 0 {
		d.closest = slices.MinFunc(copies, closerFirst)
	}
	noOtherMachine := d.closest == nil && len(d.unknown) == 0
	if noOtherMachine || d.closest != nil && d.closest.isSame() {
		return nil
	}
	return d
}

// compare surveys the machines, and returns a diff for each that has the workdir. It removes the machines that answer from d.unknown.
func (d *LocalDependency) compare(ctx context.Context, c *command.Call, st *task.StageSpec, machines []*machine) (copies []*copyDiff) {
	if len(machines) == 0 {
		return nil
	}
	items := st.Items
	if len(items) == 0 {
		items = []string{""}
	}
	const anyMachine = "?" // no machine has this name, so all files count
	nameOf := func(f listed.File) string { return f.Name }
	required := task.Map(listed.Wanted(st, anyMachine, 0, items), nameOf)
	preference := listed.Preferred(st, anyMachine, 0, items)
	files := slices.Concat(limitToHalfSurvey(required), limitToHalfSurvey(task.Map(preference.Files, nameOf)))
	query := &task.SurveyQuery{Files: files, Trees: task.Map(preference.Trees, nameOf)}
	here := listed.Survey(workdirPath(st), query)
	body := apitype.PathBody{Path: workdirPath(st), Survey: query}
	probe(ctx, c, machines, body, func(m *machine, has apitype.PathView) {
		if has.Exists && has.Survey == nil {
			return
		}
		d.unknown = slices.DeleteFunc(d.unknown, func(name string) bool { return name == m.name })
		if has.Exists {
			copies = append(copies, diffCopy(m.name, required, here, has.Survey))
		}
	})
	return copies
}

// limitToHalfSurvey returns as many names as fit into half of a survey, so that required and preferred files both get room.
func limitToHalfSurvey(names []string) []string {
	return names[:min(len(names), listed.MaxSurveyedFiles/2)]
}

// diffCopy lists the files that differ between two surveys, split into required and preferred.
func diffCopy(machine string, required []string, here, there *task.Survey) *copyDiff {
	other := &copyDiff{machine: machine}
	for _, name := range differing(here.Files, there.Files) {
		if slices.Contains(required, name) {
			other.required = append(other.required, name)
		} else {
			other.preferred = append(other.preferred, name)
		}
	}
	for _, name := range differing(here.InTrees, there.InTrees) {
		if !slices.Contains(other.preferred, name) {
			other.preferred = append(other.preferred, name)
		}
	}
	return other
}

// differing returns the sorted names that have different fingerprints in two lists, or are in only one.
func differing(here, there []task.KV) []string {
	names := map[string]bool{}
	for _, f := range slices.Concat(here, there) {
		if !slices.Contains(here, f) || !slices.Contains(there, f) {
			names[f.Name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// Print prints why the job depends on this machine, and how to remove that dependency.
func (d *LocalDependency) Print(c *command.Call, job task.JobID) {
	const waits = "waits while this machine sleeps or is off"
	names := func(files []string) string { return wording.FirstFew(task.Map(files, task.ShowFile), 3, ", ") }
	if d.closest != nil && len(d.unanswered) > 0 {
		c.Report.Note("lanjobs: note: the files could not be compared with those on %s, so lanjobs assumes that they differ.", roster.AndList(d.unanswered))
	}
	switch other := d.closest; {
	case other == nil:
		c.Report.Note("lanjobs: note: the files in %s could not be compared with those on %s. If they differ, the job %s.",
			task.ShowFile(cmp.Or(d.workdir, "its folder")), roster.AndList(d.unknown), waits)
	case len(other.required) > 0:
		c.Report.Note("lanjobs: note: the job %s, because %s does not have the same %s.", waits, other.machine, names(other.required))
		c.Report.Note("%sTo free it, copy that there.", exit.Indent)
		return
	default:
		c.Report.Note("lanjobs: note: the job %s, because %s does not have the same %s.", waits, other.machine, names(other.preferred))
	}
	update := []string{"--update"}
	if d.file != "" {
		update = append(update, d.file)
	}
	free := report.Typing(report.UseOwnCopies, paste.Command("lanjobs retry %s %s --set %s", job, update, "placement.prefer_same_files=[]"))
	c.Report.Note("%s%s", exit.Indent, free)
}

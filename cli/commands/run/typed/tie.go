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

// Tie is the reason why a job waits while this machine sleeps: no other machine is known to have its files (placement.prefer_same_files).
type Tie struct {
	closest    *otherCopy // of the machines that have answered; nil if none has
	unknown    []string   // the machines that have not
	unanswered []string   // those of them that are awake, and whose answer has timed out or failed
	workdir    string
	file       string // the job file; "" for a command
}

// otherCopy says how the files of a machine differ from those here.
type otherCopy struct {
	machine             string
	required, preferred []string // the names of the files that differ
}

func (o *otherCopy) isSame() bool { return len(o.required)+len(o.preferred) == 0 }

func closerFirst(a, b *otherCopy) int {
	return cmp.Or(cmp.Compare(len(a.required), len(b.required)), cmp.Compare(len(a.preferred), len(b.preferred)))
}

// FindTie asks the other machines for their files. It returns nil if the job can go on without this machine. Call it before the submit,
// because tasks may change the files. The events of the job would not do: a machine compares only when it gets a shard. It does not
// wait again for the machines in unanswered.
func FindTie(ctx context.Context, c *command.Call, req *request.Request, spec *task.Spec, unanswered []string) *Tie {
	for i := range spec.Stages {
		if t := tieOf(ctx, c, &spec.Stages[i], unanswered); t != nil {
			if !req.IsCommand() {
				t.file = req.Operands[0]
			}
			return t
		}
	}
	return nil
}

func tieOf(ctx context.Context, c *command.Call, st *task.StageSpec, unanswered []string) *Tie {
	s := &surroundings{}
	if !st.PrefersFiles() || st.Broadcast || s.findMachines(ctx, c, st.Require) != nil {
		return nil
	}
	sharesFolder := func(m machine) bool { return m.name != s.home && slices.Contains(st.SameFiles.Sharing, m.name) }
	if len(s.named(sameFolder)) == 0 || slices.ContainsFunc(s.machines, sharesFolder) {
		return nil
	}
	t := &Tie{workdir: folderOf(st)}
	var awake []*machine
	for _, m := range s.all() {
		if m.name == s.home {
			continue
		}
		t.unknown = append(t.unknown, m.name)
		m.unanswered = slices.Contains(unanswered, m.name)
		if m.awake && filepath.IsAbs(folderOf(st)) {
			awake = append(awake, m)
		}
	}
	copies := t.compare(ctx, c, st, awake)
	t.unanswered = s.unanswered()
	if len(copies) > 0 {
		t.closest = slices.MinFunc(copies, closerFirst)
	}
	noOtherMachine := t.closest == nil && len(t.unknown) == 0
	if noOtherMachine || t.closest != nil && t.closest.isSame() {
		return nil
	}
	return t
}

// compare returns the copies of the machines that have the working directory. It removes all that answer from t.unknown.
func (t *Tie) compare(ctx context.Context, c *command.Call, st *task.StageSpec, machines []*machine) (copies []*otherCopy) {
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
	files := slices.Concat(firstHalf(required), firstHalf(task.Map(preference.Files, nameOf)))
	query := &task.SurveyQuery{Files: files, Trees: task.Map(preference.Trees, nameOf)}
	here := listed.Survey(folderOf(st), query)
	body := apitype.PathBody{Path: folderOf(st), Survey: query}
	ask(ctx, c, machines, body, func(m *machine, has apitype.PathView) {
		if has.Exists && has.Survey == nil {
			return
		}
		t.unknown = slices.DeleteFunc(t.unknown, func(name string) bool { return name == m.name })
		if has.Exists {
			copies = append(copies, copyOf(m.name, required, here, has.Survey))
		}
	})
	return copies
}

// firstHalf returns as many names as fit into half of a survey.
func firstHalf(names []string) []string { return names[:min(len(names), listed.MaxSurveyedFiles/2)] }

func copyOf(machine string, required []string, here, there *task.Survey) *otherCopy {
	other := &otherCopy{machine: machine}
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

// Say tells the person what ties a job to this machine, and how to free it.
func (t *Tie) Say(c *command.Call, job task.JobID) {
	const waits = "waits while this machine sleeps or is off"
	names := func(files []string) string { return wording.FirstFew(task.Map(files, task.ShowFile), 3, ", ") }
	if t.closest != nil && len(t.unanswered) > 0 {
		c.Report.Note("lanjobs: note: the files could not be compared with those on %s, so lanjobs assumes that they differ.", roster.AndList(t.unanswered))
	}
	switch other := t.closest; {
	case other == nil:
		c.Report.Note("lanjobs: note: the files in %s could not be compared with those on %s. If they differ, the job %s.",
			task.ShowFile(cmp.Or(t.workdir, "its folder")), roster.AndList(t.unknown), waits)
	case len(other.required) > 0:
		c.Report.Note("lanjobs: note: the job %s, because %s does not have the same %s.", waits, other.machine, names(other.required))
		c.Report.Note("%sTo free it, copy that there.", exit.Indent)
		return
	default:
		c.Report.Note("lanjobs: note: the job %s, because %s does not have the same %s.", waits, other.machine, names(other.preferred))
	}
	update := []string{"--update"}
	if t.file != "" {
		update = append(update, t.file)
	}
	free := report.Typing(report.UseOwnCopies, paste.Command("lanjobs retry %s %s --set %s", job, update, "placement.prefer_same_files=[]"))
	c.Report.Note("%s%s", exit.Indent, free)
}

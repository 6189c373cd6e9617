package typed

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/policy/roster"
	"lanjobs/task/spec/jobfile"
)

// This file keeps a command in the caller's folder. Machines that are known not to share it are excluded by placement, so they get no
// task. The others check task.StageSpec.WorkdirIsCallers themselves.

// folderRule says how a job is kept in the caller's folder.
type folderRule struct {
	applies bool
	// admitsUnproven means that a machine without proof counts if it has the path on a network file system.
	admitsUnproven bool
	machines       []string // the only ones that get tasks; nil if none must be excluded
}

func (r folderRule) requirement() task.Requirement {
	return task.Requirement{Label: "node", Op: task.OpIn, Values: r.machines}
}

// folderRuleFor returns the zero folderRule for a command that may run in other folders.
func folderRuleFor(req *request.Request, s *surroundings) folderRule {
	if !s.inCluster() || !req.MeansOwnFolder() {
		return folderRule{}
	}
	proved := s.named(sameFolder)
	isSchedule := req.SetsWithin("schedule")
	switch {
	case req.Place.Here:
		return folderRule{applies: true, machines: proved}
	case isSchedule && req.IsStored(): // an edit may be typed on any machine, so it can prove nothing
		return folderRule{machines: req.StoredMachines()}
	}
	proved = s.withHome(proved)
	switch {
	case isSchedule, s.level < task.StrictDefaults.Level && s.members > 1: // an edit of the times, or an older node, would lose the check
		return folderRule{applies: true, machines: proved}
	case len(s.lacking()) == 0:
		return folderRule{applies: true, admitsUnproven: true}
	}
	return folderRule{applies: true, admitsUnproven: true, machines: append(proved, s.named(unknownFolder)...)}
}

// SharingMachines returns the machines to which the folderRule of a stored stage limits it, or nil.
func SharingMachines(st *task.StageSpec) []string {
	for _, r := range slices.Backward(st.Require) {
		if r.Label == "node" && r.Op == task.OpIn {
			return r.Values
		}
	}
	return nil
}

// withHome adds this machine to some names. It has the folder even while it can take no task.
func (s *surroundings) withHome(names []string) []string {
	if s.home == "" || slices.Contains(names, s.home) {
		return names
	}
	return append(names, s.home)
}

// lacking returns the machines that are known not to share the folder.
func (s *surroundings) lacking() []string {
	return slices.Concat(s.named(ownFolder), s.named(noFolder))
}

// keepInFolder writes a folderRule into the job file.
func (f *file) keepInFolder(req *request.Request, rule folderRule) {
	f.folderRule = rule
	f.Placement.Require = req.Requirements()
	if rule.machines != nil && !slices.Contains(f.Placement.Require, rule.requirement().String()) {
		f.Placement.Require = append(slices.Clip(f.Placement.Require), rule.requirement().String())
	}
}

// loadPlaced loads the job file, and refuses it if no machine can run it in its folder.
func (f *file) loadPlaced(c *command.Call, req *request.Request, s *surroundings, load jobfile.Options) (jobfile.Job, error) {
	job, err := loadFile(c, f, s.loadOptions(load))
	if err != nil {
		return job, err
	}
	st := &job.Spec.Stages[len(job.Spec.Stages)-1]
	rule := f.folderRule
	if rule.applies && s.leavesNoMachine(rule, st) {
		if !req.IsStored() || req.Place.Here {
			return job, s.refuse(c, req)
		}
		c.Report.Warn("lanjobs: warning: no machine that can run the command shares this folder, so they work in other folders. " +
			"To say what it needs, add --anywhere, --files GLOB or --workdir . to the schedule.")
		f.keepInFolder(req, folderRule{})
		f.chooseMissingWorkdir(req, s)
		return f.loadPlaced(c, req, s, load)
	}
	isRule := func(r task.Requirement) bool { return r.String() == rule.requirement().String() }
	if rule.machines != nil && !slices.ContainsFunc(st.Require, isRule) { // --set has replaced the key
		st.Require = append(st.Require, rule.requirement())
	}
	st.WorkdirIsCallers = rule.admitsUnproven
	if job.Spec.Schedule == nil { // a schedule outlives the mounts of today
		st.WorkdirMounts = s.mountsFor(st)
	}
	return job, nil
}

// leavesNoMachine reports whether a stage would wait for a machine that shares the folder. If no machine suits it anyway, the cluster says why.
func (s *surroundings) leavesNoMachine(rule folderRule, st *task.StageSpec) bool {
	suitable := s.suitableFor(st, rule)
	if len(suitable) == 0 {
		canNameNone := !rule.admitsUnproven && rule.machines == nil
		return canNameNone
	}
	return !slices.ContainsFunc(suitable, func(m machine) bool {
		mayBeOnShare := m.folder == unknownFolder && m.hasPath
		return m.folder == sameFolder || rule.admitsUnproven && mayBeOnShare
	})
}

// suitableFor returns the machines that could run a stage if they had its folder.
func (s *surroundings) suitableFor(st *task.StageSpec, rule folderRule) []machine {
	require := slices.DeleteFunc(slices.Clone(st.Require), func(r task.Requirement) bool { return r.String() == rule.requirement().String() })
	return slices.DeleteFunc(slices.Clone(s.machines), func(m machine) bool {
		return len(task.Unmatched(require, &m.info)) > 0 || !st.Resources.Suits(m.gpus)
	})
}

// refuse returns the error for a command that no machine can run in the caller's folder.
func (s *surroundings) refuse(c *command.Call, req *request.Request) error {
	if unanswered := s.unanswered(); len(unanswered) > 0 {
		return c.Usage("%s did not answer, so it is not known whether this folder is shared there. Nothing was submitted. Try again.", roster.AndList(unanswered))
	}
	lines := []string{"no machine that can run the command shares this folder. Nothing was submitted."}
	if req.Place.Here {
		lines = append(lines, "To send the folder, write --files . instead of --here; if the command needs no file, --anywhere; to run in this process, --local")
	} else {
		anywhere := request.Correction{With: []string{"--anywhere"}}.Step(report.RunAnywhere, c, req)
		lines = append(lines, s.waysOut(req, anywhere)...)
	}
	return c.Usage("%s", strings.Join(lines, "\n"+exit.Indent))
}

// waysOut returns the ways in which a command reaches the machines that do not share its folder, one on each line.
func (s *surroundings) waysOut(req *request.Request, anywhere report.Step) []string {
	lines := []string{anywhere.String(), "To send files and fetch results, add --files GLOB and --results GLOB."}
	if req.List.Repeat == request.EachFile {
		lines = []string{"To send each file to its task, add --results GLOB, or --anywhere if the command only prints."}
	}
	if len(s.named(ownFolder)) > 0 {
		lines = append(lines, "If you keep a synced copy of this folder there, add: --workdir .")
	}
	return lines
}

// idleNote returns the note for a job that would use more machines if they shared its folder, or "".
func (f *file) idleNote(req *request.Request, s *surroundings, st *task.StageSpec) string {
	usesOneMachine := st.Shards == 1 || st.Parallelism == 1
	if !f.folderRule.applies || req.Place.Here || usesOneMachine {
		return ""
	}
	var idle []string
	for _, m := range s.suitableFor(st, f.folderRule) {
		isExcluded := f.folderRule.machines != nil && !slices.Contains(f.folderRule.machines, m.name)
		if m.ready && isExcluded && !m.unanswered {
			idle = append(idle, m.name)
		}
	}
	if len(idle) == 0 {
		return ""
	}
	what := "%s gets no tasks, because the command runs in this folder, and %[1]s does not share it."
	if len(idle) > 1 {
		what = "%s get no tasks, because the command runs in this folder, and they do not share it."
	}
	lines := append([]string{fmt.Sprintf(what, roster.AndList(idle))}, s.waysOut(req, report.Adding(report.RunAnywhere, "--anywhere"))...)
	return strings.Join(lines, "\n"+exit.Indent)
}

// mountsFor returns the mount point that holds the workdir of a stage on each machine that has told one. With WorkdirIsCallers, it
// returns an entry for exactly those that share the folder.
func (s *surroundings) mountsFor(st *task.StageSpec) (mounts []task.WorkdirMount) {
	if st.Workdir == "" {
		return nil
	}
	for _, m := range s.machines {
		hasEntry := m.mountPoint != ""
		if st.WorkdirIsCallers {
			hasEntry = m.folder == sameFolder
		}
		if hasEntry {
			mounts = append(mounts, task.WorkdirMount{Machine: m.name, Point: m.mountPoint})
		}
	}
	lacksHome := s.home != "" && !slices.Contains(s.named(sameFolder), s.home)
	if st.WorkdirIsCallers && lacksHome {
		mounts = append(mounts, task.WorkdirMount{Machine: s.home})
	}
	return mounts
}

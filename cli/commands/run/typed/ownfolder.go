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

// This file restricts a command to the machines that share the caller's folder. A placement requirement excludes those known not to share
// it. The others check at run time (task.StageSpec.WorkdirIsCallers).

// folderRule restricts a job to the machines that share the caller's folder.
type folderRule struct {
	applies bool // false if the job may run in other folders
	// admitsUnproven also allows a machine that the marker file could not verify, if it has the path on a network file system.
	admitsUnproven bool
	machines       []string // the only machines that get tasks; nil if none needs excluding
	isDropped      bool     // a stored schedule works in other folders, because no machine that can run it shares its own
}

// requirement returns the placement requirement that allows only r.machines.
func (r folderRule) requirement() task.Requirement {
	return task.Requirement{Label: "node", Op: task.OpIn, Values: r.machines}
}

// folderRuleFor returns the request's folderRule, which is the zero value if the command may run in other folders. The edit of a stored
// schedule gets only the machines that were stored with it.
func folderRuleFor(req *request.Request, env *environment) folderRule {
	if !env.inCluster() || !req.NeedsCallersFolder() {
		return folderRule{}
	}
	proved := env.machinesWith(sharedFolder)
	isSchedule := req.SetsWithin("schedule")
	switch {
	case req.Place.Here:
		return folderRule{applies: true, machines: proved}
	case isSchedule && req.IsStored(): // an edit may be typed on any machine, so it can prove nothing
		return folderRule{machines: req.StoredMachines()}
	}
	proved = env.withHome(proved)
	switch {
	case isSchedule: // an edit of the times would lose the check
		return folderRule{applies: true, machines: proved}
	case len(env.notSharing()) == 0:
		return folderRule{applies: true, admitsUnproven: true}
	}
	return folderRule{applies: true, admitsUnproven: true, machines: append(proved, env.machinesWith(unknownFolder)...)}
}

// SharingMachines recovers the machine list that setFolderRule appended to the requirements of st, a stage built from req. An edit of a
// schedule needs it to keep that list. It returns nil if none was added, or if it cannot be told from the user's own requirements.
func SharingMachines(req *request.Request, st *task.StageSpec) []string {
	own, _ := command.ParseSelector(strings.Join(req.Requirements(), ",")) // the stage was built from them
	if len(st.Require) <= len(own) || req.Sets("placement.require", "placement") {
		return nil
	}
	if last := st.Require[len(st.Require)-1]; last.Label == "node" && last.Op == task.OpIn {
		return last.Values
	}
	return nil
}

// withHome returns names with this machine added, if it is a member. It always has the folder, even while it can take no task.
func (env *environment) withHome(names []string) []string {
	if env.home == "" || slices.Contains(names, env.home) {
		return names
	}
	return append(names, env.home)
}

// notSharing returns the machines that are known not to share the folder.
func (env *environment) notSharing() []string {
	return slices.Concat(env.machinesWith(separateFolder), env.machinesWith(noFolder))
}

// setFolderRule stores rule in f, and resets placement.require to the request's requirements plus the rule's, if the rule names machines.
func (f *jobFile) setFolderRule(req *request.Request, rule folderRule) {
	f.folderRule = rule
	f.Placement.Require = req.Requirements()
	if rule.machines != nil && !slices.Contains(f.Placement.Require, rule.requirement().String()) {
		f.Placement.Require = append(slices.Clip(f.Placement.Require), rule.requirement().String())
	}
}

// loadWithFolderRule loads the job file, and applies its folderRule and mount points to the spec. If no eligible machine shares the folder,
// it returns a usage error. A stored schedule without --here instead drops the rule from f, also for later loads, with a warning.
func (f *jobFile) loadWithFolderRule(c *command.Call, req *request.Request, env *environment, load jobfile.Options) (jobfile.Job, error) {
	job, err := loadFile(c, f, env.loadOptions(load))
	if err != nil {
		return job, err
	}
	st := &job.Spec.Stages[len(job.Spec.Stages)-1]
	rule := f.folderRule
	if rule.applies && env.leavesNoMachine(rule, st) {
		if !req.IsStored() || req.Place.Here {
			return job, env.errNoMachineShares(c, req)
		}
		c.Report.Warn("lanjobs: warning: no machine that can run the command shares this folder, so they work in other folders. " +
			"To say what it needs, add --anywhere, --files GLOB or --workdir . to the schedule.")
		f.setFolderRule(req, folderRule{isDropped: true})
		if f.acceptsTheirFiles(req) {
			f.Placement.SameFiles = itemToCompare(req)
		}
		f.chooseMissingWorkdir(req, env)
		return f.loadWithFolderRule(c, req, env, load)
	}
	isRule := func(r task.Requirement) bool { return r.String() == rule.requirement().String() }
	if rule.machines != nil && !slices.ContainsFunc(st.Require, isRule) { // --set has replaced the key
		st.Require = append(st.Require, rule.requirement())
	}
	st.WorkdirIsCallers = rule.admitsUnproven
	if job.Spec.Schedule == nil { // a schedule outlives the mounts of today
		st.WorkdirMounts = env.mountsFor(st)
	}
	return job, nil
}

// leavesNoMachine reports whether rule excludes every machine that could otherwise run the stage. If no machine is eligible anyway, it
// returns false and the cluster explains why, unless the rule needs a list of machines and has none.
func (env *environment) leavesNoMachine(rule folderRule, st *task.StageSpec) bool {
	suitable := env.eligibleMachines(st, rule)
	if len(suitable) == 0 {
		canNameNone := !rule.admitsUnproven && rule.machines == nil
		return canNameNone
	}
	return !slices.ContainsFunc(suitable, func(m machine) bool {
		mayBeOnShare := m.folder == unknownFolder && m.hasPath
		return m.folder == sharedFolder || rule.admitsUnproven && mayBeOnShare
	})
}

// eligibleMachines returns the machines that could run a stage if they had its folder.
func (env *environment) eligibleMachines(st *task.StageSpec, rule folderRule) []machine {
	require := slices.DeleteFunc(slices.Clone(st.Require), func(r task.Requirement) bool { return r.String() == rule.requirement().String() })
	return slices.DeleteFunc(slices.Clone(env.machines), func(m machine) bool {
		return len(task.Unmatched(require, &m.info)) > 0 || !st.Resources.Suits(m.gpus)
	})
}

// errNoMachineShares returns the error for a command that no machine can run in the caller's folder.
func (env *environment) errNoMachineShares(c *command.Call, req *request.Request) error {
	if unanswered := env.unanswered(); len(unanswered) > 0 {
		return c.Usage("%s did not answer, so it is not known whether this folder is shared there. Nothing was submitted. Try again.", roster.AndList(unanswered))
	}
	lines := []string{"no machine that can run the command shares this folder. Nothing was submitted."}
	if req.Place.Here {
		lines = append(lines, "To send the folder, write --files . instead of --here; if the command reads and writes no file here, --anywhere; to run in this process, --local")
	} else {
		anywhere := request.Correction{With: []string{"--anywhere"}}.Step(report.RunAnywhere, c, req)
		lines = append(lines, env.placementHints(req, anywhere)...)
	}
	return c.Usage("%s", strings.Join(lines, "\n"+exit.Indent))
}

// placementHints returns the lines that tell the user how to use machines that do not share the folder.
func (env *environment) placementHints(req *request.Request, anywhere report.Step) []string {
	lines := []string{anywhere.String(), "To send files and fetch results, add --files GLOB and --results GLOB."}
	if req.List.Repeat == request.EachFile {
		lines = []string{"To send each file to its task, add --results GLOB, or --anywhere if the command only prints."}
	}
	if len(env.machinesWith(separateFolder)) > 0 {
		lines = append(lines, "If you keep a synced copy of this folder there, add: --workdir .")
	}
	return lines
}

// idleMachinesNote returns the note for a job that would use more machines if they shared its folder, or "".
func (f *jobFile) idleMachinesNote(req *request.Request, env *environment, st *task.StageSpec) string {
	usesOneMachine := st.Shards == 1 || st.Parallelism == 1
	if !f.folderRule.applies || req.Place.Here || usesOneMachine {
		return ""
	}
	var idle []string
	for _, m := range env.eligibleMachines(st, f.folderRule) {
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
	lines := append([]string{fmt.Sprintf(what, roster.AndList(idle))}, env.placementHints(req, report.Adding(report.RunAnywhere, "--anywhere"))...)
	return strings.Join(lines, "\n"+exit.Indent)
}

// mountsFor returns the mount point of the stage's workdir on each machine that has reported one. With WorkdirIsCallers, it instead
// returns an entry for exactly the machines that share the folder, even if they have no mount point.
func (env *environment) mountsFor(st *task.StageSpec) (mounts []task.WorkdirMount) {
	if st.Workdir == "" {
		return nil
	}
	for _, m := range env.machines {
		hasEntry := m.mountPoint != ""
		if st.WorkdirIsCallers {
			hasEntry = m.folder == sharedFolder
		}
		if hasEntry {
			mounts = append(mounts, task.WorkdirMount{Machine: m.name, Point: m.mountPoint})
		}
	}
	lacksHome := env.home != "" && !slices.Contains(env.machinesWith(sharedFolder), env.home)
	if st.WorkdirIsCallers && lacksHome {
		mounts = append(mounts, task.WorkdirMount{Machine: env.home})
	}
	return mounts
}

package request

import (
	"maps"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/duration"
)

// Schedule says when an invocation is repeated.
type Schedule struct {
	Keys map[string]string // the keys of a job file, such as schedule.cron
}

// isScheduleFlag reports whether a flag, when given with --schedule, describes the schedule and not the job.
func isScheduleFlag(flag string) bool {
	return flag == "schedule" || flag == "name" || flag == "replace"
}

// timeKeys are the keys of a job file that say when it runs.
var timeKeys = []string{"schedule", "schedule.cron", "schedule.every", "schedule.at", "schedule.after"}

// readSchedule returns the schedule for the values of --schedule and --set, and the keys of --set that are left for the job.
func readSchedule(when string, set map[string]string) (*Schedule, map[string]string, error) {
	keys, rest := map[string]string{}, map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(set)) {
		switch {
		case slices.Contains(timeKeys, key):
			return nil, nil, usage("--set %s and --schedule cannot be used together: both say when the command runs.", key)
		case isWithin(key, "schedule"):
			keys[key] = set[key]
		default:
			rest[key] = set[key]
		}
	}
	when = strings.TrimSpace(when)
	every, notDuration := command.ParseDuration(when)
	switch {
	case notDuration == nil:
		keys["schedule.every"] = duration.Format(task.MillisOf(every))
	case schedule.MeantAsCron(when):
		keys["schedule.cron"] = when
	default:
		return nil, nil, usage("--schedule %q is neither a duration nor a cron expression. Write 5m or '@daily', or five fields in quotes: '0 3 * * *'", when)
	}
	return &Schedule{Keys: keys}, rest, nil
}

// isSingleCommand reports whether the request is a command without a list or shards. One with --all counts too: it runs once on each
// machine.
func (r *Request) isSingleCommand() bool {
	repeats := r.List.Repeat == NTimes || r.List.Repeat.HasList() || r.SetsWithin("shards")
	return r.IsCommand() && !repeats
}

// MovesFiles reports whether a run may upload files from the current folder or deliver results there, so that a schedule needs a launcher.
// It assumes so for any job file or recipe, whatever that contains.
func (r *Request) MovesFiles() bool {
	return !r.IsCommand() || r.SendsFiles() || r.SetsWithin("files", "results", "optional_results", "reports", "setup_files")
}

// NeedsLauncher reports whether each run of a schedule must parse the command line again, on this machine (task/launcher.go).
func (r *Request) NeedsLauncher() bool {
	return !r.isSingleCommand() || r.MovesFiles() || r.Results.Sync
}

// StaysHere reports whether a schedule pins its command to this machine, as cron does. That holds for a single command without --anywhere,
// for which the user has chosen no machines.
func (r *Request) StaysHere() bool {
	if !r.isSingleCommand() || r.NamesMachines() || r.Place.Anywhere {
		return false
	}
	if !r.Sets("placement") {
		return true
	}
	entries, isMap := jobfile.SetEntries("placement", r.Set["placement"]) // package jobfile explains any other value
	_, namesMachines := entries["placement.require"]
	return isMap && !namesMachines
}

// EachRun returns the request that the launcher of a schedule carries out at each run. machine is the name of this machine.
func (r *Request) EachRun(machine string) (*Request, error) {
	each, err := Parse(formatArgs(r.runFlags(machine), r.invocation.operands), r.invocation.env)
	if err != nil {
		return nil, err
	}
	each.List.HasHeader = r.List.HasHeader // its arguments lack the flag, but the check before the first run needs it
	return each, nil
}

// ScheduledJob returns the request that submits a schedule without a launcher: a detached run that has the schedule's name, and the
// schedule.* keys in when as --set.
func (r *Request) ScheduledJob(machine string, when map[string]string) (*Request, error) {
	job := slices.DeleteFunc(r.runFlags(machine), func(f task.KV) bool { return f.Name == "keep-order" || setKey(f) == "name" })
	job = append(job, task.KV{Name: "name", Value: r.ScheduleName(machine)}, task.KV{Name: "detach", Value: "true"})
	for _, key := range slices.Sorted(maps.Keys(when)) {
		job = append(job, setFlag(key, when[key]))
	}
	return Parse(formatArgs(job, r.invocation.operands), r.invocation.env)
}

// runFlags returns the flags for one run of a schedule: the typed ones without those of the schedule itself. It adds resources.slot=false
// for a single command unless choosesSlot, and --on machine if StaysHere. Schedules store the flags, so their order must stay as it is.
func (r *Request) runFlags(machine string) (run []task.KV) {
	if r.isSingleCommand() && !r.choosesSlot() {
		run = append(run, setFlag("resources.slot", "false"))
	}
	if r.StaysHere() {
		run = append(run, task.KV{Name: "on", Value: machine})
	}
	mayGetMachine := r.isSingleCommand() && !r.NamesMachines()
	for _, f := range persistentFlags(r.invocation.resolvedFlags()) {
		switch key := setKey(f); {
		case isScheduleFlag(f.Name), isWithin(key, "schedule"):
		case key == "placement" && mayGetMachine: // as a whole it cannot be used with --on
			run = append(run, r.flattenSet(key)...)
		default:
			run = append(run, f)
		}
	}
	return run
}

// choosesSlot reports whether --set already decides resources.slot, so that runFlags must not add resources.slot=false.
func (r *Request) choosesSlot() bool {
	if r.Sets("resources.slot") {
		return true
	}
	if !r.Sets("resources") {
		return false
	}
	entries, _ := jobfile.SetEntries("resources", r.Set["resources"])
	slot, hasSlot := entries["resources.slot"]
	takesSlot := hasSlot && slot != "false"
	return takesSlot || len(entries) == 0 // {} replaces the whole map
}

// flattenSet splits --set KEY=MAP into one --set for each entry of the map. Any other value stays one flag.
func (r *Request) flattenSet(key string) (set []task.KV) {
	entries, isMap := jobfile.SetEntries(key, r.Set[key])
	if !isMap {
		return []task.KV{setFlag(key, r.Set[key])}
	}
	for _, inner := range slices.Sorted(maps.Keys(entries)) {
		set = append(set, setFlag(inner, entries[inner]))
	}
	return set
}

// SyncsRows reports whether the request is a command with --sync whose items, if it has any, are not files.
func (r *Request) SyncsRows() bool {
	return r.Results.Sync && r.IsCommand() && r.List.Repeat != EachFile
}

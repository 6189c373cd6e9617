package task

import (
	"slices"
	"strings"
)

// Features lists what was added to jobs after the first release. Apply reads this list, so a released row never changes. Tests fail if a
// key of a job file or a field of Spec is neither here nor in the first release.
var Features = []Feature{
	{Key: "schedule.missed_max", Level: 4, Used: func(s *Spec) bool { return s.Schedule != nil && s.Schedule.MissedMax != 0 }},
	Optional,
	{Key: "shards.csv", Level: 4, Used: inAnyStage(func(st *StageSpec) bool { return len(st.Columns) > 0 })},
	{Key: "missing_workdir", Level: 4, Used: inAnyStage(func(st *StageSpec) bool { return st.MissingWorkdir != "" })},
	{Key: "setup", Level: 4, Used: inAnyStage(func(st *StageSpec) bool { return st.Setup != "" })},
	{Key: "lease.ttl: auto", Level: 4, Used: inAnyStage(func(st *StageSpec) bool { return st.Lease.Auto })},
	{Key: "image", Level: 5, Used: (*Spec).HasImage},
	{Key: "image_args", Level: 5, Used: inAnyStage(func(st *StageSpec) bool { return len(st.ImageArgs) > 0 })},
	{Key: "on_yield", Level: 5, Used: inAnyStage(func(st *StageSpec) bool { return st.OnYield != "" })},
	{Key: "resources.gpu", Level: 5, Used: inAnyStage(func(st *StageSpec) bool { return st.Resources.MilliGPU != 0 })},
	{Key: "resources.gpu_memory", Level: 5, Used: inAnyStage(func(st *StageSpec) bool { return st.Resources.GPUMemoryMB != 0 })},
	After,
	{Key: "keep_output", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return st.KeepOutputMB != 0 })},
	Comparing,
	{Key: "per_machine", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return st.PerMachine != 0 })},
	{Key: "shards.header", Level: 4},
	{Key: "shards.colsep", Level: 4},
	{Key: "shards.columns", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return len(st.Columns) > 0 && st.ShardsFrom != "" })},
	{Key: "setup_files", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return st.SetupFiles != nil })},
	Parameters,
	{Key: "on_slow", Level: 7, Used: inAnyStage(func(st *StageSpec) bool { return st.OnSlow != "" })},
	Preferring,
	Piping,
	{Key: "resources.slot", Level: 7, Used: (*Spec).HasSlotless},
	{Key: "undoes", Level: 8, Used: inAnyStage(func(st *StageSpec) bool { return len(st.Undoes) > 0 })},
	{Key: "on_oom", Level: 8, Used: inAnyStage(func(st *StageSpec) bool { return st.OnOOM != "" })},
	LeaveRunning,
	Reporting,
	Stopping,
	Checkpointing,
}

// newUses lists features that have no key or word of their own. Their Key describes them.
var newUses = []Feature{
	{Key: FileFacts.Key, Level: FileFacts.Level, Used: (*Spec).hasDates},
	{Key: "shards.size with a list of items", Level: 4, Used: inAnyStage(func(st *StageSpec) bool { return st.Size != 0 })},
	{Key: NextItem.Key, Level: NextItem.Level, Used: inAnyStage(func(st *StageSpec) bool { return slices.Contains(st.NewVars, NextItem.Key) })},
	{Key: "$LANJOBS_RANGE_LAST or $LANJOBS_ITEM_ROOT ({.})", Level: 4, Used: inAnyStage(func(st *StageSpec) bool { return len(st.NewVars) > 0 })},
	{Key: "a list of sent files that is not sorted", Level: 4, Used: inAnyStage(func(st *StageSpec) bool { return !slices.IsSortedFunc(st.ItemFiles, ByName) })},
	Typed,
	{Key: "a reader that waits for the output", Level: 6, Used: func(s *Spec) bool { return s.Reader != "" }},
	CellParts,
	ScheduledLine,
	WaitingHome,
	MissingCode,
	MarkedRun,
	NamedRecipe,
	NamedProject,
	{Key: "+ before the weekday of a cron expression", Level: 8, Used: func(s *Spec) bool { return s.Schedule != nil && strings.Contains(s.Schedule.Cron, "+") }},
	{Key: "several # in a cron expression", Level: 9, Used: func(s *Spec) bool { return s.Schedule != nil && strings.Count(s.Schedule.Cron, "#") > 1 }},
	{Key: "other in exit_codes", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return len(st.Retry.ExitCodes) > 0 && st.Retry.ExitCodes[0].From < 0 })},
	{Key: "a column in shards.weights", Level: 7, Used: inAnyStage(func(st *StageSpec) bool { return st.WeightColumn != "" })},
	SendingOwnFiles,
	Linking,
	FolderResults,
	SeveralFileStages,
	KeptHeadings,
	NameInAnyScript,
}

// Optional is the feature of results that need not match a file.
var Optional = Feature{Key: "optional_results", Level: 4, Used: (*Spec).hasOptionalResults}

// KeepFinished is the feature of a retry that spares the finished shards of later stages.
var KeepFinished = Feature{Key: "retry --keep-finished", Level: 8}

// ScheduleEdit is the feature of replacing a schedule only if nobody else has changed it.
var ScheduleEdit = Feature{Key: "editing a schedule", Level: 8}

// Typed is the feature of marking the job of a typed command.
var Typed = Feature{Key: "the mark of a typed command", Level: 6, Used: func(s *Spec) bool { return s.FromCommand }}

// MarkedRun is the feature of Spec.FromRun. No job is refused for it: below its level, the command leaves it out.
var MarkedRun = Feature{Key: "the mark of lanjobs run", Level: 8, Used: func(s *Spec) bool { return s.FromRun }}

// NamedRecipe is the feature of Spec.Recipe. Like MarkedRun, it is left out below its level.
var NamedRecipe = Feature{Key: "the name of a job's recipe", Level: 8, Used: func(s *Spec) bool { return s.Recipe != "" }}

// MissingCode is the feature of an exit code that says that the machine lacks a program.
var MissingCode = Feature{Key: "missing in exit_codes", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return st.Retry.ExitCodes.HasMissing() })}

func inAnyStage(uses func(*StageSpec) bool) func(*Spec) bool {
	return func(s *Spec) bool {
		for i := range s.Stages {
			if uses(&s.Stages[i]) {
				return true
			}
		}
		return false
	}
}

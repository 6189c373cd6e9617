package task

import (
	"slices"
	"strings"
)

// This file is the table of what the levels 4 to 16 have added. Apply needs it to replay old logs, so never add to it, and never change it.
// Other code assumes OldestLevel.
//
// The order of the two lists is fixed, because Newest returns the first feature of the highest level, and refusals name it. The named
// features follow by level. One that is in neither list is checked where it is used.
// A change that concerns only one package, such as a rule of Apply in fsm, has its Feature there.

// Features lists the keys that jobs have gained at these levels.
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
	SuccessAfterStop,
	Checkpointing,
	AutoSaving,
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
	Execs, // before StartingOnce, which an exec uses too
	StartingOnce,
	MountedWorkdir,
	StrictDefaults,
	FolderEntries,
}

// NextItem is the feature of taking items or numbers one by one.
var NextItem = Feature{Key: "lanjobs task next", Level: 4}

// Optional is the feature of results that need not match a file.
var Optional = Feature{Key: "optional_results", Level: 4, Used: (*Spec).hasOptionalResults}

// FileFacts is what earlier versions cannot store about files: their dates, what patterns of results left out, and the files of failed
// tasks.
var FileFacts = Feature{Key: "a file's date", Level: 4}

// Update is the feature of giving a stored job a corrected spec.
var Update = Feature{Key: "retry --update", Level: 4}

// After is the feature of a schedule that runs after another job.
var After = Feature{Key: "schedule.after", Level: 5, Used: func(s *Spec) bool { return s.Follows() != "" }}

// Ahead is the feature by which a machine gets very short shards before it has a slot for them. It can then start one after the other
// without waiting for the leader, and report many in one log entry.
var Ahead = Feature{Level: 5}

// GPUs is the feature that a cluster needs before its ledger may store GPUs.
var GPUs = Feature{Key: "a machine's GPUs", Level: 5}

// PerMachine is the feature that lets a queue limit its shards on each machine.
var PerMachine = Feature{Key: "--per-machine", Level: 5}

// LongList is the feature of a spec whose items take its JSON beyond MaxSpecBytes.
var LongList = Feature{Key: "a list of more than 4 MiB", Level: 5}

// Upgrades is the feature of lanjobs upgrade.
var Upgrades = Feature{Key: "lanjobs upgrade", Level: 5}

// Yielding is the feature of giving a machine rules for when it yields.
var Yielding = Feature{Key: "lanjobs node yield", Level: 5}

// ReleaseReasons is the feature that events say why a machine has released an attempt.
var ReleaseReasons = Feature{Level: 6}

// Typed is the feature of marking the job of a typed command.
var Typed = Feature{Key: "the mark of a typed command", Level: 6, Used: func(s *Spec) bool { return s.FromCommand }}

// MissingCode is the feature of an exit code that says that the machine lacks a program.
var MissingCode = Feature{Key: "missing in exit_codes", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return st.Retry.ExitCodes.HasMissing() })}

// TypedLacks is the feature of storing what a machine has lacked as a Need. Below its level, only the outcome's message says so.
var TypedLacks = Feature{Level: 6}

// Parameters is the feature of a job file with the key params.
var Parameters = Feature{Key: "params", Level: 6, Used: func(s *Spec) bool { return len(s.Params) > 0 }}

// CellParts is the feature of variables that hold a part of a cell.
var CellParts = Feature{Key: "a part of a cell, as in {file.},", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return slices.ContainsFunc(st.NewVars, st.HasPartVar) })}

// Removal is the feature of deleting a job before its time.
var Removal = Feature{Key: "deleting a job", Level: 6}

// Comparing is the feature of giving a shard only to machines that have the same files as the submitting one.
var Comparing = Feature{Key: "placement.same_files", Level: 6, Used: inAnyStage(func(st *StageSpec) bool { return st.SameFiles != nil })}

// Waking is the feature of waking machines for their work.
var Waking = Feature{Key: "--wake auto", Level: 6}

// ItemOutput is the feature of Printed.
var ItemOutput = Feature{Level: 7}

// MachineFailures is the feature that a machine's failure uses no attempt, whatever the machine has lacked.
var MachineFailures = Feature{Level: 7}

// WaitingHome is the feature of Home.Waits.
var WaitingHome = Feature{Key: "a command that waits for the results", Level: 7, Used: func(s *Spec) bool { return s.Home.Waits }}

// Delivering is the feature that the ledger knows which results their owner has downloaded.
var Delivering = Feature{Key: "marking results as delivered", Level: 7}

// ScheduledLine is the feature of lanjobs run --schedule.
var ScheduledLine = Feature{Key: "--schedule", Level: 7, Used: func(s *Spec) bool { return s.Line != "" || s.Parent != Parent{} }}

// Preferring is the feature of giving a shard to the machines whose files differ least from those of the submitting one.
var Preferring = Feature{Key: "placement.prefer_same_files", Level: 7, Used: inAnyStage((*StageSpec).PrefersFiles)}

// Piping is the feature of giving a task standard input.
var Piping = Feature{Key: "stdin", Level: 7, Used: inAnyStage(func(st *StageSpec) bool { return st.ItemIsStdin })}

// Speeds is the feature of measuring attempts and machines, and of moving attempts to faster machines.
var Speeds = Feature{Level: 7}

// KeepFinished is the feature of a retry that spares the finished shards of later stages.
var KeepFinished = Feature{Key: "retry --keep-finished", Level: 8}

// ScheduleEdit is the feature of replacing a schedule only if nobody else has changed it.
var ScheduleEdit = Feature{Key: "editing a schedule", Level: 8}

// MarkedRun is the feature of Spec.FromRun.
var MarkedRun = Feature{Key: "the mark of lanjobs run", Level: 8, Used: func(s *Spec) bool { return s.FromRun }}

// NamedRecipe is the feature of Spec.Recipe.
var NamedRecipe = Feature{Key: "the name of a job's recipe", Level: 8, Used: func(s *Spec) bool { return s.Recipe != "" }}

// Scores is the feature of comparing machines by Probe.Score and Probe.TotalScore, and of learning whether the items of a list get heavier.
var Scores = Feature{Level: 8}

// LeaveRunning is the feature that the programs of a successful task live on.
var LeaveRunning = Feature{Key: "leave_running", Level: 9, Used: inAnyStage(func(st *StageSpec) bool { return st.LeaveRunning })}

// Leftovers is the feature of Report.Killed.
var Leftovers = Feature{Level: 9}

// Linking is the feature of StageSpec.Links.
var Linking = Feature{Key: "a link in node_modules", Level: 9, Used: inAnyStage(func(st *StageSpec) bool { return len(st.Links) > 0 })}

// SendingOwnFiles is the feature of OwnFiles.
var SendingOwnFiles = Feature{Key: "a placeholder in files", Level: 9, Used: inAnyStage((*StageSpec).HasOwnFiles)}

// Reporting is the feature of files that come back whether their task succeeds or fails.
var Reporting = Feature{Key: "reports", Level: 9, Used: inAnyStage(func(st *StageSpec) bool { return len(st.Reports)+len(st.NamedFiles) > 0 })}

// NamedProject is the feature of Home.Project.
var NamedProject = Feature{Key: "the folder of a job with reports", Level: 10, Used: func(s *Spec) bool { return s.Home.Project != "" }}

// SuccessAfterStop is the feature that a job says whether a task can succeed after it was told to stop: the key on_stop, and Outcome.AfterStop.
var SuccessAfterStop = Feature{Key: "on_stop", Level: 10, Used: inAnyStage(func(st *StageSpec) bool { return st.OnStop != "" })}

// StartingOnce is the feature of OnStopFail and of Report.NotBegun. An earlier release would take the value for auto.
var StartingOnce = Feature{Key: "on_stop: fail", Level: 13, Used: inAnyStage((*StageSpec).StartsOnce)}

// Checkpointing is the feature of checkpoints that include files, and of the warnings about those that leave files behind.
var Checkpointing = Feature{Key: "checkpoint_files", Level: 11, Used: inAnyStage((*StageSpec).ChoosesCheckpointFiles)}

// AutoSaving is the feature of checkpoints that need no call, and of the warnings about tasks that have none.
var AutoSaving = Feature{Key: "checkpoint_every", Level: 12, Used: inAnyStage(func(st *StageSpec) bool { return st.CheckpointEvery != 0 })}

// DroppedResults is the feature that a job warns of files and outputs that a task has made and nobody gets, and of Report.Dropped.
var DroppedResults = Feature{Level: 11}

// ContainerLosses is the feature of Dropped.Unmounted and Dropped.Rescued, and of their warnings.
var ContainerLosses = Feature{Level: 12}

// NameInAnyScript is the feature of a job or schedule whose name is not ASCII, or that runs after such a job.
var NameInAnyScript = Feature{Key: "a job name with letters other than a-z", Level: 11, Used: func(s *Spec) bool {
	return !IsASCII(s.Name) || !IsASCII(s.Follows())
}}

// KeptHeadings is the feature of StageSpec.Headings.
var KeptHeadings = Feature{Key: "the headings of a table", Level: 11, Used: inAnyStage(func(st *StageSpec) bool { return len(st.Headings) > 0 })}

// MountedWorkdir is the feature of StageSpec.WorkdirMounts.
var MountedWorkdir = Feature{Key: "the mount point of a workdir", Level: 14, Used: inAnyStage(func(st *StageSpec) bool { return len(st.WorkdirMounts) > 0 })}

// RepeatedWork is the feature that a job names the work that has run more than once in a workdir, and of Report.Changed.
var RepeatedWork = Feature{Level: 11}

// UntouchedInputs is the feature that a common input which a task has not written gives way to a file that a task has made.
var UntouchedInputs = Feature{Key: "an input that is passed on as a result", Level: 11}

// FolderResults is the feature that a result may be a folder. A job needs it only if it says so, with a final slash.
var FolderResults = Feature{Key: "a folder as a result", Level: 11, Used: inAnyStage(func(st *StageSpec) bool {
	return slices.ContainsFunc(st.Results, func(pattern string) bool { return strings.HasSuffix(pattern, "/") })
})}

// SeveralFileStages is the feature of StageSpec.MoreFilesFrom.
var SeveralFileStages = Feature{Key: "several stages in files.from", Level: 11, Used: inAnyStage(func(st *StageSpec) bool { return len(st.MoreFilesFrom) > 0 })}

// WholeCheckpoints is the feature of CheckpointFiles.Links and UnsavedJournal.
var WholeCheckpoints = Feature{Level: 12}

// CancellingTasks is the feature of cancelling some tasks of a job while the others go on.
var CancellingTasks = Feature{Key: "cancelling single tasks", Level: 13}

// CancelledFiles is the feature that a cancelled task keeps its files, and of Report.FilesFollow.
var CancelledFiles = Feature{Key: "keeping the files of cancelled tasks", Level: 13}

// AbsoluteLinks is the feature of CheckpointLink.Base.
var AbsoluteLinks = Feature{Key: "an absolute link in a checkpoint", Level: 13}

// EarlierCheckpoints is the feature of CheckpointSave.AfterStop, for which the ledger keeps the checkpoint before.
var EarlierCheckpoints = Feature{Level: 13}

// Execs is the feature of Spec.Target.
var Execs = Feature{Key: "lanjobs exec", Level: 13, Used: (*Spec).IsExec}

// RevivedFiles is the feature of Report.Deleted, and of CheckpointFiles.Open and Revived.
var RevivedFiles = Feature{Level: 13}

// LongerLimits is the feature that an update gives running attempts a longer timeout or stall_timeout.
var LongerLimits = Feature{Key: "a longer limit for a running task", Level: 13}

// RerunByNumber is the feature that successful tasks can be run again by their numbers, also while their job runs.
var RerunByNumber = Feature{Key: "retry --all with task numbers", Level: 13}

// LowerAtLeast is the feature that an update may lower success.at_least.
var LowerAtLeast = Feature{Key: "an update of success.at_least", Level: 13}

// ReportedWarnings is the feature of Report.Warnings.
var ReportedWarnings = Feature{Level: 13}

// PreviousResults is the feature that a job keeps the result files of the successes that a retry resets.
var PreviousResults = Feature{Key: "keeping the results from before a retry", Level: 14}

// RecordedEdits is the feature that a job records the updates that have changed its work. See Edits.
var RecordedEdits = Feature{Level: 14}

// ConditionalRetry is the feature that a retry names the revision and the time that it is based on.
var ConditionalRetry = Feature{Key: "a retry with revision or seen", Level: 14}

// NamedSurvivors is the feature of Survivors.
var NamedSurvivors = Feature{Level: 14}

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

// StrictDefaults is the feature of a job with the defaults that 0.14.0 has brought. See StageSpec.Strict.
var StrictDefaults = Feature{Key: "a job with the strict defaults", Level: 16, Used: func(s *Spec) bool {
	return s.StartsNoFollowers || s.KeepsResults || s.Umask != 0 || slices.ContainsFunc(s.Stages, func(st StageSpec) bool {
		return st.Strict || st.KeepsWritten || st.WorkdirIsCallers || st.GuardsFiles || len(st.LiteralFiles) > 0
	})
}}

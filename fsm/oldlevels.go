package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
	"lanjobs/task/policy/speed"
)

// This file says which of the levels 1 to 14 a command, a stored field or a rule of Apply needs. Logs of those levels must replay as
// they did, and a member of level 14 must compute the same state. Never add to it, and never change it.

// lowestLevel returns the level of the oldest registered member. Without members, it returns this binary's level.
func (ns *Nodes) lowestLevel() int {
	lowest := 0
	for _, n := range ns.list {
		level := max(n.Info.Level, task.FirstLevel)
		if n.isStartedMember() && (lowest == 0 || level < lowest) {
			lowest = level
		}
	}
	return cmp.Or(lowest, Level)
}

// allHave reports whether at least one member has registered, and the cluster's level has a feature. Unlike Level, which falls back to this
// binary's level without members, it gives the same answer in every version, so Apply may branch on it.
func (ns *Nodes) allHave(f task.Feature) bool {
	return slices.ContainsFunc(ns.list, (*Node).isStartedMember) && ns.Level() >= f.Level
}

// Unsupported returns an error that names the members that are too old for a feature, or nil if all support it. Sleeping members count too.
func (ns *Nodes) Unsupported(f task.Feature) *task.Problem {
	if f.Level <= task.FirstLevel || f.Level <= ns.Level() { // every command of the log comes here, so the usual case copies nothing
		return nil
	}
	var started []task.NodeInfo
	for _, n := range ns.list {
		if n.isStartedMember() {
			started = append(started, n.Info)
		}
	}
	return f.Unsupported(started)
}

// NeedOf returns the feature that all members must support before the leader may use a command. A command that was added after the first level
// declares its feature with a method Needs.
func NeedOf(c Command) task.Feature {
	if later, ok := c.(interface{ Needs() task.Feature }); ok && later.Needs().Level > task.FirstLevel {
		return later.Needs()
	}
	return task.Feature{Level: task.FirstLevel}
}

// levelOfContent returns the lowest level that can store the state of a cluster without a stated level. It may scan all shards.
func (s *State) levelOfContent() int {
	level := max(s.gpuLevel(), s.Cluster.Upgrade.level())
	for j := range s.Jobs.Each {
		level = max(level, j.Spec.newestFeature.Level)
		if level < 4 && j.storesLevel4() {
			level = 4
		}
		if level < task.TypedLacks.Level && j.storesLacks() {
			level = task.TypedLacks.Level
		}
		level = max(level, j.batchLevel())
		if level < task.Delivering.Level && j.storesDeliveries() {
			level = task.Delivering.Level
		}
		if j.storesSpeeds() {
			level = max(level, task.Speeds.Level)
		}
		if j.storesOverrun() {
			level = max(level, namingOverruns.Level)
		}
		if j.waitsForIndirectNeed() {
			level = max(level, orderlyCleanup.Level)
		}
		if j.storesKept() {
			level = max(level, task.KeepFinished.Level)
		}
		if level < task.Reporting.Level && j.storesReports() {
			level = task.Reporting.Level
		}
		if level < task.SuccessAfterStop.Level && j.storesStops() {
			level = task.SuccessAfterStop.Level
		}
		if level < task.Checkpointing.Level && j.storesCheckpointing() {
			level = task.Checkpointing.Level
		}
		if level < task.WholeCheckpoints.Level && j.hasShard((*Shard).storesWholeCheckpoint) {
			level = task.WholeCheckpoints.Level
		}
		if level < task.AbsoluteLinks.Level && j.hasShard((*Shard).storesAbsoluteLink) {
			level = task.AbsoluteLinks.Level
		}
		if level < task.EarlierCheckpoints.Level && j.hasShard((*Shard).storesEarlierCheckpoint) {
			level = task.EarlierCheckpoints.Level
		}
		if level < task.RevivedFiles.Level && j.hasShard((*Shard).storesRevivedFiles) {
			level = task.RevivedFiles.Level
		}
		if level < task.LongerLimits.Level && j.hasShard((*Shard).storesLimits) {
			level = task.LongerLimits.Level
		}
		if len(j.Warnings) > 0 {
			level = max(level, Warnings.Level)
		}
		if level < task.RepeatedWork.Level && j.storesRepeats() {
			level = task.RepeatedWork.Level
		}
		if j.storesReported() {
			level = max(level, task.ReportedWarnings.Level)
		}
		if j.storesContainerLosses() {
			level = max(level, task.ContainerLosses.Level)
		}
		if j.storesDropped() {
			level = max(level, task.DroppedResults.Level)
		}
		if level < task.UntouchedInputs.Level && j.storesUntouched() {
			level = task.UntouchedInputs.Level
		}
		if j.storesWithheld() {
			level = max(level, withholdingSelectively.Level)
		}
		if j.storesSavingWarnings() {
			level = max(level, task.AutoSaving.Level)
		}
		if j.storesExemptions() {
			level = max(level, exemptingItems.Level)
		}
		if level < namingFailedBatches.Level && j.storesFailedBatches() {
			level = namingFailedBatches.Level
		}
		if j.Turn != NoTurn {
			level = max(level, retriesWait.Level)
		}
		if j.MessageDropped {
			level = max(level, separateChannels.Level)
		}
		if j.CancelledBy != "" {
			level = max(level, namingWhoCancelled.Level)
		}
		if level < task.CancellingTasks.Level && j.storesCancels() {
			level = task.CancellingTasks.Level
		}
		if len(j.Previous) > 0 {
			level = max(level, task.PreviousResults.Level)
		}
		if level < task.StrictDefaults.Level && (j.DownloadedUptime != 0 || j.hasShard((*Shard).storesWritten)) {
			level = task.StrictDefaults.Level
		}
		if j.WasLenient {
			level = Adoption.Level
		}
		if j.Edits.Count > 0 {
			level = max(level, task.RecordedEdits.Level)
		}
		if j.After != "" { // an update may have removed the schedule from the job's spec
			level = max(level, task.After.Level)
		}
	}
	if slices.ContainsFunc(s.Alerts.Channels, func(ch *task.Channel) bool { return ch.Strict }) {
		level = Adoption.Level
	}
	if !s.Speeds.Empty() {
		level = max(level, featureOfSpeeds(s.Speeds).Level)
	}
	if s.parts.size > 0 {
		level = max(level, task.LongList.Level)
	}
	if len(s.Alerts.Drops) > 0 {
		level = max(level, separateChannels.Level)
	}
	if s.Removals.isUsed() {
		level = max(level, task.Removal.Level)
	}
	if s.Nodes.UseYield() {
		level = max(level, task.Yielding.Level)
	}
	if s.Nodes.storeCrashBackoff() {
		level = max(level, CrashRows.Level)
	}
	if s.Cluster.OnlyVoter != "" {
		level = max(level, OnlyVoting.Level)
	}
	if s.Cluster.Rewind != nil {
		level = max(level, rewinding.Level)
	}
	if level < exemptingItems.Level {
		level = max(level, s.Keys.level())
	}
	if s.Nodes.UseWake() {
		level = max(level, task.Waking.Level)
	}
	for _, sc := range s.Schedules.list {
		level = max(level, sc.level())
	}
	return level
}

// hasShard reports whether f is true for any shard of the job, including those that a retry has set aside in Stage.Kept.
func (j *Job) hasShard(f func(*Shard) bool) bool {
	for i := range j.Stages {
		st := &j.Stages[i]
		for k := range st.Len() {
			if f(st.At(k)) {
				return true
			}
		}
		if slices.ContainsFunc(st.Kept, func(kept KeptShard) bool { return f(&kept.Shard) }) {
			return true
		}
	}
	return false
}

func (sh *Shard) storesAbsoluteLink() bool { return sh.CheckpointFiles().HasAbsoluteLinks() }

// storesLacks reports whether any attempt in the history of the job's shards records something that its machine lacked (Outcome.Lacks). Storing
// that needs task.TypedLacks.
func (j *Job) storesLacks() bool {
	lacks := func(r task.AttemptRecord) bool { return r.Outcome.Lacks != task.Need{} }
	for i := range j.Stages {
		for k := range j.Stages[i].Len() {
			if slices.ContainsFunc(j.Stages[i].At(k).History(), lacks) {
				return true
			}
		}
	}
	return false
}

// storesLevel4 reports whether the job has something that needs level 4, apart from its spec.
func (j *Job) storesLevel4() bool { return j.Seen || j.hasFileFacts() || j.usesPositions() }

// storesStops reports whether the job stores an outcome or a warning that needs the feature task.SuccessAfterStop.
func (j *Job) storesStops() bool {
	for i := range j.Stages {
		if j.Stages[i].storesStops() {
			return true
		}
	}
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnDoubt })
}

// storesStops reports whether any outcome that the stage stores has AfterStop set.
func (st *Stage) storesStops() bool {
	hasStop := func(sh *Shard) bool {
		return slices.ContainsFunc(sh.History(), func(r task.AttemptRecord) bool { return r.Outcome.AfterStop != "" })
	}
	for k := range st.Len() {
		if hasStop(st.At(k)) {
			return true
		}
	}
	return slices.ContainsFunc(st.Kept, func(kept KeptShard) bool { return hasStop(&kept.Shard) }) ||
		slices.ContainsFunc(st.Setups, func(s Setup) bool { return s.Outcome.AfterStop != "" }) ||
		slices.ContainsFunc(st.Failures, func(f Failures) bool { return f.Lacked.AfterStop != "" })
}

// batchLevel returns the level that members need to store the job's Stage.GaveUp and Extra.Printed, or 0 if neither is set.
func (j *Job) batchLevel() (level int) {
	for i := range j.Stages {
		st := &j.Stages[i]
		if st.GaveUp {
			level = max(level, sampling.Level)
		}
		for k := 0; st.Asked && k < st.Len(); k++ {
			if st.At(k).Printed() != nil {
				level = max(level, task.ItemOutput.Level)
			}
		}
	}
	return level
}

// storesFailedBatches reports whether a shard of the job needs the feature namingFailedBatches.
func (j *Job) storesFailedBatches() bool {
	return j.hasShard(func(sh *Shard) bool { return sh.FailedBatch() != nil })
}

// storesCancels reports whether the job has something that needs task.CancellingTasks or task.CancelledFiles.
func (j *Job) storesCancels() bool {
	isMarked := func(sh *Shard) bool { return sh.WasCancelled() || sh.extra().Coming != nil }
	return j.KeepsFiles || j.hasShard(isMarked)
}

// storesWholeCheckpoint reports whether the shard's checkpoint needs task.WholeCheckpoints.
func (sh *Shard) storesWholeCheckpoint() bool {
	return needsWholeCheckpoints(sh.CheckpointFiles(), sh.extra().Unsaved)
}

// storesCheckpointing reports whether a job has something that needs task.Checkpointing, apart from its spec.
func (j *Job) storesCheckpointing() bool {
	has := func(sh *Shard) bool {
		x := sh.extra()
		return len(x.Checkpoint.Output) > 0 || x.CheckpointFiles != nil || x.Unsaved != task.Unsaved{} || x.ResumedWithout || x.SavedAt != 0
	}
	if j.hasShard(has) {
		return true
	}
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnUnsaved || w.Kind == WarnCheckpointFile })
}

// storesEarlierCheckpoint reports whether the shard needs task.EarlierCheckpoints.
func (sh *Shard) storesEarlierCheckpoint() bool { return sh.extra().Earlier != nil }

// storesRevivedFiles reports whether the shard's checkpoint needs task.RevivedFiles.
func (sh *Shard) storesRevivedFiles() bool { return needsRevivedFiles(sh.CheckpointFiles()) }

// storesSavingWarnings reports whether the job has a warning that needs task.AutoSaving.
func (j *Job) storesSavingWarnings() bool {
	return slices.ContainsFunc(j.Warnings, Warning.IsAboutSaving)
}

// gpuLevel returns the lowest level that can store the nodes' GPUs and the queues' per-machine limits.
func (s *State) gpuLevel() int {
	if slices.ContainsFunc(s.Nodes.list, func(n *Node) bool { return n.GPULabel || n.Info.TellsOfGPUs() }) ||
		slices.ContainsFunc(s.Queues, func(q *Queue) bool { return q.PerMachine != 0 }) {
		return task.GPUs.Level
	}
	return task.FirstLevel
}

// storesReports reports whether a shard of the job stores something that needs task.Reporting.
func (j *Job) storesReports() bool {
	return j.hasShard(func(sh *Shard) bool { return sh.extra().reportCount() > 0 })
}

// storeCrashBackoff reports whether any node's record has crash backoff fields, which need the level of CrashRows.
func (ns *Nodes) storeCrashBackoff() bool {
	return slices.ContainsFunc(ns.list, func(n *Node) bool { return n.Care.Marks != 0 || n.Care.Crashed != 0 })
}

// storesDeliveries reports whether the job stores something that needs task.Delivering.
func (j *Job) storesDeliveries() bool {
	for i := range min(len(j.Stages), len(j.Spec.Stages)) {
		for k := 0; len(j.Spec.Stages[i].Results) > 0 && k < j.Stages[i].Len(); k++ {
			if len(j.Stages[i].At(k).extra().Delivered) > 0 {
				return true
			}
		}
	}
	return false
}

// storesKept reports whether the job has something that needs task.KeepFinished.
func (j *Job) storesKept() bool {
	return slices.ContainsFunc(j.Stages, func(st Stage) bool { return len(st.Kept)+len(st.Places) > 0 })
}

// level returns the lowest level that can store the schedule. A queued run keeps its After field even if the schedule has since been changed to
// run by time.
func (sc *Schedule) level() int {
	if sc.Waiting != nil && sc.Waiting.After != "" {
		return max(sc.Spec.newestFeature.Level, task.After.Level)
	}
	return sc.Spec.newestFeature.Level
}

// level returns the level that the backlogs of the keys need, or 0.
func (ks *Keys) level() (level int) {
	for _, record := range ks.table.Each {
		if record.Backlogs != nil {
			level = keepingBacklogs.Level
		}
		if slices.ContainsFunc(record.Backlogs.all(), func(b backlog) bool { return len(b.Exemptions) > 0 }) {
			return exemptingItems.Level
		}
	}
	return level
}

// storesExemptions reports whether the job has something that needs exemptingItems.
func (j *Job) storesExemptions() bool {
	return slices.ContainsFunc(j.Stages, func(st Stage) bool { return len(st.Exemptions) > 0 })
}

// storesSpeeds reports whether the job has something that needs task.Speeds.
func (j *Job) storesSpeeds() bool {
	return slices.ContainsFunc(j.Stages, func(st Stage) bool { return st.hasUsageStats() })
}

// storesUntouched reports whether the job stores something that needs task.UntouchedInputs.
func (j *Job) storesUntouched() bool {
	return j.hasShard(func(sh *Shard) bool { return len(sh.extra().Untouched) > 0 })
}

// storesWithheld reports whether the job has something that needs withholdingSelectively.
func (j *Job) storesWithheld() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnWithheld })
}

// storesLimits reports whether the shard needs task.LongerLimits.
func (sh *Shard) storesLimits() bool { return sh.OwnLimits() != nil }

// level returns the lowest level that can store u.
func (u *Upgrade) level() int {
	if u.Version == "" && u.Turn == "" {
		return task.FirstLevel
	}
	return task.Upgrades.Level
}

// storesReported reports whether the job has something that needs task.ReportedWarnings.
func (j *Job) storesReported() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnReported || w.Reported != "" })
}

// storesDropped reports whether the job has something that needs task.DroppedResults.
func (j *Job) storesDropped() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Name != "" })
}

// storesContainerLosses reports whether the job has something that needs task.ContainerLosses.
func (j *Job) storesContainerLosses() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnUnmounted || w.Kind == WarnRescued })
}

// storesRepeats reports whether a job has something that needs task.RepeatedWork.
func (j *Job) storesRepeats() bool { return j.hasShard((*Shard).ChangedByBatch) || j.HasRepeatedWork() }

// storesOverrun reports whether the job needs the feature namingOverruns.
func (j *Job) storesOverrun() bool {
	hasOverrun := func(s Share) bool { return s.Overrun != Overrun{} }
	return slices.ContainsFunc(j.Stages, func(st Stage) bool { return slices.ContainsFunc(st.Shares, hasOverrun) })
}

// The features that only this package knows. Package task has the others.

// keepingItemsOfSuccess is the level from which a batch keeps the results of its finished items if it succeeds with a nonzero exit code.
var keepingItemsOfSuccess = task.Feature{Level: 7}

// sparingLostLeases is the feature that only retry.lease_losses limits how often a shard may lose its lease. A bad network or a crowded CPU
// ends each lease after the same time, which looks as if the task had caused it.
var sparingLostLeases = task.Feature{Level: 12}

// sampling is the feature that a stage without any success tries single items. At exactly this level, it stops if they all fail.
var sampling = task.Feature{Level: 7}

// tryingEveryItem is the feature that a failed sample does not stop the stage, because the few good items of a list may be the ones that matter.
var tryingEveryItem = task.Feature{Level: 8}

// namingFailedBatches is the feature of Shard.FailedBatch.
var namingFailedBatches = task.Feature{Level: 12}

// Tying is the feature of jobs that are tied to their caller.
var Tying = task.Feature{Level: 14}

// namingWhoCancelled is the level from which the ledger stores Job.CancelledBy.
var namingWhoCancelled = task.Feature{Level: 12}

// shorteningGrace is the level from which a second cancel with a shorter grace period replaces that of the first.
var shorteningGrace = task.Feature{Level: 13}

// bounding is the level that Entry.Bound needs.
var bounding = task.Feature{Level: 6}

// pruningEvictions is the level from which evictFinishedJobs uses pruneEvictions.
var pruningEvictions = task.Feature{Level: 7}

// orderlyCleanup is the feature that a stage also waits for its indirect dependencies, and that a first cancel never skips a cleanup stage.
var orderlyCleanup = task.Feature{Level: 8}

// CrashRows is the level from which a node reports how often it has crashed in a row, and an unstable node waits longer each time.
var CrashRows = task.Feature{Level: 8}

// OnlyVoting is the feature that the action NodeOnly needs. An older leader would give votes to other machines.
var OnlyVoting = task.Feature{Key: "node promote --only", Level: 11}

// separateChannels is the level from which each channel has its own limit, and the ledger records dropped messages.
var separateChannels = task.Feature{Level: 12}

var (
	// retriesObeyOverlap is the feature that a finished run of a schedule is not retried beside another run.
	retriesObeyOverlap = task.Feature{Level: 9}
	// retriesWait is the feature that such a retry waits for its turn. Without it, the retry is refused.
	retriesWait = task.Feature{Key: "a retry that waits for its turn", Level: 10}
)

// excludingDroppedNodes is the feature that a machine which was dropped from a broadcast gets no shard of the broadcasts that depend on it.
// Otherwise a laptop that has missed "archive" would still run "delete".
var excludingDroppedNodes = task.Feature{Level: 12}

// keepingBacklogs is the feature that keys have backlogs, and that a shards.from stage succeeds if all shards before it were skipped.
var keepingBacklogs = task.Feature{Level: 11}

// exemptingItems is the feature that backlogs and stages store exemptions.
var exemptingItems = task.Feature{Level: 12}

// withholdingSelectively is the feature that a partial stage withholds only the inputs that look like the result of a single task, and names them
// in a warning.
var withholdingSelectively = task.Feature{Level: 12}

// rewinding is the level that Cluster.Rewind needs.
var rewinding = task.Feature{Level: 8}

// Warnings is the feature of Job.Warnings and RegisterNode.Rebooted.
var Warnings = task.Feature{Level: 9}

// namingOverruns is the feature of Share.Overrun.
var namingOverruns = task.Feature{Level: 13}

// What each command needs.

// reportFeatures lists the features that a report may use. The highest level comes first, because Needs returns the first match.
var reportFeatures = []struct {
	feature  task.Feature
	isUsedBy func(task.Report) bool
}{
	{task.CancelledFiles, func(r task.Report) bool { return r.FilesFollow }},
	{task.RevivedFiles, func(r task.Report) bool { return len(r.Deleted) > 0 }},
	{task.StartingOnce, func(r task.Report) bool { return r.NotBegun }},
	{task.ReportedWarnings, func(r task.Report) bool { return len(r.Warnings) > 0 }},
	{task.ContainerLosses, func(r task.Report) bool { return r.Dropped.IsOfContainer() }},
	{task.DroppedResults, func(r task.Report) bool { return r.Dropped != task.Dropped{} }},
	{task.RepeatedWork, func(r task.Report) bool { return len(r.Changed) > 0 }},
	{task.SuccessAfterStop, func(r task.Report) bool { return r.Outcome.AfterStop != "" }},
	{task.Leftovers, func(r task.Report) bool { return r.Killed != "" }},
	{task.ItemOutput, func(r task.Report) bool { return r.Printed != nil }},
	{task.Speeds, func(r task.Report) bool { return r.Usage != task.Usage{} || r.Outcome.End == task.EndMoved }},
	{task.TypedLacks, func(r task.Report) bool { return r.Outcome.Lacks != task.Need{} }},
}

// Needs returns the newest feature that one of the reports uses, or the zero Feature if every version can read them.
func (c *Report) Needs() task.Feature {
	for _, row := range reportFeatures {
		if slices.ContainsFunc(c.Ended, row.isUsedBy) {
			return row.feature
		}
	}
	return task.Feature{}
}

// Needs returns task.NextItem.
func (*Next) Needs() task.Feature { return task.NextItem }

// Needs returns task.CancelledFiles for an automatic cancel, and otherwise the zero Feature.
func (c *CancelJob) Needs() task.Feature {
	if c.Automatic {
		return task.CancelledFiles
	}
	return task.Feature{}
}

// Needs returns task.CancellingTasks.
func (*CancelShards) Needs() task.Feature { return task.CancellingTasks }

// Needs returns task.CancelledFiles.
func (*KeepFiles) Needs() task.Feature { return task.CancelledFiles }

// Needs returns the newest feature that the command's optional fields use, or the zero Feature if it has only Data.
func (c *Checkpoint) Needs() task.Feature {
	if c.Files.HasAbsoluteLinks() {
		return task.AbsoluteLinks
	}
	if c.AfterStop {
		return task.EarlierCheckpoints
	}
	if needsRevivedFiles(c.Files) {
		return task.RevivedFiles
	}
	if needsWholeCheckpoints(c.Files, c.Unsaved) {
		return task.WholeCheckpoints
	}
	if len(c.Output) > 0 || c.Files != nil || c.Unsaved != (task.Unsaved{}) {
		return task.Checkpointing
	}
	return task.Feature{}
}

// Needs returns task.Checkpointing.
func (*NoteCheckpointFile) Needs() task.Feature { return task.Checkpointing }

// Needs returns task.AutoSaving.
func (*NoteObstacle) Needs() task.Feature { return task.AutoSaving }

// Needs returns the level that the command needs.
func (*ShortenToken) Needs() task.Feature { return task.Feature{Level: 6} }

// Needs returns the level that the command needs.
func (c *SetJob) Needs() task.Feature {
	if c.Action == JobSeen {
		return task.Feature{Level: 4}
	}
	return task.Feature{}
}

// Needs returns what the command needs of all members.
func (c *ExpireJob) Needs() task.Feature {
	if c.SetupOf != "" {
		return task.Feature{Key: "setup", Level: 4}
	}
	return task.Feature{}
}

// Needs returns the level that the command needs.
func (c *Renew) Needs() task.Feature {
	if len(c.Full) > 0 {
		return task.Feature{Level: 4}
	}
	return task.Feature{}
}

// Needs returns task.Ahead.
func (*GiveBack) Needs() task.Feature { return task.Ahead }

// Needs returns task.Speeds.
func (*MoveShard) Needs() task.Feature { return task.Speeds }

// Needs returns the level that the command needs.
func (c *Grant) Needs() task.Feature {
	switch {
	case len(c.GPUs) > 0:
		return task.GPUs
	case c.Ahead:
		return task.Ahead
	}
	return task.Feature{}
}

// Needs returns the level that the command needs.
func (c *SetNode) Needs() task.Feature {
	if c.Action == NodeOnly {
		return OnlyVoting
	}
	return task.Feature{}
}

// Needs returns the level that the command needs.
func (c *RegisterNode) Needs() task.Feature {
	if c.Rebooted {
		return Warnings
	}
	if c.Row != nil {
		return CrashRows
	}
	if c.Info.TellsOfGPUs() {
		return task.GPUs
	}
	return task.Feature{}
}

// Needs returns the level that the command needs.
func (c *SetQueue) Needs() task.Feature {
	if c.PerMachine != nil {
		return task.PerMachine
	}
	return task.Feature{}
}

// Needs returns task.NextItem if the command records a Pace.
func (c *Cursor) Needs() task.Feature {
	if c.Timed {
		return task.NextItem
	}
	return task.Feature{}
}

// Needs returns the newest feature that the command's fields use.
func (c *PutResults) Needs() task.Feature {
	if c.Written {
		return task.StrictDefaults
	}
	if c.Untouched {
		return task.UntouchedInputs
	}
	if c.Reports {
		return task.Reporting
	}
	if c.Failed || len(c.LeftOut) > 0 || task.AnyDate(c.Files) {
		return task.FileFacts
	}
	return task.Feature{}
}

// Needs returns task.Delivering.
func (*Deliver) Needs() task.Feature { return task.Delivering }

// Needs returns the level that the command needs.
func (c *CollectJobs) Needs() task.Feature {
	if c.Chosen {
		return task.Feature{Level: 4}
	}
	return task.Feature{}
}

// Needs returns the level that the command needs.
func (*RemoveJob) Needs() task.Feature { return task.Removal }

// Needs returns the newest feature that the command uses, or the zero Feature for a plain retry.
func (c *RetryJob) Needs() task.Feature {
	switch {
	case c.HasSecrets:
		return task.StrictDefaults
	case c.Replaces != "" || c.Seen != 0:
		return task.ConditionalRetry
	case c.KeepFinished:
		return task.KeepFinished
	case c.Parts != 0 || len(c.Spec) > task.MaxSpecBytes:
		return task.LongList
	case len(c.Spec)+len(c.Digest) > 0:
		return task.Update
	}
	return task.Feature{}
}

// Needs returns the level that the command needs.
func (c *FireSchedule) Needs() task.Feature {
	if len(c.Spec)+len(c.Digest) > 0 {
		return task.Parameters
	}
	if c.After != "" {
		return task.After
	}
	return task.Feature{}
}

// Needs returns the level that the command needs.
func (*PutSpecPart) Needs() task.Feature { return task.LongList }

// Needs returns the level that the command needs.
func (c *NoteSpeeds) Needs() task.Feature { return featureOfSpeeds(c.News) }

// featureOfSpeeds returns the feature that storing the speed records in b needs.
func featureOfSpeeds(b speed.Book) task.Feature {
	if b.HasScores() || b.HasPlaces() {
		return task.Scores
	}
	return task.Speeds
}

// Needs returns the newest feature that the job uses.
func (c *SubmitJob) Needs() task.Feature {
	if c.Replaces != "" && c.needs.Level < task.ScheduleEdit.Level {
		return task.ScheduleEdit
	}
	if c.Parts != 0 && c.needs.Level < task.LongList.Level {
		return task.LongList
	}
	return c.needs
}

// Needs returns the feature level that all members must have before the leader may use this command.
func (*SetUpgrade) Needs() task.Feature { return task.Upgrades }

// Needs returns the feature level that all members must have before the leader may use this command.
func (*StepUpgrade) Needs() task.Feature { return task.Upgrades }

// Needs returns the level that the command needs.
func (*ReportWake) Needs() task.Feature { return task.Waking }

// Needs returns the level that the command needs.
func (*WakeNode) Needs() task.Feature { return task.Waking }

// Needs returns the level that the command needs.
func (*NodeWoke) Needs() task.Feature { return task.Waking }

// Needs returns the level that the command needs.
func (*SetYield) Needs() task.Feature { return task.Yielding }

// Needs returns the level that the command needs.
func (*ReportYield) Needs() task.Feature { return task.Yielding }

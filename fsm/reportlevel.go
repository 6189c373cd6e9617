package fsm

import (
	"slices"

	"lanjobs/task"
)

// Releases have added fields to task.Report, which says how an attempt has ended. An older member cannot read them, so the level of a Report
// command depends on which fields are set. The leader clears those that its cluster cannot store (lowerReports in node/leader).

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

package runner

import (
	"lanjobs/task"
	"lanjobs/task/listed"
	"lanjobs/task/runner/preflight"
)

// addListed tells the setup which files must be those of the submitting machine.
func addListed(s *preflight.Request, a *task.Assignment, stage *task.StageSpec) {
	if !listed.Compares(stage) {
		return
	}
	first, items := a.Shard, []string{a.Item}
	if stage.Size > 0 {
		first = min(int(a.Range.Start), len(stage.Items))
		items = stage.Items[first:min(int(a.Range.End), len(stage.Items))]
	}
	if s.Listed = listed.Wanted(stage, s.Node, first, items); listed.Has(stage.Env) && len(stage.Paths) > 0 {
		s.ListedIn = stage.Paths[0]
	}
}

package runner

import (
	"context"
	"slices"
	"sync"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/users"
)

// addListed tells package preflight which files must be those of the submitting machine.
func addListed(s *preflight.Request, a *task.Assignment, stage *task.StageSpec) {
	if !listed.Compares(stage) {
		return
	}
	first, items := a.Shard, []string{a.Item}
	if stage.Size > 0 {
		first = min(int(a.Range.Start), len(stage.Items))
		items = stage.Items[first:min(int(a.Range.End), len(stage.Items))]
	}
	s.Listed = listed.Wanted(stage, s.Node, first, items)
	if listed.Has(stage.Env) && len(stage.Paths) > 0 {
		s.ListedIn = stage.Paths[0]
	}
	if stage.PrefersFiles() && !stage.Broadcast {
		s.Preferred = listed.Preferred(stage, s.Node, first, items)
		s.Preferred.Tolerance = a.Tolerance
	}
}

// setUpComparing finds the program, environment and working directory of a task. It compares the preferred files of a stage only until a
// task of it starts, which may change them.
func (pr *preparer) setUpComparing(ctx context.Context, rec *record, u *users.User, s *preflight.Request, stage *task.StageSpec) (*preflight.Program, error) {
	if !stage.PrefersFiles() || stage.PrefersByItem() {
		return pr.setUp(ctx, rec, u, s)
	}
	key := stageVersion{rec.Assignment.Job, rec.Assignment.Stage, rec.Assignment.SpecDigest}
	if !pr.compared.has(key) {
		found, err := pr.setUp(ctx, rec, u, s)
		if err == nil {
			pr.compared.add(key)
		}
		if err == nil || !pr.compared.has(key) { // otherwise a task has started during the comparison
			return found, err
		}
	}
	s.Preferred = listed.Preference{}
	return pr.setUp(ctx, rec, u, s)
}

type stageVersion struct {
	job    task.JobID
	stage  int
	digest string
}

// maxCompared is how many stages a machine remembers. An older one is compared again.
const maxCompared = 1024

// comparedStages lists the stages for which the files of this machine were close enough to the preferred ones.
type comparedStages struct {
	mu   sync.Mutex
	list []stageVersion
}

func (c *comparedStages) has(key stageVersion) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.list, key)
}

func (c *comparedStages) add(key stageVersion) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.list = append(c.list[max(len(c.list)+1-maxCompared, 0):], key)
}

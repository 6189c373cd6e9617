package fsm

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file keeps shard_key from hiding unfinished work. A skipped shard normally gives a shards.from stage no items, because the job that
// ran the shard has also run those items. If that job ends before it has finished them, they are stored with the shard's key as its backlog.
// The next job that skips the shard takes them over.

// keepingBacklogs is the feature that keys have backlogs, and that a shards.from stage succeeds if all shards before it were skipped.
var keepingBacklogs = task.Feature{Level: 11}

// backlog holds the lines of a shard's output that a later stage has not finished. It stays when it has become empty, so that a retry of
// an old job does not repeat them.
type backlog struct {
	Stage string     // the name of the later stage
	Job   task.JobID // the last job that has had the lines. No other job gets them while it runs
	Lines string
	// The jobs that have lost the lines to a later one have a Job.Seq from FormerStart up to FormerEnd, which is not included.
	FormerStart, FormerEnd int

	Excuses []excuse `wire:"later"` // one for each line; level 12
}

func (b backlog) weight() int64 {
	return int64(len(b.Stage)+len(b.Job)+len(b.Lines)+len(b.Excuses)) + 4*itemSize
}

// backlogs holds the backlogs of one key. It is never changed, because snapshots share it.
type backlogs struct{ List []backlog }

func (bs *backlogs) all() []backlog {
	if bs == nil {
		return nil
	}
	return bs.List
}

// backlog returns the backlog of a key for a later stage.
func (ks *Keys) backlog(key, stage string, uptime task.Millis) (b backlog, exists bool) {
	if ks.find(key, uptime) == "" {
		return backlog{}, false
	}
	all := ks.table.At(ks.at[key]).Backlogs.all()
	i := slices.IndexFunc(all, func(b backlog) bool { return b.Stage == stage })
	if i < 0 {
		return backlog{}, false
	}
	return all[i], true
}

// setBacklog adds or replaces a backlog of a stored key.
func (ks *Keys) setBacklog(key string, b backlog) {
	record := ks.table.Write(ks.at[key])
	ks.weight -= record.weight()
	others := slices.DeleteFunc(slices.Clone(record.Backlogs.all()), func(old backlog) bool { return old.Stage == b.Stage })
	record.Backlogs = &backlogs{append(others, b)}
	ks.weight += record.weight()
}

// level returns the level that the backlogs of the keys need, or 0.
func (ks *Keys) level() (level int) {
	for _, record := range ks.table.Each {
		if record.Backlogs != nil {
			level = keepingBacklogs.Level
		}
		if slices.ContainsFunc(record.Backlogs.all(), func(b backlog) bool { return len(b.Excuses) > 0 }) {
			return excusingItems.Level
		}
	}
	return level
}

// takeBacklog adds the lines that a skipped shard of the earlier stage gives this stage to its list.
func (e stageEdit) takeBacklog(key string, list *excusedList, finder *excuseFinder) {
	b, _ := e.s.Keys.backlog(key, e.spec.Name, e.s.Uptime)
	if b.Lines == "" {
		return
	}
	holder := e.s.Jobs.Get(b.Job)
	belongsToUnfinishedJob := b.Job != e.j.ID && holder != nil && !holder.State.Final()
	if belongsToUnfinishedJob {
		return
	}
	items := splitItems(b.Lines)
	excuses := finder.ofBacklog(key, b)
	for _, item := range items {
		list.add(excuses[item], item)
	}
	if finder != nil { // a backlog of level 11 is about to forget the job that may have tolerated its lines
		b.Excuses = task.Map(items, func(item string) excuse { return excuses[item] })
	}
	if holder != nil && b.Job != e.j.ID {
		b.addFormer(holder.Seq)
	}
	b.Job = e.j.ID
	e.s.Keys.setBacklog(key, b)
}

func (b *backlog) addFormer(seq int) {
	if b.FormerEnd == 0 || seq < b.FormerStart {
		b.FormerStart = seq
	}
	b.FormerEnd = max(b.FormerEnd, seq+1)
}

// checkBacklogs returns an error if a retry would repeat items that another job has taken over. plan is that of the retry.
func (c *RetryJob) checkBacklogs(s *State, j *Job, plan []retryExtent) *task.Problem {
	sparesRunningJobs := c.rerunsByNumber() && s.Nodes.allHave(task.RerunByNumber)
	if (c.All || c.recreatesFiles(j)) && !sparesRunningJobs { // these ask for finished work to be done again
		return nil
	}
	repeatsItems := false // in this stage or after it
	for later := len(j.Stages) - 1; later >= 0; later-- {
		spec := &j.Spec.Stages[later]
		if spec.ShardsFrom == "" {
			continue
		}
		repeatsItems = repeatsItems || plan[later] != retryNothing
		if !repeatsItems {
			continue
		}
		for _, other := range s.backlogsTakenBy(j, later) {
			if !sparesRunningJobs {
				return problemf(task.ErrConflict, "Run the job again instead. It does only what is unfinished.",
					"job %s has taken over the unfinished items of stage %s from job %s, so a retry would run them twice", other, spec.Name, j.ID)
			}
			if taker := s.Jobs.Get(other); taker != nil && !taker.State.Final() {
				return problemf(task.ErrConflict, "Wait for that job first: "+paste.Command("lanjobs wait %s", other),
					"job %s has taken over the unfinished items of stage %s from job %s, so a retry would run them twice at once", other, spec.Name, j.ID)
			}
		}
	}
	return nil
}

// backlogsTakenBy returns the job that has taken over each backlog of a job's shards.from stage, as far as one has.
func (s *State) backlogsTakenBy(j *Job, later int) (takers []task.JobID) {
	spec := &j.Spec.Stages[later]
	from, _ := source(&j.Spec.Spec, spec)
	for k := range j.Stages[from].Len() {
		b, _ := s.Keys.backlog(j.ShardKey(from, k), spec.Name, s.Uptime)
		isFormer := b.FormerStart <= j.Seq && j.Seq < b.FormerEnd && b.Job != j.ID
		if isFormer && j.Shard(from, k).State == task.ShardSucceeded {
			takers = append(takers, b.Job)
		}
	}
	return takers
}

// settleBacklogs notes with each key of an ended job which lines of its shard are unfinished.
func (e jobEdit) settleBacklogs() {
	for later := range e.j.Stages {
		spec := &e.j.Spec.Stages[later]
		if spec.ShardsFrom == "" {
			continue
		}
		from, output := source(&e.j.Spec.Spec, spec)
		isKeyed := e.j.Spec.Stages[from].ShardKey != "" && output != ""
		if !isKeyed || !e.s.Nodes.allHave(keepingBacklogs) {
			continue
		}
		finished := e.s.finishedItems(e.j, later)
		finder := e.s.newExcuseFinder()
		for k := range e.j.Stages[from].Len() {
			if e.j.Shard(from, k).State == task.ShardSucceeded {
				e.settleBacklog(e.j.ShardKey(from, k), later, e.s.unfinishedItems(e.j, later, k, finished), finder)
			}
		}
	}
}

// settleBacklog stores the unfinished lines of one key for a later stage.
func (e jobEdit) settleBacklog(key string, later int, lines []string, finder *excuseFinder) {
	keys, stage := &e.s.Keys, e.j.Spec.Stages[later].Name
	b, exists := keys.backlog(key, stage, e.s.Uptime)
	b.Stage = stage
	b.Excuses = finder.after(e.j.ID, key, b, lines)
	b.Lines = strings.Clone(strings.Join(lines, "\n")) // one line alone would keep the whole output in memory
	if exists {
		keys.setBacklog(key, b)
		return
	}
	if len(lines) == 0 || keys.find(key, e.s.Uptime) != e.j.ID {
		return
	}
	b.Job = e.j.ID
	if e.s.checkSpace(b.weight()) != nil {
		keys.forget(key) // the shard runs again, and makes the lines anew
		return
	}
	keys.setBacklog(key, b)
}

// finishedItems returns the items of a shards.from stage that have succeeded, together with all items that further stages get from them.
func (s *State) finishedItems(j *Job, stage int) map[string]bool {
	st := &j.Stages[stage]
	isFinished := make([]bool, st.Len())
	for k := range isFinished {
		isFinished[k] = st.At(k).State == task.ShardSucceeded
	}
	for _, later := range j.stagesFedBy(stage) {
		finished := s.finishedItems(j, later)
		for k := range isFinished {
			isFinished[k] = isFinished[k] && len(s.unfinishedItems(j, later, k, finished)) == 0
		}
	}
	finished := map[string]bool{}
	for k := range isFinished {
		for _, item := range j.itemsOfShard(stage, k) {
			wasFinished, isRepeated := finished[item]
			finished[item] = isFinished[k] && (wasFinished || !isRepeated)
		}
	}
	return finished
}

// unfinishedItems returns the items that a successful shard gives a later stage, except those in finished.
func (s *State) unfinishedItems(j *Job, later, shard int, finished map[string]bool) []string {
	spec, st := &j.Spec.Stages[later], &j.Stages[later]
	from, output := source(&j.Spec.Spec, spec)
	sh := j.Shard(from, shard)
	b, hasBacklog := s.Keys.backlog(j.ShardKey(from, shard), spec.Name, s.Uptime)
	var items []string
	switch {
	case hasBacklog:
		items = splitItems(b.Lines)
	case st.State == task.StageSkipped && !st.Broken: // it is for a failure, and there was none
	case output == "":
		items = task.Map(sh.Results(), func(f task.File) string { return f.Name })
	default:
		items, _ = sh.outputItems(output)
	}
	return slices.DeleteFunc(items, func(item string) bool { return finished[item] })
}

// stagesFedBy returns the stages that take their shards from a stage.
func (j *Job) stagesFedBy(stage int) (fed []int) {
	for later := stage + 1; later < len(j.Stages); later++ {
		from, _ := source(&j.Spec.Spec, &j.Spec.Stages[later])
		if from == stage {
			fed = append(fed, later)
		}
	}
	return fed
}

// itemsOfShard returns the item of a shard, or those of its batch. Its stage must have a list.
func (j *Job) itemsOfShard(stage, shard int) []string {
	r := j.positionsOf(stage, shard)
	return j.Items(stage)[r.Start:r.End]
}

package fsm

import (
	"cmp"
	"slices"
	"strings"

	"lanjobs/fsm/cow"
	"lanjobs/fsm/ready"
	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file deduplicates work across jobs by shard_key: a shard whose key has already succeeded is skipped. Backlogs and exemptions, further down,
// keep such a skip from hiding unfinished work or spreading a tolerated failure.

// Keys holds the deduplication keys of shards that have succeeded. A key is kept even after its job is deleted.
type Keys struct {
	table    cow.Array[keyRecord] // the keys in the order in which their shards succeeded
	at       map[string]int
	expiries ready.Timers // timers for the expiry of the keys
	weight   int64
}

// keyRecord records that a shard key has succeeded, in which job, and when the record expires.
type keyRecord struct {
	Key   string
	Job   task.JobID
	Until task.Millis // when the key expires, in cluster uptime (State.Uptime)

	Backlogs *backlogs `wire:"later"` // Level 11.
}

const (
	// defaultKeyWindow is how long a shard's deduplication key is kept if the job does not set key_window.
	defaultKeyWindow = 7 * task.Day
	// maxKeys limits the stored deduplication keys. A job that could exceed the limit is refused.
	maxKeys = 4_000_000
	// maxPurgedPerEntry limits how many expired keys one log entry deletes, so that applying an entry stays fast.
	maxPurgedPerEntry = 10_000
	// maxKeyTableLength is the length at which the table of deduplication keys is compacted.
	maxKeyTableLength = 1 << 28
)

// weight returns the bytes that a keyRecord uses, including its index entries.
func (p *keyRecord) weight() int64 {
	n := int64(len(p.Key)+len(p.Job)) + 160
	for _, b := range p.Backlogs.all() {
		n += b.weight()
	}
	return n
}

// Len returns the number of stored deduplication keys.
func (ks *Keys) Len() int { return len(ks.at) }

// limitMessage returns the error text for exceeding the limit on deduplication keys.
func (ks *Keys) limitMessage() string { return tooManyKeys(ks.Len()) }

// find returns the job in which a shard with this key succeeded, or "" if the key is unknown or has expired.
func (ks *Keys) find(key string, uptime task.Millis) task.JobID {
	if i, known := ks.at[key]; known && ks.table.At(i).Until > uptime {
		return ks.table.At(i).Job
	}
	return ""
}

// add records that a shard with this key has succeeded. The record expires after window, or after a default time if window is 0.
func (ks *Keys) add(key string, job task.JobID, uptime, window task.Millis) {
	ks.remove(key)
	if ks.table.Len() >= maxKeyTableLength || ks.expiries.Len() > 2*len(ks.at)+1000 {
		ks.compact()
	}
	p := keyRecord{Key: key, Job: job, Until: uptime + cmp.Or(max(window, 0), defaultKeyWindow)}
	ks.indexOne(ks.table.Len(), &p)
	ks.table.Push(p)
}

// remove deletes a key with its backlogs, if it is stored.
func (ks *Keys) remove(key string) {
	if i, known := ks.at[key]; known {
		ks.weight -= ks.table.At(i).weight()
		delete(ks.at, key)
		ks.table.Delete(i)
	}
}

// removeIfOwnedBy deletes a deduplication key if the given job recorded it, so that a retry of that job runs the shard again.
func (ks *Keys) removeIfOwnedBy(key string, job task.JobID) {
	if i, known := ks.at[key]; known && ks.table.At(i).Job == job {
		ks.remove(key)
	}
}

// purge deletes up to maxPurgedPerEntry expired keys.
func (ks *Keys) purge(uptime task.Millis) {
	for n := 0; n < maxPurgedPerEntry; {
		e, due := ks.expiries.Take(int64(uptime))
		if !due {
			return
		}
		if p := *ks.table.At(e.Place); p.Key != "" && int64(p.Until) == e.At { // ignore the timers of keys that are already deleted
			ks.remove(p.Key)
			n++
		}
	}
}

// compact compacts the table of keys and keeps their order.
func (ks *Keys) compact() {
	old := ks.table
	ks.table = cow.New[keyRecord](0)
	for _, p := range old.Each {
		ks.table.Push(p)
	}
	ks.index()
}

// index rebuilds the lookup indexes from the stored shard keys.
func (ks *Keys) index() {
	ks.at = map[string]int{}
	ks.expiries = ready.Timers{}
	ks.weight = 0
	for i, p := range ks.table.Each {
		ks.indexOne(i, &p)
	}
}

// indexOne adds the record at a table index to the lookup map, the weight and the expiry timers.
func (ks *Keys) indexOne(place int, p *keyRecord) {
	ks.at[p.Key] = place
	ks.weight += p.weight()
	ks.expiries.Add(ready.Entry{At: int64(p.Until), Place: place})
}

// skipIfDone skips a pending shard if a shard with the same deduplication key has succeeded. It returns that shard's job, or "".
func (e stageEdit) skipIfDone(k int) task.JobID {
	if e.s.Keys.Len() == 0 || e.spec.ShardKey == "" {
		return ""
	}
	by := e.s.Keys.find(e.j.ShardKey(e.i, k), e.s.Uptime)
	if by != "" {
		shard := e.shard(k)
		shard.sh.Due = 0
		shard.setShardState(task.ShardSucceeded)
		e.st.ready.Remove(k)
		shard.updateExtra(func(x *Extra) {
			x.SkippedBy = by
			x.dropCheckpoint()
			x.Writes = nil
			x.Saved = nil
		})
	}
	return by
}

// skipDoneShards skips all ready shards of the stage whose deduplication keys show that their work is already done.
func (e stageEdit) skipDoneShards() {
	if e.s.Keys.Len() == 0 || e.spec.ShardKey == "" {
		return
	}
	var g skipGroup
	for k := e.j.NextReady(e.i, 0); k >= 0; k = e.j.NextReady(e.i, k+1) {
		if by := e.skipIfDone(k); by != "" {
			g.add(e, k, by)
		}
	}
	g.flush(e)
}

// skipGroup batches consecutive shards that were skipped because of the same earlier job into one audit event.
type skipGroup struct {
	by     task.JobID
	shards []int
}

// add adds a shard whose work the job by has done. It flushes the group first if the group is about another job.
func (g *skipGroup) add(e stageEdit, shard int, by task.JobID) {
	if by != g.by {
		g.flush(e)
	}
	g.by, g.shards = by, append(g.shards, shard)
}

// flush emits the audit event for the collected shards, if there are any, and empties the group.
func (g *skipGroup) flush(e stageEdit) {
	if len(g.shards) > 0 {
		e.emit(task.EventShardSkip, task.Event{Shards: task.FormatRanges(g.shards), Reason: "the same shard_key succeeded in job " + string(g.by)})
	}
	g.shards = nil
}

// Backlogs keep shard_key from hiding unfinished work. A skipped shard normally gives a shards.from stage no items, because the job that ran the
// shard has also run those items. If that job ends before it has finished them, they are stored with the shard's key as its backlog. The next job
// that skips the shard takes them over.

// backlog holds the lines of a shard's output that a later stage has not finished. Each line is an item of that stage. An empty backlog is kept,
// so that a retry of an old job does not repeat the lines.
type backlog struct {
	Stage string     // the name of the later stage
	Job   task.JobID // the owner: the last job that took the lines. No other job gets them while it runs
	Lines string
	// The former owners, from which a later job has taken the lines, have a Job.Seq in the half-open range [FormerStart, FormerEnd).
	FormerStart, FormerEnd int

	Exemptions []exemption `wire:"later"` // one for each line; level 12
}

func (b backlog) weight() int64 {
	return int64(len(b.Stage)+len(b.Job)+len(b.Lines)+len(b.Exemptions)) + 4*itemSize
}

// backlogs holds the backlogs of one key. It is never changed, because snapshots share it.
type backlogs struct{ List []backlog }

// all returns the list of backlogs. bs may be nil.
func (bs *backlogs) all() []backlog {
	if bs == nil {
		return nil
	}
	return bs.List
}

// backlog returns the backlog that an unexpired key has for the later stage with the given name, and whether there is one.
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

// takeBacklog appends the lines of a skipped shard's backlog to list, the items of this stage, and makes this job the backlog's owner. It does
// nothing while another unfinished job owns the backlog. finder is nil below the level of exemptingItems.
func (e stageEdit) takeBacklog(key string, list *exemptionList, finder *exemptionFinder) {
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
	exemptions := finder.ofBacklog(key, b)
	for _, item := range items {
		list.add(exemptions[item], item)
	}
	if finder != nil { // a backlog of level 11 is about to forget the job that may have tolerated its lines
		b.Exemptions = task.Map(items, func(item string) exemption { return exemptions[item] })
	}
	if holder != nil && b.Job != e.j.ID {
		b.addFormerOwner(holder.Seq)
	}
	b.Job = e.j.ID
	e.s.Keys.setBacklog(key, b)
}

// addFormerOwner widens the range of former owners to include the job with the sequence number seq.
func (b *backlog) addFormerOwner(seq int) {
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
		for _, other := range s.backlogSuccessors(j, later) {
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

// backlogSuccessors returns the jobs that have taken over backlogs from j's shards.from stage with the index later. It has one entry for each such
// backlog, so it may repeat a job.
func (s *State) backlogSuccessors(j *Job, later int) (takers []task.JobID) {
	spec := &j.Spec.Stages[later]
	from, _ := shardSource(&j.Spec.Spec, spec)
	for k := range j.Stages[from].Len() {
		b, _ := s.Keys.backlog(j.ShardKey(from, k), spec.Name, s.Uptime)
		isFormer := b.FormerStart <= j.Seq && j.Seq < b.FormerEnd && b.Job != j.ID
		if isFormer && j.Shard(from, k).State == task.ShardSucceeded {
			takers = append(takers, b.Job)
		}
	}
	return takers
}

// updateBacklogs runs when a job ends. For each successful shard with a key, it stores the output lines that the job's shards.from stages have not
// finished as the key's backlogs.
func (e jobEdit) updateBacklogs() {
	for later := range e.j.Stages {
		spec := &e.j.Spec.Stages[later]
		if spec.ShardsFrom == "" {
			continue
		}
		from, output := shardSource(&e.j.Spec.Spec, spec)
		isKeyed := e.j.Spec.Stages[from].ShardKey != "" && output != ""
		if !isKeyed || !e.s.Nodes.allHave(keepingBacklogs) {
			continue
		}
		finished := e.s.finishedItems(e.j, later)
		finder := e.s.newExemptionFinder()
		for k := range e.j.Stages[from].Len() {
			if e.j.Shard(from, k).State == task.ShardSucceeded {
				e.updateBacklog(e.j.ShardKey(from, k), later, e.s.unfinishedItems(e.j, later, k, finished), finder)
			}
		}
	}
}

// updateBacklog stores lines as the backlog of one key for the stage with the index later. If the ledger has no space for a new backlog, it
// deletes the key instead, so that the shard runs again.
func (e jobEdit) updateBacklog(key string, later int, lines []string, finder *exemptionFinder) {
	keys, stage := &e.s.Keys, e.j.Spec.Stages[later].Name
	b, exists := keys.backlog(key, stage, e.s.Uptime)
	b.Stage = stage
	b.Exemptions = finder.afterJob(e.j.ID, key, b, lines)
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
		keys.remove(key) // the shard runs again, and makes the lines anew
		return
	}
	keys.setBacklog(key, b)
}

// finishedItems maps each item of a shards.from stage to whether it is finished. An item is finished if its shard has succeeded and, recursively,
// all items that later stages get from that shard are finished.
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

// unfinishedItems returns the items that a successful shard feeds to the shards.from stage with the index later, except those that are true in
// finished. shard is an index into the source stage. If the shard's key has a backlog, its lines are the items.
func (s *State) unfinishedItems(j *Job, later, shard int, finished map[string]bool) []string {
	spec, st := &j.Spec.Stages[later], &j.Stages[later]
	from, output := shardSource(&j.Spec.Spec, spec)
	sh := j.Shard(from, shard)
	b, hasBacklog := s.Keys.backlog(j.ShardKey(from, shard), spec.Name, s.Uptime)
	var items []string
	switch {
	case hasBacklog:
		items = splitItems(b.Lines)
	case st.State == task.StageSkipped && !st.Broken: // the stage runs only after a failure, and there was none
	case output == "":
		items = task.Map(task.OnlyFiles(sh.Results()), func(f task.File) string { return f.Name })
	default:
		items, _ = sh.outputItems(output)
	}
	return slices.DeleteFunc(items, func(item string) bool { return finished[item] })
}

// stagesFedBy returns the stages that take their shards from a stage.
func (j *Job) stagesFedBy(stage int) (fed []int) {
	for later := stage + 1; later < len(j.Stages); later++ {
		from, _ := shardSource(&j.Spec.Spec, &j.Spec.Stages[later])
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

// Exemptions keep a failure that success.at_least has tolerated from failing later jobs. The item stays in the backlog of its key and runs again,
// but is exempt: it counts only if it succeeds. Otherwise one dead link among two new ones would fail every night's job.

// exemption says which failures of an item do not count against success.at_least. Each value includes the one before. The numbers are stored.
type exemption uint8

const (
	notExempt        exemption = iota
	exemptHere                 // this stage has tolerated the item's failure in an earlier job
	exemptDownstream           // the item has succeeded here, and reruns only for a tolerated failure in a later stage; the items that it produces inherit this
)

// exemptionList collects the items of a shards.from stage, with an exemption for each item.
type exemptionList struct {
	items      []string
	exemptions []exemption
}

func (l *exemptionList) add(x exemption, items ...string) {
	l.items = append(l.items, items...)
	for range items {
		l.exemptions = append(l.exemptions, x)
	}
}

// storedExemptions returns the exemptions to store in the Stage, or nil if no item is exempt.
func (l *exemptionList) storedExemptions() []exemption {
	if len(l.exemptions) == 0 || slices.Max(l.exemptions) == notExempt {
		return nil
	}
	return l.exemptions
}

// exemptionsOfShard returns the exemption of each of a shard's items, or nil if its stage has none.
func (j *Job) exemptionsOfShard(stage, shard int) []exemption {
	all := j.Stages[stage].Exemptions
	if len(all) == 0 {
		return nil
	}
	r := j.positionsOf(stage, shard)
	if r.Start < 0 || r.Start >= r.End || r.End > int64(len(all)) { // only in a damaged snapshot
		return nil
	}
	return all[r.Start:r.End]
}

// exemptItemCount returns the number of a shard's items whose failure does not count against success.at_least.
func (j *Job) exemptItemCount(stage, shard int) (n int64) {
	for _, x := range j.exemptionsOfShard(stage, shard) {
		if x != notExempt {
			n++
		}
	}
	return n
}

// inheritedExemption returns the exemption that a later stage's items inherit from the shard that produced them. It is exemptDownstream only if
// all of the shard's items are, because a batch does not record which item has produced a line.
func (j *Job) inheritedExemption(stage, shard int) exemption {
	own := j.exemptionsOfShard(stage, shard)
	if len(own) > 0 && slices.Min(own) == exemptDownstream {
		return exemptDownstream
	}
	return notExempt
}

// exemptionFinder computes the exemptions of the items in backlogs. It caches them for each stage, so that it scans a stage only once.
type exemptionFinder struct {
	s     *State
	cache map[stageOfJob]map[string]exemption
}

type stageOfJob struct {
	job   task.JobID
	stage string
}

// newExemptionFinder returns a finder with an empty cache, or nil if a member is too old for exemptingItems.
func (s *State) newExemptionFinder() *exemptionFinder {
	if !s.Nodes.allHave(exemptingItems) {
		return nil
	}
	return &exemptionFinder{s, map[stageOfJob]map[string]exemption{}}
}

// ofBacklog returns the exemption of each item in a key's backlog. Level 11 stored none, so they are then computed from the backlog's first and
// last owner, if those jobs still exist. f may be nil.
func (f *exemptionFinder) ofBacklog(key string, b backlog) map[string]exemption {
	if f == nil || b.Lines == "" {
		return nil
	}
	exemptions := map[string]exemption{}
	first := f.s.Keys.find(key, f.s.Uptime)
	for i, item := range splitItems(b.Lines) {
		if i < len(b.Exemptions) {
			exemptions[item] = b.Exemptions[i]
		} else {
			exemptions[item] = max(f.byItem(first, b.Stage)[item], f.byItem(b.Job, b.Stage)[item])
		}
	}
	return exemptions
}

// afterJob returns the exemptions to store with backlog b after a job has ended, one for each line in left, the lines still unfinished. Each is
// the higher of the line's earlier exemption and the one from this job. f may be nil.
func (f *exemptionFinder) afterJob(job task.JobID, key string, b backlog, left []string) []exemption {
	if f == nil || len(left) == 0 {
		return nil
	}
	old := f.ofBacklog(key, b)
	earned := f.byItem(job, b.Stage)
	return task.Map(left, func(item string) exemption { return max(old[item], earned[item]) })
}

// byItem returns the exemption that each item gets from its outcome in the named shards.from stage of a job. An item that occurs twice gets the
// lower one. The result is cached, and is nil if the job was deleted.
func (f *exemptionFinder) byItem(job task.JobID, name string) map[string]exemption {
	earned, isKnown := f.cache[stageOfJob{job, name}]
	j := f.s.Jobs.Get(job)
	if isKnown || j == nil {
		return earned
	}
	stage := j.Spec.Stage(name)
	if stage < 0 || j.Spec.Stages[stage].ShardsFrom == "" {
		return nil
	}
	earned = map[string]exemption{}
	for k, x := range f.byShard(j, stage) {
		for _, item := range j.itemsOfShard(stage, k) {
			other, isRepeated := earned[item]
			if !isRepeated || x < other {
				earned[item] = x
			}
		}
	}
	f.cache[stageOfJob{job, name}] = earned
	return earned
}

// byShard returns the exemption that each shard of a stage gets from its outcome. An unsuccessful shard of a partial stage is exemptHere. A
// successful shard is exemptDownstream, provided that all its unfinished items in later stages are exempt.
func (f *exemptionFinder) byShard(j *Job, stage int) []exemption {
	st := &j.Stages[stage]
	earned := make([]exemption, st.Len())
	for k := range earned {
		if st.At(k).State == task.ShardSucceeded {
			earned[k] = exemptDownstream
		} else if st.State == task.StagePartial {
			earned[k] = exemptHere
		}
	}
	for _, later := range j.stagesFedBy(stage) {
		finished := f.s.finishedItems(j, later)
		exemptions := f.byItem(j.ID, j.Spec.Stages[later].Name)
		counts := func(item string) bool { return exemptions[item] == notExempt }
		for k := range earned {
			if earned[k] == exemptDownstream && slices.ContainsFunc(f.s.unfinishedItems(j, later, k, finished), counts) {
				earned[k] = notExempt
			}
		}
	}
	return earned
}

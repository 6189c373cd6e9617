package fsm

import (
	"encoding/json"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// story plays one run of a schedule with a random graph of stages, and keeps its own account of what has run.
type story struct {
	*ledger
	dice         *rand.Rand
	stages       []task.StageSpec
	incarnations map[task.NodeID]uint64
	runs         int64          // how often the schedule has fired
	seen         map[string]int // counts the cases that the laws have met

	isStopped bool                         // the job was cancelled, was replaced or has expired since its last retry
	isExcused bool                         // since then it was cancelled again, or its cleanup has run out of time
	owed      map[int]task.Fence           // for each cleanup, the last attempt that has started before it
	undone    map[int]task.Fence           // the last attempt of each cleanup
	started   map[int]map[int][]task.Fence // the attempts of each stage and shard that a machine has confirmed
	given     map[task.Fence][]string      // the inputs of each attempt
	promised  map[int]map[string]int       // the inputs of the finished shards that a retry has promised to keep
}

const (
	storyJob      = "s-1"
	storyDeadline = 2 * task.Hour
)

var storyNodes = []task.NodeID{"a", "b"}

func newStory(t *testing.T, seed int64, seen map[string]int) *story {
	y := &story{ledger: newLedger(t), dice: rand.New(rand.NewSource(seed)), seen: seen, incarnations: map[task.NodeID]uint64{},
		owed: map[int]task.Fence{}, undone: map[int]task.Fence{}, started: map[int]map[int][]task.Fence{},
		given: map[task.Fence][]string{}, promised: map[int]map[string]int{}}
	for i := range 3 + y.dice.Intn(4) {
		y.addStage()
		y.started[i] = map[int][]task.Fence{}
	}
	for _, id := range storyNodes {
		y.restart(id)
	}
	data, _ := json.Marshal(task.Spec{Name: "s", Queue: "default", Retain: task.Day, Deadline: storyDeadline, Stages: y.stages,
		Schedule: &task.Schedule{Cron: "* * * * *", Timezone: "UTC", Overlap: task.OverlapReplace, Missed: task.MissedOnce}})
	y.ok(0, &SubmitJob{Job: "unused", Spec: data, Digest: data}, y.nextRun())
	return y
}

func (y *story) nextRun() *FireSchedule {
	y.runs++
	c := due("s", y.runs)
	c.Due += 1 << 40 // after the submit
	return c
}

func (y *story) job() *Job { return y.s.Jobs.Get(storyJob) }

func (y *story) oneIn(n int) bool { return y.dice.Intn(n) == 0 }

// needs reports whether a stage needs another, directly or not.
func (y *story) needs(stage, other int) bool {
	return other < stage && dependsOn(&task.Spec{Stages: y.stages}, stage, other)
}

func (y *story) addStage() {
	i := len(y.stages)
	y.stages = append(y.stages, stage("s"+itoa(i), 1+y.dice.Intn(3)))
	st := &y.stages[i]
	st.Retry.Attempts, st.Results = 1, []string{"*"}
	st.Strict = y.oneIn(2)
	if !y.oneIn(3) {
		st.Success.Count = 1
	}
	for k := range i {
		if y.oneIn(4) || k == i-1 && !y.oneIn(4) {
			st.Needs = append(st.Needs, y.stages[k].Name)
		}
	}
	if len(st.Needs) == 0 {
		return
	}
	if y.oneIn(2) {
		st.Shards, st.ShardsFrom = 0, y.someNeed(i)+[]string{"", ".list"}[y.dice.Intn(2)]
		st.Size = []int{0, 0, 0, 2}[y.dice.Intn(4)]
	}
	if y.oneIn(8) {
		st.FilesFrom = y.someNeed(i)
	}
	if y.oneIn(3) {
		st.When = []task.When{task.WhenAlways, task.WhenAlways, task.WhenFailure}[y.dice.Intn(3)]
	}
	if st.When != task.WhenSuccess && !y.oneIn(3) {
		st.Undoes = []string{y.someNeed(i)}
	}
}

// someNeed returns the name of a stage that a stage needs, directly or not.
func (y *story) someNeed(stage int) string {
	for {
		if other := y.dice.Intn(stage); y.needs(stage, other) {
			return y.stages[other].Name
		}
	}
}

func (y *story) step() {
	switch n := y.dice.Intn(120); {
	case n < 2:
		y.cancel()
	case n < 3:
		y.replace()
	case n < 4 || n < 10 && y.job().Closing && y.oneIn(3):
		y.passTimeLimit()
	case n < 6:
		y.loseMachine()
	case n < 9:
		y.elect()
	case n < 14 || y.job().State.Final():
		y.retry()
	case n < 20:
		y.withLease(y.confirm)
	case n < 65:
		y.withLease(y.finish)
	default:
		y.grant()
	}
}

func (y *story) cancel() {
	if y.isStopped { // it is the second
		y.isExcused = true
	}
	y.stop("cancels", &CancelJob{Job: storyJob})
}

func (y *story) replace() {
	y.stop("replacements", y.nextRun())
}

func (y *story) stop(kind string, c Command) {
	if !y.isStopped && !y.job().State.Final() {
		y.isStopped = true
		y.seen[kind]++
	}
	y.ok(0, c)
}

// passTimeLimit lets the job reach its deadline, or its cleanup run out of time.
func (y *story) passTimeLimit() {
	at, hasLimit := y.job().expiry()
	if !hasLimit {
		return
	}
	y.pass(&Entry{Idle: max(at-y.s.Uptime, 0)})
	if y.isStopped {
		y.isExcused = true
		y.seen["cleanup timeouts"]++
	}
	y.stop("deadlines", &ExpireJob{Job: storyJob})
}

// pass applies an entry that only moves the clocks.
func (y *story) pass(entry *Entry) {
	y.i++
	entry.Wall = y.s.Wall
	y.s.ApplyEntry(y.i, entry)
}

// loseMachine restarts a machine without its tasks, or lets all leases run out.
func (y *story) loseMachine() {
	had := y.s.Leases.Len()
	if y.oneIn(2) {
		y.restart(storyNodes[y.dice.Intn(len(storyNodes))])
	} else {
		for range (task.DefaultTTL + task.AssignTTL) / MaxElapsed {
			y.pass(&Entry{Elapsed: MaxElapsed})
		}
		y.expire()
	}
	y.seen["lost leases"] += had - y.s.Leases.Len()
}

func (y *story) restart(id task.NodeID) {
	y.incarnations[id]++
	y.ok(0, nodeAt(string(id), y.incarnations[id], Level))
}

// elect goes on with a leader that has its state from a snapshot.
func (y *story) elect() {
	y.s = reread(y.t, y.s)
	y.ok(0, &Elected{Node: storyNodes[y.dice.Intn(len(storyNodes))], Term: y.s.Cluster.Term + 1})
	if y.job().storesKept() {
		y.seen["elections with kept shards"]++
	}
}

func (y *story) retry() {
	c := &RetryJob{Job: storyJob, All: y.oneIn(4), FromStart: y.oneIn(6), KeepFinished: !y.oneIn(3)}
	if y.oneIn(2) {
		c.Stage = y.stages[y.dice.Intn(len(y.stages))].Name
	}
	if runs := y.s.Schedules.runs[y.job().Schedule]; y.job().State.Final() && len(runs) > 0 { // the retry would be refused beside it
		y.do(0, &CancelJob{Job: y.s.Jobs.BySeq(runs[0]).ID})
	}
	if y.retryAsAnnounced(c) {
		y.isStopped, y.isExcused = false, false
	}
}

func (y *story) grant() {
	j := y.job()
	for _, i := range y.dice.Perm(len(y.stages)) {
		if j.Grantable(i) == 0 {
			continue
		}
		k := j.NextReady(i, 0)
		g := grant(storyJob, i, k)
		g.Node = storyNodes[y.dice.Intn(len(storyNodes))]
		g.Incarnation = y.incarnations[g.Node]
		results, _ := y.do(0, g)
		if results[0].Err != nil || results[0].Fences[0] == 0 { // the machine is full
			return
		}
		fence := results[0].Fences[0]
		y.checkRunsAlone(i)
		y.checkIsPrepared(i)
		y.given[fence] = y.inputs(i, k)
		if y.stages[i].When != task.WhenSuccess {
			y.undone[i] = fence
		}
		return
	}
}

func (y *story) withLease(f func(*Lease)) {
	leases := slices.Concat(y.s.Leases.Of("a"), y.s.Leases.Of("b"))
	slices.SortFunc(leases, func(a, b *Lease) int { return int(a.Fence) - int(b.Fence) })
	if len(leases) > 0 {
		f(leases[y.dice.Intn(len(leases))])
	}
}

// confirm starts the task of an attempt. From then on, the cleanups of its stage are owed.
func (y *story) confirm(l *Lease) {
	y.ok(0, &Renew{Node: l.Node, Incarnation: y.incarnations[l.Node], Fences: []task.Fence{l.Fence}})
	stage := l.Ref.Stage
	if !y.job().Stops(stage) { // a task that gets the order to stop may have done harm, but has not cleaned up
		y.started[stage][l.Ref.Shard] = append(y.started[stage][l.Ref.Shard], l.Fence)
	}
	for cleanup, spec := range y.stages {
		if spec.When != task.WhenSuccess && y.needs(cleanup, stage) {
			y.owed[cleanup] = max(y.owed[cleanup], l.Fence)
		}
	}
}

// finish runs an attempt to its end. What it produces is usually, but not always, the same as the last time.
func (y *story) finish(l *Lease) {
	y.confirm(l)
	stage, shard, fails := l.Ref.Stage, l.Ref.Shard, y.oneIn(4)
	r, isBatch := y.job().RangeOf(stage, shard)
	name := y.job().Item(stage, shard)
	if name == "" {
		name = itoa(shard)
	}
	for at := r.Start; at < r.End; at++ {
		y.ok(0, &Next{l.Ref, l.Fence, task.Step{Position: at}})
	}
	report := exit(storyJob, stage, shard, l.Fence, 0)
	report.Node = l.Node
	switch {
	case fails && !isBatch:
		y.ok(0, &Checkpoint{Ref: l.Ref, Fence: l.Fence, Seq: uint64(l.Fence), Data: []byte("half")})
		fallthrough
	case fails:
		report.Ended[0].Outcome.ExitCode = 1
	default:
		content := []string{"1", "1", "1", "2"}[y.dice.Intn(4)]
		lines := []string{name, name, name, name + "\nx", "x", ""}[y.dice.Intn(6)]
		y.do(0, &PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{file(name, content)}, Final: true}) // a duplicate item may have other content
		report.Ended[0].Outputs = []task.KV{{Name: "list", Value: lines}}
	}
	y.ok(0, report)
}

// inputs returns the items of a shard, with the content of those that are files.
func (y *story) inputs(stage, shard int) []string {
	j := y.job()
	return task.Map(itemsOf(j, stage, shard), func(item string) string {
		if source := j.Spec.Stage(y.stages[stage].ShardsFrom); source >= 0 {
			f, _ := FindFile(j.Stages[source].Results(), item)
			return item + "=" + string(f.Sum)
		}
		return item
	})
}

// freshList returns the items that a shards.from stage would get now.
func (y *story) freshList(stage int) (items []string) {
	j := y.job()
	name, output, _ := strings.Cut(y.stages[stage].ShardsFrom, ".")
	source := j.Spec.Stage(name)
	if output == "" {
		return task.Map(j.Stages[source].Results(), func(f task.File) string { return f.Name })
	}
	for _, k := range j.InOrder(source) {
		if sh := j.Shard(source, k); sh.State == task.ShardSucceeded && len(sh.Outputs()) > 0 {
			items = append(items, strings.Fields(sh.Outputs()[0].Value)...)
		}
	}
	return items
}

//go:build e2e && linux

package chaos

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// An owner waits only for a while for what a fault may rightly prevent. The faults go on until each such thing has happened in some job.
const (
	ownersPatience = 3 * time.Second
	startPatience  = 10 * time.Second // a task may have to wait for a slot
)

// owner is the person who deals with the single tasks of one job of Tended.
type owner struct {
	*chaosRun
	job  task.JobID
	from int       // the position of the job's first line
	spec task.Spec // with all updates so far
}

// tend submits a job of Tended, does each action to it, and waits for its end. Once the run is stuck, each step returns at once.
func (r *chaosRun) tend(dice *rand.Rand) {
	o := &owner{chaosRun: r, from: r.Ledger.Mark()}
	o.job = r.submit(chaostest.Tended, dice)
	if o.job == "" || !r.request("GET", o.path("spec?format=json"), nil, &o.spec) {
		return
	}
	o.awaitLine(chaostest.Hangs, chaostest.SlowShard, startPatience)
	o.lengthen()
	o.cancel(chaostest.ResumedShard)
	o.cancel(chaostest.HopelessShard)
	o.rerun()
	o.fetchKept(chaostest.ResumedShard)
	o.fetchKept(chaostest.HopelessShard)
	o.awaitLine(chaostest.Outlasts, chaostest.SlowShard, chaostest.OutlastsAfter)
	o.within(ownersPatience, o.measure)
	o.exec()
	o.act(chaostest.Retry, chaostest.ResumedShard, 0, "retry", apitype.RetryBody{Shards: only(chaostest.ResumedShard)})

	steps := []func(){o.finish, o.passOver} // success.at_least falls after the job has failed, or while it runs
	dice.Shuffle(len(steps), func(i, k int) { steps[i], steps[k] = steps[k], steps[i] })
	for _, step := range steps {
		step()
	}
	r.awaitState(o.job, task.JobPartial)
}

func only(shard int) []task.Range { return []task.Range{{First: shard, Last: shard}} }

func (o *owner) path(rest string) string { return fmt.Sprintf("jobs/%s/%s", o.job, rest) }

func (o *owner) shardPath(shard int, rest string) string {
	return o.path(fmt.Sprintf("shards/%s/%d%s", task.DefaultStage, shard, rest))
}

// note puts a line about a shard among those of the tasks.
func (o *owner) note(verb chaostest.Verb, shard int, fence task.Fence, name string) {
	_, err := fmt.Fprintf(o.Ledger.Pipe, "%s %s/%s/%s - 0 %d 0 all 0 %d %s\n", verb, chaostest.Tended, o.job, task.DefaultStage, shard, uint64(fence), name)
	if err != nil {
		o.T.Error(err)
	}
}

// act repeats the request of an action until it is confirmed, and then sends it once more, which must change nothing.
func (o *owner) act(action chaostest.Action, shard int, fence task.Fence, route string, body any) {
	call := harness.Request{Method: "POST", Path: o.path(route), ContentType: "application/json", ID: fmt.Sprintf("%s-%d-%s", action, shard, o.job)}
	call.Body, _ = json.Marshal(body) // the API's own types
	o.note(chaostest.Asks, shard, fence, string(action))
	if o.insist(o.door, call) != nil {
		o.note(chaostest.Gets, shard, fence, string(action))
		o.try(call)
	}
}

// try sends a request once, and returns the answer, or nil if it has failed.
func (o *owner) try(call harness.Request) []byte {
	status, body := o.door().Send(o.over, call, ownersPatience)
	if status == http.StatusBadRequest {
		o.stuck("%s %s is answered with %d %.1000s", call.Method, call.Path, status, body)
	}
	if status/100 != 2 {
		return nil
	}
	return body
}

// awaitLine returns the latest line with a verb from a task of a shard. It has no fence if none has come in time.
func (o *owner) awaitLine(verb chaostest.Verb, shard int, limit time.Duration) (found chaostest.Line) {
	o.within(limit, func() bool {
		for _, l := range o.lines(o.from) {
			if l.Job == o.job && l.Shard == shard && l.Verb == verb {
				found = l
			}
		}
		return found.Fence != 0
	})
	return found
}

// awaitShard waits until a shard has a state. If it is to succeed, and crashes have made it fail, it is retried as in retryBlamed.
func (o *owner) awaitShard(shard int, want task.ShardState) (v apitype.ShardView) {
	o.await(func() string {
		v = apitype.ShardView{}
		o.request("GET", o.shardPath(shard, "?consistency=leader"), nil, &v)
		if v.State == want.String() {
			return ""
		}
		if v.State == task.ShardFailed.String() && isBlamedForCrashes(v) {
			body, _ := json.Marshal(apitype.RetryBody{Shards: only(shard), Dead: true}) // the API's own type
			o.try(harness.Request{Method: "POST", Path: o.path("retry"), ContentType: "application/json", Body: body})
		}
		return fmt.Sprintf("shard %d of job %s is %s, and not %s: %s", shard, o.job, v.State, want, v.Last)
	})
	return v
}

func (o *owner) lengthen() {
	o.spec.Stages[0].Timeout = task.Hour
	spec, _ := json.Marshal(&o.spec) // it was read from JSON
	o.act(chaostest.Lengthen, chaostest.SlowShard, 0, "retry", apitype.RetryBody{Shards: only(chaostest.SlowShard), Dead: true, Spec: spec})
}

func (o *owner) passOver() {
	o.spec.Stages[0].Success = task.Success{Count: chaostest.TendedShards - 1}
	spec, _ := json.Marshal(&o.spec) // it was read from JSON
	o.act(chaostest.PassOver, chaostest.HopelessShard, 0, "retry", apitype.RetryBody{Spec: spec})
}

func (o *owner) cancel(shard int) {
	o.act(chaostest.Cancel, shard, 0, "shards/cancel", apitype.CancelShardsBody{Shards: only(shard)})
}

func (o *owner) rerun() {
	first := o.awaitShard(chaostest.RerunShard, task.ShardSucceeded)
	o.act(chaostest.Rerun, chaostest.RerunShard, first.Fence, "retry", apitype.RetryBody{Shards: only(chaostest.RerunShard), All: true})
}

// finish lets the hanging tasks go on, and waits for all but the hopeless one.
func (o *owner) finish() {
	o.Write(chaostest.GateOf(o.Ledger.Path, o.job), "")
	for shard := range chaostest.TendedShards {
		if shard != chaostest.HopelessShard {
			o.awaitShard(shard, task.ShardSucceeded)
		}
	}
}

// measure asks for the live facts of the slow task, and reports whether they name its process. Its machine may be away.
func (o *owner) measure() bool {
	var live apitype.List[apitype.LiveView]
	_ = json.Unmarshal(o.try(harness.Request{Method: "GET", Path: o.shardPath(chaostest.SlowShard, "/live")}), &live) // without an answer, it stays empty
	for _, facts := range live.Items {
		if facts.Pid != 0 {
			o.note(chaostest.Measures, chaostest.SlowShard, facts.Fence, fmt.Sprint(facts.Pid))
			return true
		}
	}
	return false
}

// exec submits the job of lanjobs exec for the slow task. It is refused if that attempt has ended, or its machine is away.
func (o *owner) exec() {
	target := o.awaitLine(chaostest.Hangs, chaostest.SlowShard, 0).Fence
	if target == 0 {
		return
	}
	spec := task.NewExec(target, []string{o.programs.work})
	spec.Stages[0].Env = []task.KV{{Name: "LEDGER", Value: o.Ledger.Path}, {Name: chaostest.TargetVar, Value: fmt.Sprint(uint64(target))}}
	body, _ := json.Marshal(spec) // it has only plain values
	submit := harness.Request{Method: "POST", Path: "jobs", ContentType: transport.ContentTypeSpec, ID: "exec-" + string(o.job), Body: body}
	isVisit := func(l chaostest.Line) bool { return l.Verb == chaostest.Visits && task.Fence(l.N) == target }
	if o.within(ownersPatience, func() bool { return o.try(submit) != nil }) {
		o.within(ownersPatience, func() bool { return slices.ContainsFunc(o.lines(o.from), isVisit) })
	}
}

// fetchKept waits until a cancelled shard has ended, and fetches the half result of its task. A fault may have taken the only copy.
func (o *owner) fetchKept(shard int) {
	v := o.awaitShard(shard, task.ShardFailed)
	isStoppedTask := func(a apitype.AttemptView) bool { return a.Fence == v.Fence && task.End(a.State) == task.EndCancelled }
	if !slices.ContainsFunc(v.History, isStoppedTask) {
		return
	}
	download := harness.Request{Method: "GET", Path: o.path(fmt.Sprintf("results/%s/%d/out/%[2]d?failed=1", task.DefaultStage, shard))}
	isKept := o.within(ownersPatience, func() bool {
		maker, _ := chaostest.Unsign(o.try(download))
		return maker == v.Fence
	})
	if isKept {
		o.note(chaostest.Keeps, shard, v.Fence, "")
	}
}

package fsm

import (
	"reflect"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

func (l *ledger) plan(c *RetryJob) *RetryPlan {
	l.t.Helper()
	plan, problem := c.Plan(l.s, l.s.Jobs.Get(c.Job))
	if problem != nil {
		l.t.Fatal(problem)
	}
	return plan
}

// refuses checks that a retry is refused with a text, and has no effect.
func (l *ledger) refuses(c *RetryJob, text string) {
	l.t.Helper()
	results, events := l.do(0, c)
	if err := results[0].Err; err == nil || !strings.Contains(err.Detail, text) || len(events) > 0 {
		l.t.Errorf("the answer is %v with %d events, want a refusal with %q", err, len(events), text)
	}
}

// wantShards checks the states of the shards of a stage of the job j1.
func (l *ledger) wantShards(stage int, want string) {
	l.t.Helper()
	st := &l.s.Jobs.Get("j1").Stages[stage]
	var got []string
	for k := range st.Len() {
		got = append(got, st.At(k).State.String())
	}
	if strings.Join(got, " ") != want {
		l.t.Errorf("the shards are %v, want %s", got, want)
	}
}

// runShards runs the first shards of a stage of the job j1, which end with these exit codes.
func (l *ledger) runShards(stage int, codes ...int) {
	l.t.Helper()
	for k, code := range codes {
		l.ok(0, exit("j1", stage, k, l.one("j1", stage, k), code))
	}
}

func rerunOf(first, last int) *RetryJob {
	return &RetryJob{Job: "j1", Stage: "main", Shards: []task.Range{{First: first, Last: last}}, All: true}
}

func TestSuccessfulShardsRunAgainByNumberWhileTheJobRuns(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 5), stage("next", 1, "main")))
	l.runShards(0, 0, 0, 0)
	l.one("j1", 0, 3)
	l.refuses(&RetryJob{Job: "j1", All: true}, "is still running")
	l.refuses(&RetryJob{Job: "j1", Stage: "main", Shards: rerunOf(1, 2).Shards}, "no failed task")
	l.refuses(rerunOf(3, 4), "still run")
	want := &NamedShards{Succeeded: []int{1, 2}, Unfinished: []int{3, 4}}
	if got := l.plan(rerunOf(1, 4)).Named(); !reflect.DeepEqual(got, want) {
		t.Errorf("the plan names %+v", got)
	}
	l.ok(0, rerunOf(1, 4))
	l.wantShards(0, "succeeded pending pending assigned pending")
	l.one("j1", 0, 2)
}

func TestNoShardRunsAgainUnderAnOpenLaterStage(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 2), stage("next", 1, "main")))
	l.runShards(0, 0, 0)
	l.refuses(rerunOf(0, 1), "stage next of job j1 is still using")
}

func TestAnOlderMemberPreventsARerunByNumberOnlyWhileTheJobRuns(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("old", 1, task.RerunByNumber.Level-1), submit("j1", stage("main", 2)))
	l.runShards(0, 0)
	l.refuses(rerunOf(0, 0), "needs a newer lanjobs")
	l.ok(0, exit("j1", 0, 1, l.one("j1", 0, 1), 0), rerunOf(0, 0))
	l.wantShards(0, "pending succeeded")
}

func TestNoShardRunsAgainWhileAnotherJobHasItsItems(t *testing.T) {
	in := newInbox(t, Level, sendStage())
	in.runJob("j1", "x", "x x1 x2", task.JobFailed, "x2")
	in.submit("j2", "x")
	rerun := &RetryJob{Job: "j1", Stage: "find", Shards: []task.Range{{}}, All: true}
	in.refuses(rerun, "twice at once")
	in.finishJob("j2", "x2", task.JobSucceeded)
	in.ok(0, rerun)
}

func TestARetryResetsNoSuccessThatItHasNotSeen(t *testing.T) {
	l := finishedPages(t, Level)
	asked := l.s.Clock
	l.ok(task.Second, rerunOf(1, 1))
	l.leave(0, 1, file("b", "3"))
	answered := rerunOf(0, 1)
	answered.Seen = asked
	l.refuses(answered, "j1/main/1 has succeeded since")
	answered.Shards = []task.Range{{First: 0, Last: 0}}
	l.ok(0, answered)
}

func TestTheHintOfAnEmptyRetryRepeatsOnlyWhatWasNamed(t *testing.T) {
	l := finishedPages(t, Level)
	for want, c := range map[string]*RetryJob{
		"lanjobs retry j1/main/0,1 --all": {Job: "j1", Stage: "main", Shards: []task.Range{{First: 0, Last: 0}, {First: 1, Last: 1}}},
		"lanjobs retry j1/main/0-1 --all": {Job: "j1", Shards: []task.Range{{First: 0, Last: 1}}},
		"lanjobs retry j1/main --all":     {Job: "j1", Stage: "main"},
		"lanjobs retry j1 --all":          {Job: "j1"},
	} {
		results, _ := l.do(0, c)
		if err := results[0].Err; err == nil || !strings.Contains(paste.Plain(err.Hint), want) {
			t.Errorf("%+v is answered %+v, want the hint %q", c, err, want)
		}
	}
}

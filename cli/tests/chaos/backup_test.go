//go:build e2e && linux

package chaos

import (
	"fmt"
	"math/rand/v2"
	"time"

	"lanjobs/cli/tests/chaos/chaostest"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// cancelAndRetry cancels a job of Backup before, during or after its preparation, retries it, and waits for its end.
func (r *chaosRun) cancelAndRetry(job task.JobID, dice *rand.Rand) {
	r.sleep(time.Duration(dice.Int64N(int64(3 * time.Second))))
	cancel := harness.Request{Method: "DELETE", Path: "jobs/" + string(job), ID: "cancel-" + string(job)}
	for range 2 { // a repeated request is no second cancel
		r.insist(r.door, cancel)
	}
	if !r.awaitEnd(job, task.JobCancelled) {
		return
	}
	r.Write(chaostest.GateOf(r.Ledger.Path, job), "")
	retry := harness.Request{Method: "POST", Path: fmt.Sprintf("jobs/%s/retry", job), ID: "retry-" + string(job), ContentType: "application/json", Body: []byte("{}")}
	r.insist(r.door, retry)
	r.awaitEnd(job, task.JobSucceeded)
}

// awaitEnd waits until a job has a final state, and says so among the lines of the tasks. It reports whether the run goes on.
func (r *chaosRun) awaitEnd(job task.JobID, want task.JobState) bool {
	ended := r.awaitState(job, want)
	if ended {
		r.sayOf(chaostest.Ended, "all", string(job))
	}
	return ended
}

// awaitState waits until a job has a state, and reports whether the run goes on.
func (r *chaosRun) awaitState(job task.JobID, want task.JobState) bool {
	return r.await(func() string {
		var j apitype.JobView
		r.request("GET", fmt.Sprintf("jobs/%s?consistency=leader", job), nil, &j)
		if j.State != want {
			return fmt.Sprintf("job %s is %s, and not %s", job, j.State, want)
		}
		return ""
	})
}

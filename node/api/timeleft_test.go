package api

import (
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// An estimate needs three shards that are done, or an earlier run.
func TestTimeLeft(t *testing.T) {
	c := newCluster(t)
	const file = "name: film\nstages:\n  - {name: cut, shards: 6, run: echo}\n  - {name: merge, run: echo}\n"
	each := func(job task.JobID, stage int, shards ...int) {
		for _, k := range shards {
			tok := c.grant("n3", job, stage, k)[0]
			c.confirm("n3", tok)
			c.lead(10 * time.Second)
			c.exit("n3", job, stage, k, tok, task.Outcome{End: task.EndExited})
		}
	}
	left := func(job task.JobID) (left, usual float64) {
		var j apitype.JobView
		c.get("/v1/jobs/" + string(job)).ok(&j)
		if j.LeftSeconds != nil {
			left = *j.LeftSeconds
		}
		if j.UsualSeconds != nil {
			usual = *j.UsualSeconds
		}
		return left, usual
	}
	first := c.submit(file)
	each(first, 0, 0, 1, 2)
	if l, u := left(first); l != 0 || u != 0 {
		t.Errorf("nothing is known of merge yet, and %v s are left, usually %v", l, u)
	}
	each(first, 0, 3, 4, 5)
	each(first, 1, 0)
	second := c.submit(file)
	each(second, 0, 0)
	tok := c.grant("n3", second, 0, 1)[0]
	c.confirm("n3", tok)
	c.lead(4 * time.Second)
	if l, u := left(second); l < 55 || l > 57 || u < 69 || u > 71 { // left: four shards, 6 s of the running shard, and the stage "merge"
		t.Errorf("%v s are left, usually %v", l, u)
	}
}

// finishAfter runs a shard of the first stage on a machine for some time.
func (c *cluster) finishAfter(node task.NodeID, job task.JobID, shard int, d time.Duration) {
	fence := c.grant(node, job, 0, shard)[0]
	c.confirm(node, fence)
	c.lead(d)
	c.exit(node, job, 0, shard, fence, task.Outcome{End: task.EndExited})
}

func TestTimeLeftNeedsARunningTaskAndCoversIt(t *testing.T) {
	c := newCluster(t)
	id := c.submit("name: film\nshards: 5\nrun: echo\n")
	for k := range 3 {
		c.finishAfter("n3", id, k, 20*time.Second)
	}
	if left := c.details(id).LeftSeconds; left != nil {
		t.Errorf("nothing runs, and %v s are left", *left)
	}
	c.confirm("n3", c.grant("n3", id, 0, 3)...)
	c.lead(15 * time.Second)
	c.confirm("n3", c.grant("n3", id, 0, 4)...)
	if left := c.details(id).LeftSeconds; left == nil || *left < 20 {
		t.Errorf("a task of 20 s has just begun, and the job says %+v", c.details(id))
	}
}

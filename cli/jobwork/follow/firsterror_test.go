package follow

import (
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// steppedClock has the time that a test sets.
type steppedClock struct {
	task.Clock
	now time.Duration
}

func (c *steppedClock) Awake() time.Duration { return c.now }

func TestFirstErrorIsSaidOnce(t *testing.T) {
	running := apitype.JobView{State: task.JobRunning}
	with := func(fence task.Fence, shard task.ShardState) apitype.JobView {
		j := running
		j.Error = &apitype.ErrorView{ShardState: shard.String(), Attempt: apitype.AttemptView{Fence: fence}}
		return j
	}
	waiting, overcome, permanent := with(1, task.ShardPending), with(1, task.ShardSucceeded), with(1, task.ShardFailed)
	ended := permanent
	ended.State = task.JobFailed
	for name, c := range map[string]struct {
		views  []apitype.JobView // two seconds apart
		saidAt []int
	}{
		"no error":                   {[]apitype.JobView{running, running}, nil},
		"many errors":                {[]apitype.JobView{running, waiting, with(2, task.ShardPending)}, []int{1}},
		"overcome between two looks": {[]apitype.JobView{running, overcome}, []int{1}},
		"overcome long ago":          {[]apitype.JobView{overcome, overcome, with(2, task.ShardPending)}, []int{2}},
		"permanent, and the end":     {[]apitype.JobView{running, permanent, ended}, nil},
		"permanent in a long job":    {[]apitype.JobView{running, permanent, permanent, permanent}, []int{2}},
	} {
		clock := &steppedClock{}
		var saidAt []int
		var look int
		d := WithFirstError(blankDisplay{}, clock, func(*apitype.JobView) { saidAt = append(saidAt, look) })
		for look = range c.views {
			d.update(c.views[look : look+1])
			clock.now += 2 * time.Second
		}
		if !slices.Equal(saidAt, c.saidAt) {
			t.Errorf("%s: said at %v, want %v", name, saidAt, c.saidAt)
		}
	}
}

package fsm

import (
	"fmt"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// mEarlier is the model of an EarlierCheckpoint. Each checkpoint of the histories has one file, which follows from its text.
type mEarlier struct {
	exists, inUse bool
	data          string
	replacedBy    task.Fence // the attempt that has stored the last checkpoint
}

// keepEarlier is called before a new checkpoint replaces that of the shard.
func (m *mShard) keepEarlier(c *Checkpoint, spec *task.StageSpec) {
	isNews := string(c.Data) != m.data
	isProved := isNews && !m.earlier.inUse && m.earlier.replacedBy != c.Fence
	switch {
	case !c.AfterStop || spec.Retry.Attempts == 1 || m.seq == 0:
		m.earlier = mEarlier{}
	case m.earlier.exists && !isProved:
		m.earlier.inUse = false
	default:
		m.earlier = mEarlier{exists: isNews, data: m.data}
	}
	m.earlier.replacedBy = c.Fence
}

func (m mEarlier) isUntriedBy(attempt task.Fence) bool {
	return m.exists && !m.inUse && m.replacedBy != attempt
}

func (m mEarlier) compare(sh *Shard) error {
	earlier := sh.extra().Earlier
	isSame := m.exists == (earlier != nil)
	if isSame && m.exists {
		isSame = earlier.InUse == m.inUse && string(earlier.Data) == m.data
	}
	if !isSame {
		return fmt.Errorf("earlier checkpoint %+v, model %+v", earlier, m)
	}
	return nil
}

// The usual random histories seldom let one shard save twice and then use up its attempts.
func TestRandomSavesAndFailuresFollowTheModel(t *testing.T) {
	tier.Medium(t)
	outcomes := []task.Outcome{endOfStep["stop"], endOfStep["timeout"], endOfStep["fail"], endOfStep["fail"], endOfStep["fatal"]}
	hasGoneBack := false
	for attempts := 1; attempts <= 3; attempts++ {
		m := newMachine(t, seeded(int64(attempts)))
		m.upgraded = true
		do := func(c Command) { m.step(&Entry{Wall: m.s.Wall, Commands: []Command{c}}) }
		do(nodeAt("a", 1, Level))
		do(submit("j1", autoSaved(attempts)))
		for range 300 {
			sh := m.s.Jobs.Get("j1").Shard(0, 0)
			hasGoneBack = hasGoneBack || sh.extra().isFallingBack()
			switch {
			case sh.State.Done():
				do(&RetryJob{RequestID: task.RequestID(fmt.Sprint(m.index)), Job: "j1", FromStart: m.one(8)})
			case sh.State == task.ShardPending:
				do(grant("j1", 0, 0))
			case m.one(2):
				do(m.checkpoint())
			default:
				do(&Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: sh.Fence, Outcome: pick(m.world, outcomes...)}}})
			}
		}
	}
	if !hasGoneBack {
		t.Error("no shard has gone back: the histories show nothing about it")
	}
}

package fsm

import (
	"fmt"

	"lanjobs/task"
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

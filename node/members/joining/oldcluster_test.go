package joining

import (
	"errors"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader"
	"lanjobs/task"
)

func TestOnlyAClusterThatIsTooOldIsToldToUpgradeAsAWhole(t *testing.T) {
	for level, tooOld := range map[int]bool{task.FirstLevel: true, task.OldestLevel - 1: true, task.OldestLevel: false, fsm.Level + 1: false} {
		err := explainOldCluster(leader.LevelProblem(fsm.New(), &task.NodeInfo{Level: fsm.Level}, level))
		p, ok := errors.AsType[*task.Problem](err)
		if !ok || !errors.Is(p, task.ErrConflict) || strings.Contains(p.Hint, "lanjobs stop") != tooOld {
			t.Errorf("level %d: %+v", level, p)
		}
	}
}

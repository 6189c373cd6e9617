package fsm

import (
	"testing"

	"lanjobs/task"
)

// reserving returns a stage with resources.memory.
func reserving(memoryMB, shards int) task.StageSpec {
	st := stage("main", shards)
	st.Resources.MemoryMB = memoryMB
	return st
}

// overruns adds a task that has used six times its memory.
func (w laterWork) overruns() {
	w.must(submit("joverrun", reserving(5, 1)))
	w.must(measured(exitOf(w.lease("joverrun", 0), 0), someUsage))
}

func TestAStageNamesItsLargestOverrun(t *testing.T) {
	for name, c := range map[string]struct {
		level, limitMB int
		peaks          []int
		want           Overrun
	}{
		"the largest":     {Level, 20, []int{50, 120, 60}, Overrun{Shard: 1, PeakMB: 120, LimitMB: 20}},
		"just twice":      {Level, 20, []int{40}, Overrun{}},
		"no stated limit": {Level, 0, []int{9000}, Overrun{}},
		"an older member": {namingOverruns.Level - 1, 20, []int{120}, Overrun{}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t)
			node := newest("a")
			node.Info.Level = c.level
			l.ok(0, node, submit("j1", reserving(c.limitMB, len(c.peaks))))
			for k, peak := range c.peaks {
				l.ok(1, measured(exit("j1", 0, k, l.one("j1", 0, k), 0), task.Usage{Run: 5, PeakMB: peak}))
			}
			got, found := reread(t, l.s).Jobs.Get("j1").Stages[0].Overrun()
			if got != c.want || found != (c.want != Overrun{}) {
				t.Errorf("got %+v, %t", got, found)
			}
			if needsLevel := l.s.NeededLevel() >= namingOverruns.Level; needsLevel != found {
				t.Errorf("the state needs level %d", l.s.NeededLevel())
			}
		})
	}
}

package others

import (
	"reflect"
	"testing"

	"lanjobs/task"
)

func TestEachProcessCountsForItsOwnTask(t *testing.T) {
	const unused = 1 << 30 // no system has such pids, so none of them has an environment
	child := func(pid, parent int, start uint64) proc {
		return proc{id: id{unused + pid, start}, parent: unused + parent}
	}
	tasks := Tasks{
		Commands:   map[int]task.ExecutionID{unused + 10: "plain"},
		Containers: map[int]task.ExecutionID{unused + 20: "boxed"},
		Guards:     []int{unused + 2},
	}
	groups := tasks.group([]proc{
		child(12, 11, 7), child(11, 10, 6), child(10, 2, 5), // a grandchild, listed before its ancestors
		child(13, 10, 1),                                    // older than the task, so its parent was an earlier process with that pid
		child(20, 1, 5), child(21, 20, 6), child(22, 21, 7), // a container
		child(30, 2, 5),                    // another task of the same guard
		child(40, 41, 5), child(41, 40, 5), // a cycle
	})
	got := map[task.ExecutionID][]int{}
	for x, procs := range groups {
		got[x] = task.Map(procs, func(p proc) int { return p.pid - unused })
	}
	if want := map[task.ExecutionID][]int{"plain": {12, 11, 10}, "boxed": {21, 22}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v", got)
	}
}

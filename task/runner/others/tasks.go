package others

import (
	"context"
	"maps"
	"slices"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// Tasks says how to recognize the processes of some running tasks.
type Tasks struct {
	// Commands has the first process of each task that runs on the machine itself. On Unix its pid is also the id of the task's session.
	Commands map[int]task.ExecutionID
	// Containers has process 1 of each task that runs in a container. It belongs to lanjobs, so only those below it count.
	Containers map[int]task.ExecutionID
	Guards     []int  // on Linux they adopt the processes whose parent has ended
	MarkPrefix string // as for MarkedWith
}

// Measure returns what the processes of each task use now. It lists the processes of the machine once. A task without any is left out.
func Measure(ctx context.Context, tasks Tasks) (map[task.ExecutionID]process.Use, error) {
	procs, err := listFamilies(ctx)
	if err != nil {
		return nil, err
	}
	uses := map[task.ExecutionID]process.Use{}
	for x, members := range tasks.group(procs) {
		uses[x] = useOf(ctx, members)
	}
	return uses, nil
}

// group returns the processes of each task.
func (t Tasks) group(procs []proc) map[task.ExecutionID][]proc {
	byPid := make(map[int]proc, len(procs))
	for _, p := range procs {
		byPid[p.pid] = p
	}
	owners := map[int]task.ExecutionID{}
	var ownerOf func(proc) task.ExecutionID
	ownerOf = func(p proc) task.ExecutionID {
		if x, isKnown := owners[p.pid]; isKnown {
			return x
		}
		owners[p.pid] = "" // before the parent is visited: the list is not atomic, so parents may form a cycle
		x := t.claim(p)
		parent, isListed := byPid[p.parent]
		isRealParent := isListed && parent.start <= p.start // on Windows the pid of a parent that has ended may belong to a later process
		if x == "" && isRealParent {
			x = ownerOf(parent)
		}
		owners[p.pid] = x
		return x
	}
	members := map[task.ExecutionID][]proc{}
	for _, p := range procs {
		if x := ownerOf(p); x != "" {
			members[x] = append(members[x], p)
		}
	}
	return members
}

// claim returns the task to which a process belongs whatever its ancestors are, or "".
func (t Tasks) claim(p proc) task.ExecutionID {
	if x := t.Commands[p.pid]; x != "" {
		return x
	}
	if x := t.Containers[p.parent]; x != "" {
		return x
	}
	if x := t.Commands[p.session]; x != "" {
		return x
	}
	if !slices.Contains(t.Guards, p.parent) {
		return ""
	}
	// It may be a daemon, which has left both its parent and its session. The stand-in of a container has a mark too, but does no work.
	x := markOf(p.pid, t.MarkPrefix)
	if !slices.Contains(slices.Collect(maps.Values(t.Commands)), x) {
		return ""
	}
	return x
}

package plan

import "lanjobs/task"

// OtherLoad says how much of each machine other programs use. Nothing is reserved for a stage that would not fit beside them: the machine would
// stand idle for as long as they run.
//
// A heartbeat does not say whose load it reports. So the load counts only while no task books the resource.
type OtherLoad map[task.NodeID][2]otherUse // by cpu and memory

// otherUse is what other programs use of one resource. Its times are cluster uptime.
type otherUse struct {
	booked   task.Millis // when a task last booked the resource
	measured task.Millis
	amount   int
}

const (
	// loadSettles is how long the heartbeats may still show the load of a task that has ended.
	loadSettles = 20 * task.Second
	// loadValidFor is how long a measurement is trusted. Then capacity is reserved again, which empties the machine for the next measurement.
	loadValidFor = 10 * task.Minute
)

// Note records the CPU and memory use in the view's heartbeats as that of other programs, on machines where no task has booked the resource for
// loadSettles.
func (o OtherLoad) Note(v *View) {
	for _, n := range v.State.Nodes.All() {
		id := n.Info.ID
		load, booked := v.Nodes[id].Load, v.State.Leases.Booked(id)
		if load == (task.Load{}) {
			continue
		}
		uses, known := o[id]
		used := amounts{cpu: int(load.CPU * 1000), memory: n.Info.MemoryMB - load.MemFreeMB}
		for r, amount := range [...]int{cpu: booked.MilliCPU, memory: booked.MemoryMB} {
			switch use := &uses[r]; {
			case amount > 0 || !known:
				use.booked = v.Uptime
			case v.Uptime-use.booked >= loadSettles:
				use.amount, use.measured = used[r], v.Uptime
			}
		}
		o[id] = uses
	}
}

// on returns what other programs use of a machine, with 0 for what is not known.
func (o OtherLoad) on(id task.NodeID, now task.Millis) (used amounts) {
	for r, use := range o[id] {
		if now-use.measured < loadValidFor {
			used[r] = use.amount
		}
	}
	return used
}

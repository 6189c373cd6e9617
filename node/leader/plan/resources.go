package plan

import (
	"cmp"

	"lanjobs/task"
)

// amounts holds a quantity of each resource. CPUs are in thousandths, memory and disk in MiB.
type amounts [3]int

// The position of each resource in an amounts array.
const (
	cpu = iota
	memory
	disk
)

func (a amounts) plus(o amounts) amounts {
	for r := range a {
		a[r] += o[r]
	}
	return a
}

func (a amounts) minus(o amounts) amounts {
	for r := range a {
		a[r] -= o[r]
	}
	return a
}

var resourceNames = [...]string{cpu: "cpu", memory: "memory", disk: "disk"}

// claim is the resources that attempts book on a machine. An attempt is big if it needs more than the default of one CPU. A machine without big
// attempts is limited only by its slots.
type claim struct {
	amounts   amounts
	big       int // number of attempts that need more than the default resources
	noSlot    bool
	statesCPU bool    // true if the job file sets resources.cpu
	limits    *limits // nil if the attempt needs no GPU, and no limit or reservation binds it

	mayTakeAllCores bool // no machine offers the CPUs that it asks for (allcores.go)
}

// claimOf returns the resources that one attempt of a stage books.
func claimOf(spec *task.StageSpec) claim {
	r := spec.Resources.Booked()
	c := claim{amounts: amounts{r.MilliCPU, r.MemoryMB, r.DiskMB}, statesCPU: spec.Resources.MilliCPU > 0, noSlot: r.NoSlot}
	if !spec.Resources.Ordinary() {
		c.big = 1
	}
	return c
}

func (c *claim) add(o *claim) {
	c.amounts = c.amounts.plus(o.amounts)
	c.big += o.big
}

// limitedByCPU reports whether an attempt waits for CPUs. One that asks only for memory or disk does not.
func (c *claim) limitedByCPU() bool { return c.statesCPU || c.big == 0 }

// needsOnlySlot reports whether a free slot is all that an attempt needs on a machine.
func (m *member) needsOnlySlot(need *claim) bool {
	return need.big+m.claimed.big == 0 && need.limits == nil
}

// hasResources reports whether a machine's limits and free resources allow one more attempt. It does not check for a free slot.
func (m *member) hasResources(need *claim) bool {
	return m.limitedBy(need) == "" && (need.big+m.claimed.big == 0 || m.shortageNow(need).Resource == "")
}

// shortageNow returns the resource of which a machine has too little left for one more attempt, or the zero Shortage.
//
// Load that the last heartbeat measured beyond the bookings comes from other programs, and counts as taken. Their CPU use is
// ignored if the attempt needs at most one CPU or takes all cores, because the operating system shares CPUs fairly.
// This exception does not apply if the machine's owner has reserved a share.
//
// It is not known how much running attempts have written to disk, so all that they have booked is subtracted from the free space.
func (m *member) shortageNow(need *claim) Shortage { return m.shortageBeside(need, amounts{}) }

// shortageBeside is like shortageNow, but counts further amounts as taken.
func (m *member) shortageBeside(need *claim, further amounts) Shortage {
	used, available := m.claimed.amounts.plus(further), m.size()
	if m.load != (task.Load{}) {
		waitsForOthers := need.amounts[cpu] > task.DefaultMilliCPU && !m.givesAllCores(need)
		if waitsForOthers || m.info.Reserve > 0 {
			used[cpu] += max(int(m.load.CPU*1000)-m.booked[cpu], 0)
		}
		used[memory] += max(m.info.MemoryMB-m.load.MemFreeMB-m.booked[memory], 0)
	}
	available[disk] = m.load.DiskFreeMB
	return m.shortage(need, used, available)
}

// tooSmall returns the resource of which a machine has too little for an attempt even when it is idle, or the zero Shortage.
func (m *member) tooSmall(need *claim) Shortage {
	return cmp.Or(m.sharedMemory(need, 0), m.shortage(need, amounts{}, m.size()))
}

// shortage returns the first resource of which an attempt needs more than is left of available after used, or the zero Shortage. The machine's
// headroom is not usable.
func (m *member) shortage(need *claim, used, available amounts) Shortage {
	for r, amount := range m.asked(need) {
		usable, needed := m.usable(r, available[r]), amount > 0 && (r != cpu || need.limitedByCPU())
		if needed && usable > 0 && used[r]+amount > usable {
			return Shortage{Resource: resourceNames[r], Need: need.amounts[r], Give: usable, Whole: m.size()[r], Reserve: m.headroomPercent(),
				Booked: m.claimed.amounts[r], Taken: used[r]}
		}
	}
	return Shortage{}
}

// usable returns how much of the available amount of a resource jobs may book.
func (m *member) usable(r, available int) int {
	usable := available - available*m.headroomPercent()/100
	if r == cpu {
		return max(usable, min(available, 1000)) // a single-core machine must be able to run an attempt that asks for one core
	}
	return usable
}

// size returns a machine's total resources, with 0 for unknown ones. The disk size is estimated as the free plus the booked space.
func (m *member) size() amounts {
	size := amounts{cpu: m.info.CPUs * 1000, memory: m.info.MemoryMB}
	if m.load.DiskFreeMB != 0 {
		size[disk] = m.load.DiskFreeMB + m.booked[disk]
	}
	return size
}

// headroomPercent returns the percentage of a machine's CPU, memory and disk that jobs may not use.
func (m *member) headroomPercent() int {
	switch r := m.info.Reserve; {
	case r < 0:
		return 0
	case r > 0:
		return min(r, 100)
	}
	return task.DefaultReserve
}

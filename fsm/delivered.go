package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// Deliver records that results are safe in a folder of their owner. It is idempotent, and skips results that a retry has removed since.
type Deliver struct {
	Job     task.JobID
	To      string // the folder and its machine, for people
	Results []task.ResultRef
}

// Delivery lists the results of a shard that went to one place.
type Delivery struct {
	To    string
	Names []string // sorted
}

// Needs returns task.Delivering.
func (*Deliver) Needs() task.Feature { return task.Delivering }

// Check returns an error if the command is malformed.
func (c *Deliver) Check() *task.Problem {
	malformed := func(r task.ResultRef) bool { return r.Stage == "" || task.BadFileName(r.Name) != "" || !r.Sum.Valid() }
	if c.To == "" || len(c.To) > task.MaxMessageLength || len(c.Results) > task.MaxDelivered || slices.ContainsFunc(c.Results, malformed) {
		return problemf(task.ErrInvalid, "", `a delivery needs "to" with 1 to %d bytes, and up to %d results, each with its stage, shard, name and SHA-256`, task.MaxMessageLength, task.MaxDelivered)
	}
	return nil
}

func (c *Deliver) apply(s *State) Result {
	j, done := s.jobForRequest(c.Job, "")
	if done != nil {
		return *done
	}
	var most int64
	for _, r := range c.Results {
		most += Delivery{c.To, []string{r.Name}}.weight()
	}
	if problem := cmp.Or(c.Check(), s.checkSpace(most)); problem != nil {
		return Result{Err: problem}
	}
	e := s.edit(j.Seq)
	type place struct{ stage, shard int }
	var order []place
	byShard := map[place][]task.ResultRef{} // each change of a shard costs as much as it has files
	for _, r := range c.Results {
		i := j.Spec.Stage(r.Stage)
		if e.j.Shard(i, r.Shard) == nil {
			continue
		}
		at := place{i, e.j.NowWith(i, r.Shard, r.Name)}
		if byShard[at] == nil {
			order = append(order, at)
		}
		byShard[at] = append(byShard[at], r)
	}
	for _, at := range order {
		e.stage(at.stage).shard(at.shard).deliver(byShard[at], c.To)
	}
	return Result{Job: j.ID}
}

// isUndelivered reports whether the shard has a result or a report, and has not delivered it yet.
func (sh *Shard) isUndelivered(r task.ResultRef) bool {
	f, found := FindFile(sh.Accepted(), r.Name)
	if !found {
		f, found = FindFile(sh.Reports(), r.Name)
	}
	return found && f.Sum == r.Sum && sh.DeliveredTo(r.Name) == ""
}

func (e shardEdit) deliver(results []task.ResultRef, to string) {
	var names []string
	for _, r := range results {
		if e.sh.isUndelivered(r) {
			names = append(names, r.Name)
		}
	}
	if len(names) == 0 {
		return
	}
	all := slices.Clone(e.sh.Extra.Delivered)
	i := slices.IndexFunc(all, func(d Delivery) bool { return d.To == to })
	if i < 0 {
		i, all = len(all), append(all, Delivery{To: to})
	}
	names = append(names, all[i].Names...) // a new list, because snapshots may share the old one
	slices.Sort(names)
	all[i].Names = slices.Compact(names)
	e.change(func(x *Extra) { x.Delivered = all })
}

// DeliveredTo returns where a result of the shard was first delivered to, or "".
func (sh *Shard) DeliveredTo(name string) string {
	for _, d := range sh.extra().Delivered {
		if _, found := slices.BinarySearch(d.Names, name); found {
			return d.To
		}
	}
	return ""
}

func (d Delivery) weight() int64 {
	n := len(d.To) + 40
	for _, name := range d.Names {
		n += len(name) + 16
	}
	return int64(n)
}

// storesDeliveries reports whether the job stores something that needs task.Delivering.
func (j *Job) storesDeliveries() bool {
	for i := range min(len(j.Stages), len(j.Spec.Stages)) {
		for k := 0; len(j.Spec.Stages[i].Results) > 0 && k < j.Stages[i].Len(); k++ {
			if len(j.Stages[i].At(k).extra().Delivered) > 0 {
				return true
			}
		}
	}
	return false
}

package why

import (
	"fmt"
	"slices"

	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file says whose work goes before a stage that waits for busy machines or for its queue.

// maxRivalRows bounds the rows about other work. The last one counts the rest.
const maxRivalRows = 6

// isBusy reports whether a machine could run the shard if it had less other work.
func (m machine) isBusy() bool {
	return slices.Contains([]plan.Kind{plan.KindFull, plan.KindResources, plan.KindGPUBusy, plan.KindGPUKept, plan.KindKept, plan.KindPerMachine}, m.kind)
}

// awaitedRoom gives the plain reason why a shard waits for busy machines.
func awaitedRoom(a *answer) string {
	onlyLacks := func(kinds ...plan.Kind) bool {
		return !slices.ContainsFunc(a.machines, func(m machine) bool { return m.isBusy() && !slices.Contains(kinds, m.kind) })
	}
	switch {
	case onlyLacks(plan.KindFull):
		return forSlot
	case onlyLacks(plan.KindFull, plan.KindGPUBusy, plan.KindGPUKept):
		return "waiting for a GPU"
	}
	return "waiting for room"
}

const forSlot = "waiting for a free slot"

// sayBusy says in one sentence why a shard waits for busy machines. It names them unless they are simply full.
func (s *Stage) sayBusy(a *answer) string {
	room := awaitedRoom(a)
	namesSchedule := slices.ContainsFunc(a.machines, func(m machine) bool { return m.isFullOfSchedule })
	if room != forSlot || namesSchedule || s.spec.Resources.NoSlot {
		return room + ": " + obstacles(a.machines, s.spec)
	}
	return room + s.jobsAhead()
}

// maxCompared bounds the work of jobsAhead in one API response. The notes of further jobs have no count.
const maxCompared = 50_000

// jobsAhead returns a clause such as "; 3 jobs are ahead", or "".
func (s *Stage) jobsAhead() string {
	if s.ahead == nil {
		s.ahead = new("")
		if s.compared < maxCompared {
			s.compared += s.Jobs.Live()
			*s.ahead = sayAhead(s.order().RivalsOf(s.job, s.index))
		}
	}
	return *s.ahead
}

func sayAhead(all []plan.Rivals, isCut bool) string {
	ahead := 0
	for _, r := range all {
		ahead += r.Ahead
	}
	switch {
	case ahead == 0:
		return ""
	case isCut:
		return "; at least " + wording.Plural(ahead, "job is ahead", "jobs are ahead")
	}
	return "; " + wording.Plural(ahead, "job is ahead", "jobs are ahead")
}

// listRivals adds the plain reason, and the work that is ahead of the stage's next shard.
func (s *Stage) listRivals(l *list, chosen func(stage, shard int) bool) {
	k := s.job.NextReady(s.index, 0)
	for k >= 0 && !chosen(s.index, k) {
		k = s.job.NextReady(s.index, k+1)
	}
	if k < 0 || s.job.Grantable(s.index) == 0 {
		return
	}
	a, q := s.ask(k), s.Queues.Get(s.job.Queue())
	waitsForQueue := !q.Paused && q.Room() == 0
	waitsForMachine := !a.next() && slices.ContainsFunc(a.machines, machine.isBusy)
	if !waitsForQueue && !waitsForMachine {
		return
	}
	all, isCut := s.order().RivalsOf(s.job, s.index)
	if waitsForMachine {
		l.add(s.spec.Name, "", -1, awaitedRoom(a)+sayAhead(all, isCut), "")
	}
	if len(all) == 0 && !isCut && s.job.Active() == 0 {
		s.listHolders(l, a)
	}
	fix := s.fixForRivals(all)
	if s.listQueueWaiters(l, a) || waitsForMachine && s.listWaiters(l, a) {
		fix = "" // a priority ends no running task
	}
	further := 0
	for i, r := range all {
		if i < maxRivalRows {
			l.add(s.spec.Name, "", -1, sayRivals(r, s.job.Person(), isCut), fix)
		} else {
			further += r.Jobs
		}
	}
	if further > 0 {
		l.add(s.spec.Name, "", -1, "also waits beside "+wording.Count(further, "further job"), fix)
	}
}

// listHolders names the other people whose tasks run on the busy machines of an answer.
func (s *Stage) listHolders(l *list, a *answer) {
	var people []task.Person
	for _, m := range a.machines {
		for _, lease := range s.Leases.Of(m.node.Info.ID) {
			person := s.Jobs.BySeq(lease.Seq).Person()
			isInTheWay := m.isBusy() && !lease.NoSlot && person != s.job.Person()
			if isInTheWay && !slices.Contains(people, person) {
				people = append(people, person)
			}
		}
	}
	if len(people) > 0 {
		l.add(s.spec.Name, "", -1, "waits for running tasks of "+wording.FirstFew(task.Map(people, sayPerson), maxNamed, ", "), "")
	}
}

// fixForRivals offers the lowest priority that passes all the work which a priority can pass.
func (s *Stage) fixForRivals(all []plan.Rivals) string {
	highest := -1
	for _, r := range all {
		if r.Precedence != plan.ByCleanup {
			highest = max(highest, r.First.Priority)
		}
	}
	switch {
	case highest < 0 || s.job.Priority == task.MaxPriority || s.wouldBreakIntoLock():
		return ""
	case highest == task.MaxPriority:
		return "wait, or give it the same priority: " + paste.Command("lanjobs priority %s %d", s.job.ID, highest)
	}
	return "wait, or let it go first: " + paste.Command("lanjobs priority %s %d", s.job.ID, highest+1)
}

// wouldBreakIntoLock reports whether a higher priority would let the job start between the stages of another job in its lock.
func (s *Stage) wouldBreakIntoLock() bool {
	if !s.Queues.Get(s.job.Queue()).IsLock() {
		return false
	}
	for other := range s.EachBegun {
		if other != s.job && other.Queue() == s.job.Queue() && len(other.Stages) > 1 {
			return true
		}
	}
	return false
}

func sayRivals(r plan.Rivals, asker task.Person, isCut bool) string {
	first := fmt.Sprintf("%s (%s)", r.First.ID, r.First.Spec.Name)
	jobs := fmt.Sprintf("job %s of %s", first, sayPerson(r.Person))
	if r.Jobs > 1 {
		jobs = fmt.Sprintf("%d jobs of %s, such as %s", r.Jobs, sayPerson(r.Person), first)
	}
	if isCut {
		jobs = "at least " + jobs
	}
	switch r.Precedence {
	case plan.ByCleanup:
		return "comes after the cleanup of " + jobs
	case plan.ByPriority:
		return sayHigherPriority(r, jobs)
	case plan.ByFewerTasks:
		return sayFewerTasks(r, asker, jobs)
	case plan.BySize:
		return "comes after " + jobs + ", because large tasks go first"
	case plan.ByLongerWait:
		return "comes after " + jobs + ", because the longer wait goes first"
	case plan.ByLock:
		return fmt.Sprintf("comes after %s, because queue %s keeps its order", jobs, r.First.Queue())
	case plan.ByAge:
		return "comes after " + jobs + ", because older jobs go first"
	}
	return "takes turns with " + jobs
}

// sayHigherPriority names the highest priority of the jobs. The others may have lower ones.
func sayHigherPriority(r plan.Rivals, jobs string) string {
	if r.Jobs > 1 {
		return fmt.Sprintf("comes after %s, with priorities up to %d", jobs, r.First.Priority)
	}
	return fmt.Sprintf("comes after %s, with priority %d", jobs, r.First.Priority)
}

// sayFewerTasks names a single job by its name alone, and its person only if that is a colleague.
func sayFewerTasks(r plan.Rivals, asker task.Person, jobs string) string {
	if r.Jobs > 1 {
		return jobs + ", go first, because they run fewer tasks"
	}
	name := r.First.Spec.Name
	if r.Person != asker {
		name += " of " + sayPerson(r.Person)
	}
	return name + " goes first, because it runs fewer tasks"
}

func sayPerson(p task.Person) string {
	if p == task.Anybody {
		return "a browser or program"
	}
	return task.OneLine(string(p))
}

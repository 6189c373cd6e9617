package view

import (
	"fmt"
	"strings"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/typo"
	"lanjobs/task/text/wording"
)

// maxSuggested is how many of the newest jobs are searched for a name that is similar to an unknown one.
const maxSuggested = 1000

// FindJob finds a job by its id, by its name (the newest job with that name), or by the beginning of its id if that is unique.
func FindJob(s *fsm.State, ref string) (*fsm.Job, error) {
	if j := s.Jobs.Get(task.JobID(ref)); j != nil {
		return j, nil
	}
	ref = names.Normal(ref)
	var begins []*fsm.Job
	var newestExec *fsm.Job // it must not hide a job that somebody has called exec
	for j := range s.Jobs.NewestFirst {
		if j.Spec.Name == ref && !j.Spec.IsExec() {
			return j, nil
		}
		if j.Spec.Name == ref && newestExec == nil {
			newestExec = j
		}
		if len(ref) > 1 && len(begins) <= MaxNamed && strings.HasPrefix(string(j.ID), ref) {
			begins = append(begins, j)
		}
	}
	if newestExec != nil && s.Schedules.Get(ref) == nil {
		return newestExec, nil
	}
	switch len(begins) {
	case 0:
		return nil, noJob(s, ref)
	case 1:
		return begins[0], nil
	}
	texts := task.Map(begins, func(j *fsm.Job) string { return fmt.Sprintf("%s (%s)", j.ID, j.Spec.Name) })
	return nil, Invalid(Quote(ref)+" is the beginning of more than one id: "+wording.FirstFew(texts, MaxNamed, ", "), "write more characters of the id")
}

// queuedRun returns the error for a run that waits for the previous one. It stays "not found", because released commands poll on that.
func queuedRun(sc *fsm.Schedule) error {
	id := sc.Waiting.Job
	detail := fmt.Sprintf("no job %s yet: that run is queued, and will still start when the previous run of %s has ended.", Quote(string(id)), sc.Name)
	hint := "Wait for it: " + paste.Command("lanjobs wait %s", id)
	if !sc.Paused {
		hint += " · Drop it, and pause its schedule: " + paste.Command("lanjobs schedule pause %s", sc.Name)
	}
	return task.NewProblem(task.ErrNotFound, detail, hint)
}

func noJob(s *fsm.State, ref string) error {
	for _, sc := range s.Schedules.All() {
		if sc.Waiting != nil && string(sc.Waiting.Job) == ref {
			return queuedRun(sc)
		}
	}
	sc := s.Schedules.Get(ref)
	if sc != nil && sc.Spec.Follows() != "" {
		return task.NewProblem(task.ErrNotFound, fmt.Sprintf("no job %s yet: its schedule runs after each success of %s.", Quote(ref), sc.Spec.Follows()),
			"What it waits for: "+paste.Command("lanjobs schedule show %s", ref))
	}
	if sc != nil {
		return task.NewProblem(task.ErrNotFound, fmt.Sprintf("no job %s: that is a schedule, which has no run to show.", Quote(ref)),
			"To run it now: "+paste.Command("lanjobs schedule trigger %s --wait", ref))
	}
	var words []string
	newest := map[string]*fsm.Job{}
	for j := range NewestJobs(s, maxSuggested) {
		for _, w := range []string{j.Spec.Name, string(j.ID)} {
			if newest[w] == nil {
				newest[w] = j
				words = append(words, w)
			}
		}
	}
	detail := "no job " + Quote(ref) + "."
	if j := newest[typo.Nearest(words, ref)]; j != nil {
		detail += fmt.Sprintf(" Did you mean %q (%s, %s)?", j.Spec.Name, j.ID, j.State)
	}
	return task.NewProblem(task.ErrNotFound, detail, "All jobs: "+paste.Command("lanjobs ls"))
}

// FindNode finds a machine by its id, its name, or the beginning of its id if that is unique. It finds a machine that has left by its id,
// and by its name if no member has that name.
func FindNode(s *fsm.State, ref string) (*fsm.Node, error) {
	if n := s.Nodes.Get(task.NodeID(ref)); n != nil {
		return n, nil
	}
	var named, begins, left []*fsm.Node
	var names []string
	for _, n := range s.Nodes.All() {
		if n.Gone == "" {
			names = append(names, n.Name())
		}
		switch {
		case n.Gone != "" && n.Info.Name == ref:
			left = append(left[:0], n)
		case n.Gone != "":
		case n.Info.Name == ref:
			named = append(named, n)
		case len(ref) > 1 && strings.HasPrefix(string(n.Info.ID), ref):
			begins = append(begins, n)
		}
	}
	for _, found := range [][]*fsm.Node{named, begins, left} {
		if len(found) == 1 {
			return found[0], nil
		}
		if len(found) > 1 {
			texts := task.Map(found, func(n *fsm.Node) string { return string(n.Info.ID) + " (" + n.Name() + ")" })
			return nil, Invalid(Quote(ref)+" matches more than one machine: "+wording.FirstFew(texts, MaxNamed, ", "), "use the id instead of the name")
		}
	}
	return nil, noSuch("node", ref, names, "All machines: "+paste.Command("lanjobs node ls"))
}

// FindQueue finds a queue by its name.
func FindQueue(s *fsm.State, ref string) (*fsm.Queue, error) {
	if q := s.Queues.Get(ref); q != nil {
		return q, nil
	}
	names := task.Map(s.Queues, func(q *fsm.Queue) string { return q.Name })
	fresh := "NAME"
	if PlainName(ref) {
		fresh = ref
	}
	return nil, noSuch("queue", ref, names, "Queues: "+wording.FirstFew(names, 2*MaxNamed, ", ")+". Create a queue: "+paste.Command("lanjobs queue set %s", fresh))
}

// FindSchedule finds a schedule by its name.
func FindSchedule(s *fsm.State, ref string) (*fsm.Schedule, error) {
	ref = names.Normal(ref)
	if x := s.Schedules.Get(ref); x != nil {
		return x, nil
	}
	known := task.Map(s.Schedules.All(), func(x *fsm.Schedule) string { return x.Name })
	return nil, noSuch("schedule", ref, known, "All schedules: "+paste.Command("lanjobs schedule ls"))
}

// FindClient finds a client by its id, or by its name if no other client has that name.
func FindClient(s *fsm.State, ref string) (*fsm.Client, error) {
	var named []*fsm.Client
	var names, ids []string
	for _, k := range s.Clients {
		names = append(names, k.Name)
		switch {
		case k.ID == ref:
			return k, nil
		case k.Name == ref:
			named, ids = append(named, k), append(ids, k.ID)
		}
	}
	switch len(named) {
	case 1:
		return named[0], nil
	case 0:
		return nil, noSuch("client", ref, names, "All clients: "+paste.Command("lanjobs client ls"))
	}
	return nil, Invalid(Quote(ref)+" matches more than one client: "+strings.Join(ids, ", "), "use the id instead of the name")
}

// FindShard returns the index of the named stage. It returns an error if the stage or the shard does not exist.
func FindShard(j *fsm.Job, stage string, shard int) (int, error) {
	i, text := j.Spec.Stage(stage), "the stage has no tasks yet"
	switch {
	case i < 0:
		return 0, noStage(j, stage)
	case j.Shard(i, shard) != nil:
		return i, nil
	case j.Stages[i].Len() > 0:
		text = fmt.Sprintf("the stage has tasks 0 to %d", j.Stages[i].Len()-1)
	}
	return 0, task.NewProblem(task.ErrNotFound, fmt.Sprintf("%s/%s/%d does not exist: %s.", j.ID, stage, shard, text), "")
}

func noStage(j *fsm.Job, name string) error {
	names := task.Map(j.Spec.Stages, func(s task.StageSpec) string { return s.Name })
	return noSuch("stage", name, names, "The job's stages: "+strings.Join(names, ", "))
}

// noSuch returns a "not found" error that suggests a similar name, if there is one.
func noSuch(noun, ref string, names []string, hint string) error {
	return task.NewProblem(task.ErrNotFound, strings.TrimSpace(fmt.Sprintf("no %s %s. %s", noun, Quote(ref), Suggest(names, ref, ""))), hint)
}

// Suggest returns "Did you mean …?" if one of the known names is similar to name. Otherwise it returns fallback.
func Suggest(known []string, name, fallback string) string {
	if near := typo.Nearest(known, name); near != "" {
		return fmt.Sprintf("Did you mean %q?", near)
	}
	return fallback
}

package leader

import (
	"context"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/spec/adopt"
	"lanjobs/task/system/async"
)

// This file gives today's defaults to the channels, schedules and jobs that 0.13.0 or an earlier release has stored.

const (
	adoptAtOnce  = 32          // how many commands wait in the queue together
	jobsPerAdopt = 1000        // limits the size of a command
	adoptAgain   = time.Second // the pause after a command that was not confirmed
)

// adoptStored waits until the cluster has the level, and returns when nothing is left that the ledger lets it adopt. No old spec can arrive
// after that, because the API adopts what it receives.
func (t *term) adoptStored(ctx context.Context) {
	for {
		mayAdopt := false
		rose := t.levelRose.Changed()
		t.cfg.Log.Read(func(s *fsm.State) { mayAdopt = s.Nodes.MayAdopt() })
		if mayAdopt {
			break
		}
		select {
		case <-rose:
		case <-ctx.Done():
			return
		}
	}
	for {
		adopted, err := t.adoptOnce(ctx) // a schedule may have started a run since its spec was read
		if err == nil && adopted == 0 {
			return
		}
		if err != nil && !async.Sleep(ctx, t.cfg.Clock, adoptAgain) {
			return
		}
	}
}

// adoptOnce commits a command for all that is old now, and returns how many the ledger has accepted.
func (t *term) adoptOnce(ctx context.Context) (adopted int, err error) {
	var makers []func() fsm.Command
	t.cfg.Log.Read(func(s *fsm.State) { makers = adoptions(s) })
	for some := range slices.Chunk(makers, adoptAtOnce) {
		commands := task.Map(some, func(command func() fsm.Command) fsm.Command { return command() })
		for _, r := range t.send(ctx, commands...) {
			result, err := r.wait(ctx)
			switch {
			case err != nil:
				return adopted, err
			case result.Err != nil:
				t.cfg.Slog.Warn("cannot store the new defaults of an old job", "error", result.Err)
			default:
				adopted++
			}
		}
	}
	return adopted, nil
}

// adoptions returns a function for each command that is due: for the channels, the schedules, and the jobs from the newest on. The
// functions parse job files, so they are called after the ledger's lock is released.
func adoptions(s *fsm.State) (makers []func() fsm.Command) {
	for _, ch := range s.Alerts.Channels {
		if ch.AwaitsAdoption() {
			old := *ch
			makers = append(makers, func() fsm.Command { return adoptChannel(old) })
		}
	}
	for _, old := range oldSpecs(s) {
		if old.schedule != "" {
			makers = append(makers, func() fsm.Command { return old.command(old.schedule, nil) })
		}
		for jobs := range slices.Chunk(old.jobs, jobsPerAdopt) {
			makers = append(makers, func() fsm.Command { return old.command("", jobs) })
		}
	}
	return makers
}

func adoptChannel(old task.Channel) fsm.Command {
	ch, changes := adopt.Channel(old)
	return &fsm.AdoptChannel{Name: ch.Name, Replaces: fsm.ChannelDigest(&old), URL: ch.URL.Reveal(), Changes: task.Map(changes, adopt.Change.String)}
}

// oldSpec is a spec that lacks today's defaults, with those who use it.
type oldSpec struct {
	spec        task.Spec
	digest      string
	schedule    string
	succeededOn []string // the machines of the schedule's successful tasks
	jobs        []task.JobID
}

func oldSpecs(s *fsm.State) (all []*oldSpec) {
	bySpec := map[*fsm.Spec]*oldSpec{}
	entryOf := func(spec *fsm.Spec) *oldSpec {
		if bySpec[spec] == nil {
			bySpec[spec] = &oldSpec{spec: spec.Spec, digest: spec.Digest}
			all = append(all, bySpec[spec])
		}
		return bySpec[spec]
	}
	for _, sc := range s.Schedules.All() {
		if adopt.IsDue(&sc.Spec.Spec) {
			entryOf(sc.Spec).schedule = sc.Name
		}
	}
	for j := range s.Jobs.NewestFirst {
		if adopt.IsDue(&j.Spec.Spec) {
			old := entryOf(j.Spec)
			old.jobs = append(old.jobs, j.ID)
		}
		if sc := s.Schedules.Get(j.Schedule); sc != nil && bySpec[sc.Spec] != nil {
			bySpec[sc.Spec].noteSuccesses(s, j)
		}
	}
	return all
}

// noteSuccesses adds the members on which a run has succeeded in the folder that its schedule has now.
func (old *oldSpec) noteSuccesses(s *fsm.State, run *fsm.Job) {
	if run.Spec.Stages[0].Workdir != old.spec.Stages[0].Workdir {
		return
	}
	st := &run.Stages[0]
	for k := range st.Len() {
		if sh := st.At(k); sh.State == task.ShardSucceeded && sh.Tries > 0 {
			old.noteMachine(s.Nodes.At(sh.Node))
		}
	}
}

func (old *oldSpec) noteMachine(n *fsm.Node) {
	if n.Gone != "" {
		return
	}
	if i, found := slices.BinarySearch(old.succeededOn, n.Name()); !found {
		old.succeededOn = slices.Insert(old.succeededOn, i, n.Name())
	}
}

func (old *oldSpec) command(schedule string, jobs []task.JobID) fsm.Command {
	spec := adopt.Schedule(&old.spec, old.succeededOn)
	data, _ := spec.CanonicalJSON() // it was decoded from JSON
	return &fsm.AdoptSpec{Schedule: schedule, Jobs: jobs, Replaces: []byte(old.digest), Spec: data, Digest: spec.LedgerDigest(),
		Changes: task.Map(adopt.Changes(&old.spec), adopt.Change.String)}
}

package fsm

import (
	"bytes"
	"crypto/sha256"
	"reflect"

	"lanjobs/task"
)

// This file stores what the leader has made of the jobs, schedules and channels of 0.13.0 and earlier (package task/spec/adopt).

// Adoption is the feature of giving today's defaults to what the ledger stores.
var Adoption = task.Feature{Key: "new defaults for stored jobs", Level: 17}

// MayAdopt reports whether a leader has stated the level of Adoption. The level of the members is not enough, because the snapshot would
// not have it.
func (ns *Nodes) MayAdopt() bool { return ns.stated >= Adoption.Level }

// MayHaveUnmaskedTails reports whether the job may have run on a machine that did not mask secrets in the last lines of its attempts.
func (j *Job) MayHaveUnmaskedTails() bool {
	return j.WasLenient || !task.StrictDefaults.Used(&j.Spec.Spec)
}

// AdoptSpec replaces the spec of a schedule and of jobs, which all have the same one. Unlike an edit or an update, it changes nothing else:
// no run is replaced, and no time or count is reset. It skips those that have got another spec meanwhile.
type AdoptSpec struct {
	Schedule string // may be empty
	Jobs     []task.JobID
	Replaces []byte // the digest of the old spec
	Spec     []byte
	Digest   []byte
	Parts    int      // as in SubmitJob
	Changes  []string // each becomes an event of the schedule, and of each unfinished job
}

// Needs returns Adoption.
func (*AdoptSpec) Needs() task.Feature { return Adoption }

func (c *AdoptSpec) apply(s *State) Result {
	data, problem := s.takeParts(c.Spec, c.Parts)
	if problem != nil {
		return Result{Err: problem}
	}
	if !s.Nodes.MayAdopt() {
		return refuseEarlyAdoption()
	}
	spec, problem := s.specs.intern(data, c.Digest)
	if problem != nil {
		return Result{Err: problem}
	}
	isMeant := func(old *Spec) bool {
		return old != spec && old.Digest == string(c.Replaces) && hasSameShape(old, spec)
	}
	adopted := 0
	if i, found := s.Schedules.find(c.Schedule); found && isMeant(s.Schedules.list[i].Spec) {
		sc := s.Schedules.write(i)
		s.keepRewound(sc, spec.Digest)
		s.exchangeSpec(&sc.Spec, spec)
		s.emitChanges(task.Event{JobName: sc.Name, To: "schedule"}, c.Changes)
		adopted++
	}
	for _, id := range c.Jobs {
		j := s.Jobs.Get(id)
		if j == nil || !isMeant(j.Spec) {
			continue
		}
		j = s.edit(j.Seq).j
		j.WasLenient = j.MayHaveUnmaskedTails()
		s.exchangeSpec(&j.Spec, spec)
		if !j.State.Final() {
			s.emitChanges(task.Event{Job: j.ID, JobName: j.Spec.Name, To: "job"}, c.Changes)
		}
		adopted++
	}
	if adopted == 0 {
		return refuse(task.ErrConflict, "", "no job or schedule has the spec that this one replaces")
	}
	return Result{}
}

func refuseEarlyAdoption() Result {
	return refuse(task.ErrConflict, "", "no leader has stated the level %d yet", Adoption.Level)
}

// hasSameShape reports whether the records and running attempts of a job or schedule fit another spec as they are.
func hasSameShape(old, spec *Spec) bool {
	if old.CannotBecome(&spec.Spec) != "" || !reflect.DeepEqual(old.Schedule, spec.Schedule) {
		return false
	}
	for i := range old.Stages {
		was, is := &old.Stages[i], &spec.Stages[i]
		if was.Resources != is.Resources || was.Lease != is.Lease || was.Parallelism != is.Parallelism || was.OnStop != is.OnStop {
			return false
		}
	}
	return old.StartWithin == spec.StartWithin && old.Deadline == spec.Deadline
}

// keepRewound lets a schedule that gets another digest still count as unchanged when a wall clock that was set back returns.
func (s *State) keepRewound(sc *Schedule, digest string) {
	if s.Cluster.Rewind == nil {
		return
	}
	rewind := *s.Cluster.Rewind
	rewind.Schedules = task.Map(rewind.Schedules, func(old rewoundSchedule) rewoundSchedule {
		if old.Name == sc.Name && old.Digest == sc.Spec.Digest {
			old.Digest = digest
		}
		return old
	})
	s.Cluster.Rewind = &rewind
}

// exchangeSpec lets a job or schedule use another spec.
func (s *State) exchangeSpec(used **Spec, spec *Spec) {
	s.useSpec(spec)
	s.specs.drop(*used)
	*used = spec
}

func (s *State) emitChanges(event task.Event, changes []string) {
	event.Kind = task.EventDefaultsChange
	for _, change := range changes {
		event.Reason = clipText(change)
		s.emit(event)
	}
}

// AdoptChannel replaces the job file of a channel, unless that has got another URL meanwhile.
type AdoptChannel struct {
	Name     string
	Replaces []byte // the ChannelDigest of the channel
	URL      string
	Changes  []string // each becomes an event
}

// ChannelDigest returns a hash of a channel's URL.
func ChannelDigest(ch *task.Channel) []byte {
	sum := sha256.Sum256([]byte(ch.URL))
	return sum[:]
}

// Needs returns Adoption.
func (*AdoptChannel) Needs() task.Feature { return Adoption }

func (c *AdoptChannel) apply(s *State) Result {
	a := &s.Alerts
	i, found := a.channelIndex(c.Name)
	switch {
	case !s.Nodes.MayAdopt():
		return refuseEarlyAdoption()
	case c.URL == "" || len(c.URL) > maxURL:
		return refuse(task.ErrInvalid, "", "a channel needs a URL of at most %d bytes", maxURL)
	case !found || !a.Channels[i].AwaitsAdoption() || !bytes.Equal(ChannelDigest(a.Channels[i]), c.Replaces):
		return refuse(task.ErrConflict, "", "the channel %s has changed meanwhile", clipID(c.Name))
	}
	a.Channels = withUpdated(a.Channels, i, func(ch *task.Channel) {
		ch.URL = task.SecretURL(c.URL)
		ch.Strict = true
	})
	s.emitChanges(task.Event{JobName: c.Name, To: "channel"}, c.Changes)
	return Result{}
}

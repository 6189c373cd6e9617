package legacy

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	"lanjobs/task"
	"lanjobs/task/format/wire"
)

// This file converts the jobs and schedules of a snapshot. Each read lists the fields in the order of version 0.0.1, and each write in
// the order of format 1. Fields at the end of a record may be left out; they read as zero.

// readSpec reads the number of a spec, and the spec itself if this is its first use.
func (s *state) readSpec(c *wire.Codec) *Spec {
	var n int
	c.Fields(&n)
	if n >= 0 && n < len(s.specs) {
		return s.specs[n]
	}
	var text, digest string
	c.Fields(&text, &digest)
	if n != len(s.specs) {
		c.Fail()
	}
	spec, d := &Spec{}, json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(spec); err != nil && c.Err == nil {
		c.Err = fmt.Errorf("a job cannot be read: %w", err)
	}
	s.specs = append(s.specs, spec)
	return spec
}

// specTable collects the distinct specs of the new snapshot.
type specTable struct {
	list   []struct{ JSON, Digest string }
	byUse  map[specUse]uint64
	byJSON map[string]uint64
	err    error
}

// specUse is a spec as a schedule uses it, with a stage for schedule.wake, or as a job does, whose stages cannot change any more.
type specUse struct {
	spec *Spec
	wake bool
}

// place returns the number of a spec in the new snapshot.
func (t *specTable) place(use specUse) *uint64 {
	if t.byUse == nil {
		t.byUse, t.byJSON = map[specUse]uint64{}, map[string]uint64{}
	}
	if n, known := t.byUse[use]; known {
		return &n
	}
	spec := use.spec.translated()
	if use.wake {
		AddWake(spec, use.spec.wakes())
	}
	text, err := json.Marshal(spec)
	spec.Source = "" // a digest leaves out the job file's text
	bare, bareErr := json.Marshal(spec)
	t.err = cmp.Or(t.err, err, bareErr)
	n, known := t.byJSON[string(text)]
	if !known {
		digest := sha256.Sum256(bare)
		n = uint64(len(t.list))
		t.list = append(t.list, struct{ JSON, Digest string }{string(text), string(digest[:])})
	}
	t.byUse[use], t.byJSON[string(text)] = n, n
	return &n
}

type job struct {
	seq, priority                                            int
	spec                                                     *Spec
	state                                                    task.JobState
	id, request, by, cancelReason, schedule, nominal         string
	acts                                                     []string
	submitted, started, ended, scheduledFor                  int64
	submittedUptime, startedUptime, endedUptime, cancelGrace int64
	cancelling, expired, paused                              bool
	kvVersion                                                uint64
	kv                                                       []record
	stages                                                   []jobStage
}

func (j *job) read(c *wire.Codec, s *state) {
	c.Record(func() {
		c.Fields(&j.id)
		j.spec = s.readSpec(c)
		j.priority = j.spec.Priority
		c.Fields(&j.request, &j.acts, &j.state, &j.by, &j.submitted, &j.started, &j.ended, &j.submittedUptime, &j.endedUptime, &j.cancelling, &j.cancelGrace,
			&j.cancelReason, &j.kvVersion, &j.kv, &j.stages, &j.expired, &j.paused, &j.priority, &j.schedule, &j.scheduledFor, &j.nominal, &j.startedUptime)
	})
	if c.Err != nil || len(j.stages) != len(j.spec.Stages) {
		c.Fail()
		return
	}
	for i := range j.stages {
		st := &j.stages[i]
		if s.format < 2 {
			st.count = j.spec.Stages[i].Shards
		}
		for k := 0; k < st.count && c.Err == nil; k++ {
			c.Record(func() { convertShard(c, &st.shards) })
		}
	}
}

func (j *job) write(c *wire.Codec, specs *specTable) {
	var index uint64 // the entry that submitted the job is not known
	closing := false // cleanup stages did not run after a cancel
	c.Record(func() {
		c.Fields(specs.place(specUse{spec: j.spec}), &j.seq, &j.id, &j.request, &j.acts, &j.state, &j.by, &j.submitted, &j.started, &j.ended, &j.submittedUptime, &j.endedUptime,
			&index, &j.cancelling, &j.cancelGrace, &j.cancelReason, &closing, &j.expired, &j.paused, &j.priority, &j.schedule, &j.scheduledFor, &j.nominal,
			&j.startedUptime, &j.stages, &j.kv, &j.kvVersion)
	})
	for i := range j.stages {
		c.Uint64(new(uint64(j.stages[i].count)))
		c.Data = append(c.Data, j.stages[i].shards.Data...)
	}
}

type jobStage struct {
	state            uint8
	broken, stopping bool
	reason           string
	items, pins      []string
	count            int
	shards           wire.Codec // the shards in format 1
}

// Code implements wire.Record.
func (st *jobStage) Code(c *wire.Codec) {
	c.Fields(&st.state, &st.broken)
	if c.Reading {
		c.Fields(&st.count)
	}
	c.Fields(&st.stopping, &st.reason, &st.items, &st.pins)
}

// The low bits of a shard's first number say which groups of fields follow, in both formats.
const (
	hasCounts = 1 << iota
	hasRun
	hasTimes
	hasExtra
)

func convertShard(in, out *wire.Codec) {
	same := func(fields ...any) {
		in.Fields(fields...)
		out.Fields(fields...)
	}
	var head uint64
	same(&head)
	if head&hasCounts != 0 {
		same(new(uint8), new(uint16), new(uint16)) // defers, failures, lost leases
	}
	if head&hasRun != 0 {
		var tries, node uint64
		in.Fields(&tries, &node)
		out.Fields(new(int64(tries)), new(int64(node)))
		same(new(task.Fence), new(task.Instant)) // the fence, and when it was granted
	}
	if head&hasTimes != 0 {
		same(new(task.Instant), new(task.Instant), new(task.Instant)) // ended, due, renewed
	}
	if head&hasExtra != 0 {
		out.Fields(readExtra(in))
	}
}

// extra has the fields of a shard's extra record in format 1.
type extra struct {
	Checkpoint             task.Checkpoint
	CheckpointAt           task.Instant
	CheckpointBy           task.Fence
	Outputs                []task.KV
	History                []record
	Range                  *task.ShardRange
	Cursor                 int64
	HasCursor, SplitWanted bool
	SkippedBy              string
	Ends                   int
	Writes                 []write
}

type write struct {
	Request string
	Version uint64
}

func readExtra(c *wire.Codec) *extra {
	x := &extra{}
	var writes uint64
	c.Fields(&x.Checkpoint.Seq, &x.Checkpoint.Data, &x.CheckpointAt, &x.CheckpointBy, &x.Outputs, &x.History, &writes)
	for ; writes > 0 && len(c.Data) > 0; writes-- {
		var w write
		c.Fields(&w.Request, &w.Version)
		x.Writes = append(x.Writes, w)
	}
	var split bool
	c.Fields(&split)
	if split {
		x.Range = &task.ShardRange{}
		c.Fields(&x.Range.Start, &x.Range.End)
	}
	c.Fields(&x.HasCursor, &x.Cursor, &x.SplitWanted, &x.SkippedBy)
	return x
}

// scheduled is the record of a schedule.
type scheduled struct {
	spec                           *Spec
	name, by, lastNominal, lastJob string
	created, lastDue, succeeded    int64
	paused                         bool
	recent                         []string
	fired, missed, skipped         uint64
	waiting                        *record
}

func (sc *scheduled) read(c *wire.Codec, s *state) {
	c.Record(func() {
		c.Fields(&sc.name)
		sc.spec = s.readSpec(c)
		c.Fields(&sc.by, &sc.created, &sc.paused, &sc.lastDue, &sc.lastNominal, &sc.lastJob, &sc.recent, &sc.fired, &sc.missed, &sc.skipped, &sc.waiting)
	})
}

func (sc *scheduled) write(c *wire.Codec, specs *specTable) {
	var done []record
	var skipReason string
	var missedDue int64
	c.Record(func() {
		c.Fields(specs.place(specUse{sc.spec, true}), &sc.name, &sc.by, &sc.created, &sc.paused, &sc.lastDue, &sc.lastNominal, &done, &sc.lastJob, &sc.recent,
			&sc.fired, &sc.missed, &sc.skipped, &skipReason, &missedDue, &sc.succeeded, &sc.waiting)
	})
}

package fsm

import (
	"cmp"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"

	"lanjobs/fsm/ready"
	"lanjobs/task"
	"lanjobs/task/policy/speed"
)

// This file decodes, validates and interns job specs, and reassembles a large spec that arrives in several log entries.

// specs interns job specs: it stores each distinct spec once, with a reference count, for all jobs and schedules that use it.
type specs struct {
	byJSON map[string]*Spec
	weight int64
	size   int64
}

// Spec is a decoded job spec with the bytes it came from.
type Spec struct {
	task.Spec
	JSON          string
	Digest        string         // hash of the job spec, excluding the job file's source text
	needs         [][]int        // per stage, the indexes of the stages that it needs
	orders        []*ready.Order // the order in which each stage's shards are granted; nil means by shard number
	speedKeys     []speed.Key    // of each stage
	newestFeature task.Feature   // the feature of the highest level that the spec uses
	size          int64
	users         int // number of jobs and schedules that use the spec
}

func (sp *Spec) queueName() string { return cmp.Or(sp.Queue, task.DefaultQueue) }

// index recomputes the total weight and size of the stored specs.
func (ss *specs) index() {
	ss.weight, ss.size = 0, 0
	for _, sp := range ss.byJSON {
		ss.weight += sp.weight() // the map's iteration order does not affect a sum
		ss.size += sp.size
	}
}

// use increments the reference count of a spec. The first reference stores the spec.
func (ss *specs) use(sp *Spec) {
	sp.users++
	if sp.users == 1 {
		ss.byJSON[sp.JSON] = sp
		ss.weight += sp.weight()
		ss.size += sp.size
	}
}

// drop decrements the reference count of a spec. Dropping the last reference deletes the spec.
func (ss *specs) drop(sp *Spec) {
	sp.users--
	if sp.users == 0 {
		delete(ss.byJSON, sp.JSON)
		ss.weight -= sp.weight()
		ss.size -= sp.size
	}
}

// intern returns the stored spec with exactly this JSON, or else decodes and validates a new one. A new spec is stored only by use.
func (ss *specs) intern(data string, digest []byte) (*Spec, *task.Problem) {
	if len(data) > task.MaxListBytes {
		return nil, task.NewProblem(task.ErrTooLarge, "the job is larger than "+itoa(task.MaxListBytes)+" bytes", "")
	}
	if sp := ss.byJSON[data]; sp != nil {
		return sp, nil
	}
	sp, problem := newSpec(data, string(digest))
	if problem != "" {
		return nil, task.NewProblem(task.ErrInvalid, "job spec: "+problem, "")
	}
	return sp, nil
}

// newSpec decodes and validates a spec from its JSON text. The second result describes what is wrong, or is "".
func newSpec(text, digest string) (*Spec, string) {
	decoded, err := task.DecodeSpec(text, decodeSpec)
	if err != nil {
		return nil, err.Error()
	}
	sp := &Spec{Spec: *decoded, JSON: text, Digest: digest}
	if problem := checkSpec(&sp.Spec); problem != "" {
		return nil, problem
	}
	sp.derive()
	return sp, ""
}

// decodeSpec unmarshals a spec. For large input it counts the stages first, and refuses too many.
func decodeSpec(data []byte, into *task.Spec) error {
	if len(data) > largeSpec {
		var outline struct{ Stages stageCount }
		if err := json.Unmarshal(data, &outline); err != nil {
			return err
		}
		if outline.Stages > task.MaxStages {
			return errors.New("between 1 and " + itoa(task.MaxStages) + " stages are needed")
		}
	}
	return json.Unmarshal(data, into)
}

// largeSpec is the size above which a job spec's stages are counted before decoding. Decoding a huge list of stages could exhaust
// memory.
const largeSpec = 64 << 10

// stageCount counts the stages in a job spec without decoding them. If the JSON has several lists of stages, the longest counts.
type stageCount int

func (n *stageCount) UnmarshalJSON(data []byte) error {
	var stages []json.RawMessage
	err := json.Unmarshal(data, &stages)
	*n = max(*n, stageCount(len(stages)))
	return err
}

// checkSpec validates the parts of a job spec that Apply relies on; package validate checks the rest. Never make it stricter, or
// old snapshots become unreadable. Numbers must fit 32 bits, so that members on all architectures agree.
func checkSpec(sp *task.Spec) string {
	switch {
	case len(sp.Name) > maxIDLength || len(sp.IdempotencyKey) > maxKeyLength:
		return "the job's name or idempotency key is too long"
	case sp.Priority < 0 || sp.Priority > 100:
		return "priority must be from 0 to 100"
	case badDuration(sp.Retain) || badDuration(sp.KeyWindow) || badDuration(sp.Deadline) || badDuration(sp.StartWithin):
		return "a duration is negative or too long"
	case len(sp.Stages) == 0 || len(sp.Stages) > task.MaxStages:
		return "between 1 and " + itoa(task.MaxStages) + " stages are needed"
	}
	if sp.Schedule != nil {
		if p := checkSchedule(sp); p != "" {
			return "schedule: " + p
		}
	}
	total := 0
	for i := range sp.Stages {
		st := &sp.Stages[i]
		if st.Name == "" || len(st.Name) > maxIDLength || sp.Stage(st.Name) != i {
			return "stage " + itoa(i+1) + " needs a unique name"
		}
		if st.Shards < 1 && !hasDynamicShards(st) || st.Shards > task.MaxShards-total {
			return "stage " + st.Name + ": between 1 and " + itoa(task.MaxShards) + " tasks are allowed in a job"
		}
		total += st.Shards
		if p := checkStage(sp, i); p != "" {
			return "stage " + st.Name + ": " + p
		}
	}
	return ""
}

// checkStage is checkSpec for the stage with index i. It describes the first invalid setting, or returns "".
func checkStage(sp *task.Spec, i int) string {
	st := &sp.Stages[i]
	retry := &st.Retry
	badFactor := retry.Factor < 0 || retry.Factor > 1000
	switch {
	case outOfRange(st.Size, task.MaxShards) || st.Size > 0 && !mayHaveBatches(st):
		return "size needs a list of items without shard_key and weights, and is at most " + itoa(task.MaxShards)
	case len(st.Items) > 0 && st.ShardsFor(len(st.Items)) != st.Shards:
		return "the number of items differs from the number of tasks"
	case st.Parallelism < 0 || st.Parallelism > task.MaxShards:
		return "parallelism is negative or too large"
	case st.Lease.TTL < task.MinTTL || st.Lease.TTL > task.MaxTTL:
		return "lease.ttl is too short or too long"
	case badDuration(st.Lease.Heartbeat) || badDuration(st.Lease.StopGrace) || badDuration(st.Timeout) || badDuration(st.StallTimeout):
		return "a duration is negative or too long"
	case outOfRange(st.Resources.MilliCPU, task.MaxMilliCPU) || outOfRange(st.Resources.MemoryMB, task.MaxResourceMB) || outOfRange(st.Resources.DiskMB, task.MaxResourceMB):
		return "a value in resources is negative or too large"
	case !st.Resources.ValidGPU():
		return "resources may ask for a fraction of one GPU, for whole GPUs, or for gpu_memory"
	case st.Lease.MaxRenewFailures < 0 || st.Lease.MaxRenewFailures > maxRetries:
		return "max_renew_failures is negative or too large"
	case retry.Attempts < 1 || retry.Attempts > maxRetries || retry.LeaseLosses < 1 || retry.LeaseLosses > maxRetries:
		return "retry.attempts and retry.lease_losses must be from 1 to " + itoa(maxRetries)
	case badDuration(retry.Initial) || badDuration(retry.Max) || badFactor || outOfRange(retry.JitterPct, 100):
		return "the retry delays are out of bounds"
	case outOfRange(st.Success.Percent, 100) || outOfRange(st.Success.Count, task.MaxShards):
		return "the number or percentage of tasks that must succeed is out of range"
	case slices.ContainsFunc(retry.ExitCodes, func(r task.ExitRule) bool {
		return exceeds32Bits(r.From) || exceeds32Bits(r.To) || !slices.Contains(task.ExitMeanings, r.Means)
	}):
		return "exit_codes has an unknown meaning, or a code that does not fit 32 bits"
	case st.When != task.WhenSuccess && st.When != task.WhenFailure && st.When != task.WhenAlways:
		return `the "when" setting must be success, failure or always`
	case len(st.User) > maxIDLength || !knownOnSleep(st.OnSleep):
		return "the user name is too long, or on_sleep has an unknown value"
	case !st.OnYield.Known():
		return "on_yield has an unknown value"
	case len(st.Needs) > i:
		return `the "needs" setting lists more stages than are defined before this one`
	}
	for _, need := range st.Needs {
		if k := sp.Stage(need); k < 0 || k >= i {
			return "the stage depends on " + need + ", which must be defined earlier"
		}
	}
	return cmp.Or(checkShards(sp, i), checkFiles(sp, i), checkUndoes(sp, i))
}

// mayHaveBatches reports whether a stage may group its items into batches: it needs a list of items, and neither shard_key nor weights.
func mayHaveBatches(st *task.StageSpec) bool {
	hasList := len(st.Items) > 0 || st.ShardsFrom != ""
	return hasList && st.ShardKey == "" && len(st.Weights) == 0
}

func knownOnSleep(v task.OnSleep) bool {
	return v == "" || v == task.OnSleepRelease || v == task.OnSleepKeep || v == task.OnSleepFinish
}

// checkUndoes describes what is wrong with the undoes setting of stage i, or returns "". It may name only stages that stage i depends on.
func checkUndoes(sp *task.Spec, i int) string {
	if len(sp.Stages[i].Undoes) > i {
		return "undoes lists more stages than are defined before this one"
	}
	for _, name := range sp.Stages[i].Undoes {
		preparation := sp.Stage(name)
		if preparation < 0 || preparation >= i || !dependsOn(sp, i, preparation) {
			return "undoes must name a stage that this stage depends on"
		}
	}
	return ""
}

func exceeds32Bits(n int) bool { return n < math.MinInt32 || n > math.MaxInt32 }

func badDuration(m task.Millis) bool { return m < 0 || m > maxDuration }

// outOfRange reports whether n is negative or greater than most.
func outOfRange(n, most int) bool { return n < 0 || n > most }

// hasDynamicShards reports whether a stage's shards are created when the stage starts, rather than when the job is submitted.
func hasDynamicShards(st *task.StageSpec) bool { return st.ShardsFrom != "" || st.Broadcast }

// derive computes the newest feature, the size, each stage's dependencies and the order in which its shards start. The job spec must be valid.
func (sp *Spec) derive() {
	sp.newestFeature, sp.size = sp.Needs(len(sp.JSON)), sp.computeSize()
	sp.needs, sp.orders = make([][]int, len(sp.Stages)), make([]*ready.Order, len(sp.Stages))
	for i := range sp.Stages {
		st := &sp.Stages[i]
		sp.speedKeys = append(sp.speedKeys, speed.KeyOf(st, sp.Digest))
		for _, need := range st.Needs {
			sp.needs[i] = append(sp.needs[i], sp.Stage(need))
		}
		if len(st.Weights) > 0 {
			sp.orders[i] = ready.ByWeight(st.Weights)
		}
	}
}

// shardSource parses a stage's shards_from setting into the index of the source stage and the name of its output. The name is "" if the shards
// come from the source's result files.
func shardSource(sp *task.Spec, st *task.StageSpec) (stage int, output string) {
	name, output, _ := strings.Cut(st.ShardsFrom, ".")
	return sp.Stage(name), output
}

// checkShards validates the settings that define a stage's shards.
func checkShards(sp *task.Spec, i int) string {
	st := &sp.Stages[i]
	ways := 0
	for _, on := range []bool{len(st.Items) > 0, st.ShardsFrom != "", st.Range != nil, st.Broadcast} {
		if on {
			ways++
		}
	}
	switch {
	case ways > 1:
		return "a stage may set only one of items, shards_from, range and broadcast"
	case hasDynamicShards(st) && st.Shards != 0:
		return "a stage with shards_from or broadcast cannot set a number of tasks"
	case st.Range != nil && !hasValidRange(st):
		return "the range is invalid or does not match the number of tasks"
	case len(st.Weights) > 0 && len(st.Weights) != st.Shards:
		return "the number of weights differs from the number of tasks"
	case slices.ContainsFunc(st.Weights, func(w int) bool { return w < 0 || w > task.MaxWeight }):
		return "each weight must be from 0 to " + itoa(task.MaxWeight)
	case len(st.ShardKey) > maxKeyLength:
		return "shard_key is too long"
	}
	if st.ShardsFrom == "" {
		return ""
	}
	from, output := shardSource(sp, st)
	namesEarlierStage := from >= 0 && from < i && dependsOn(sp, i, from)
	namesList := namesEarlierStage && (output != "" || len(sp.Stages[from].Results) > 0)
	if !namesList || len(output) > maxKeyLength {
		return "shards_from must name an output or the results of a stage that this stage depends on"
	}
	return ""
}

// hasValidRange reports whether the range of a stage is within its bounds, is not empty, and gives the stage's number of shards.
func hasValidRange(st *task.StageSpec) bool {
	r := st.Range
	inBounds := r.Start >= -task.MaxRange && r.Start <= task.MaxRange && r.End <= 2*task.MaxRange
	return inBounds && r.Start < r.End && r.Shards() == int64(st.Shards)
}

// dependsOn reports whether stage i depends on the stage other, directly or indirectly. A stage may only need stages listed before it.
func dependsOn(sp *task.Spec, i, other int) bool {
	reached := make([]bool, i+1)
	reached[i] = true
	for k := i; k > other; k-- {
		for _, need := range sp.Stages[k].Needs {
			if n := sp.Stage(need); reached[k] && n >= 0 && n < k {
				reached[n] = true
			}
		}
	}
	return reached[other]
}

const maxScheduleText = 512

var overlaps = []task.Overlap{task.OverlapSkip, task.OverlapQueue, task.OverlapReplace, task.OverlapAllow}

// checkSchedule validates the schedule settings that Apply relies on. Package task/policy/schedule checks the times; if they are
// invalid, no run starts.
func checkSchedule(sp *task.Spec) string {
	c := sp.Schedule
	switch {
	case sp.Name == "":
		return "a scheduled job needs a name"
	case max(len(c.Cron), len(c.At), len(c.Timezone), len(c.Missed), len(c.After)) > maxScheduleText:
		return "one of the settings cron, at, after, timezone and missed is too long"
	case !slices.Contains(overlaps, c.Overlap):
		return "overlap must be skip, queue, replace or allow"
	case badDuration(c.Every) || badDuration(c.MissedWithin) || badDuration(c.Jitter):
		return "a duration is negative or too long"
	case exceeds32Bits(c.MissedMax):
		return "missed_max does not fit 32 bits"
	}
	return ""
}

// checkFiles validates the input files of a stage.
func checkFiles(sp *task.Spec, i int) string {
	st := &sp.Stages[i]
	unsent := func(f task.File) bool { return !validFile(f) || f.Size > 0 && f.Sum == "" }
	needsOffer := func(f task.File) bool { return f.Sum == "" && !f.IsFolder() }
	unreachable := func(f task.File) bool { return !validFile(f) || needsOffer(f) && sp.Home.Offer == "" }
	jobFileUnsent := i == 0 && slices.ContainsFunc(sp.Files, unsent) // the job's files are checked once
	isNoDependency := func(name string) bool {
		from := sp.Stage(name)
		return from < 0 || from >= i || !dependsOn(sp, i, from)
	}
	switch {
	case jobFileUnsent || slices.ContainsFunc(st.Files, unsent) || slices.ContainsFunc(slices.Concat(st.FilesOfItems()...), unreachable):
		return "an input file is invalid or was not uploaded"
	case len(st.ItemFiles) > 0 && len(st.ItemFiles) != len(st.Items):
		return "the number of item files differs from the number of items"
	case !st.OwnFiles.Fits(st.Positions()):
		return "own_files must have a match for each item"
	case slices.ContainsFunc(st.FileStages(), isNoDependency):
		return "files_from must name a stage that this stage depends on"
	}
	return ""
}

// partSize is how much of a large spec goes into one log entry. An entry of many megabytes would take so long on a slow link that no lease
// could be renewed, and Raft would give up sending it.
const partSize = 128 << 10

// specParts buffers the pieces of a large spec that have arrived so far. They are joined only once, because a growing slice would be copied
// repeatedly.
type specParts struct {
	pieces []string
	size   int
}

func (p *specParts) add(piece string) {
	if piece != "" {
		p.pieces = append(p.pieces, piece) // a snapshot may share the pieces before this one, which never change
		p.size += len(piece)
	}
}

func (p *specParts) joined() string { return strings.Join(p.pieces, "") }

// PutSpecPart stores a part of a large spec, until a SubmitJob or RetryJob takes all parts. The state holds the parts of only one spec. A part
// at offset 0 drops the earlier ones, and so does a new leader.
type PutSpecPart struct {
	Offset int
	Data   []byte
}

func (c *PutSpecPart) apply(s *State) Result {
	if c.Offset == 0 {
		s.parts = specParts{}
	}
	if c.Offset != s.parts.size || len(c.Data) > task.MaxListBytes-c.Offset {
		return Result{Err: partsMissing()}
	}
	s.parts.add(string(c.Data))
	return Result{}
}

func partsMissing() *task.Problem {
	return problemf(task.ErrConflict, "Send the job again.", "a part of the job did not arrive. Nothing was changed.")
}

// takeParts returns the JSON of a command's spec. If size is 0, that is own, the spec in the command itself. Otherwise takeParts empties the
// buffer of parts and returns them joined, or an error unless they have exactly size bytes.
func (s *State) takeParts(own []byte, size int) (string, *task.Problem) {
	if size == 0 {
		return string(own), nil
	}
	stored := s.parts
	s.parts = specParts{}
	if stored.size != size || len(own) > 0 {
		return "", partsMissing()
	}
	return stored.joined(), nil
}

// SplitIntoParts splits a command with a large spec into PutSpecPart commands, and a last command that refers to those parts. They must be
// committed in this order, without another spec's parts between them. Any other command is returned unchanged, without parts.
func SplitIntoParts(c Command) (parts []*PutSpecPart, last Command) {
	var spec []byte
	switch c := c.(type) {
	case *SubmitJob:
		rest := *c
		spec = c.Spec
		rest.Spec = nil
		rest.Parts = len(c.Spec)
		last = &rest
	case *RetryJob:
		rest := *c
		spec = c.Spec
		rest.Spec = nil
		rest.Parts = len(c.Spec)
		last = &rest
	case *AdoptSpec:
		rest := *c
		spec = c.Spec
		rest.Spec = nil
		rest.Parts = len(c.Spec)
		last = &rest
	}
	if len(spec) <= 2*partSize {
		return nil, c
	}
	for at := 0; at < len(spec); at += partSize {
		parts = append(parts, &PutSpecPart{Offset: at, Data: spec[at:min(at+partSize, len(spec))]})
	}
	return parts, last
}

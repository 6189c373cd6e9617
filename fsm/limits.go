package fsm

import (
	"fmt"
	"strconv"
	"unicode/utf8"

	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// Limits of the ledger itself, above those of task/limits.go. A log that needs more memory than a member has, or hours to apply, would stop
// all members for good and again at each start, so Apply refuses before that; the API refuses earlier and explains it better. Raising a limit
// changes Apply, so it needs a new Level.
const (
	maxIDLength   = 128 // ids of jobs, nodes, requests and join tokens
	maxKeyLength  = 256 // names of outputs and shared keys, idempotency keys
	maxStateKeys  = 10_000
	maxLabels     = 256 // labels per node
	maxLabelBytes = 16 << 10
	maxRetries    = 10_000 // fits Shard.Fails and Shard.Losses
	maxPriority   = ready.Priorities - 1

	maxTotalShards = 10_000_000 // of all jobs
	maxWeight      = 1 << 30    // bytes of specs, checkpoints, outputs, shared keys and histories of all jobs
	fullHistory    = 64 << 20   // a job that uses more bytes keeps only the newest attempt of each shard, without its last output

	// maxLength bounds every length of time that enters the state, so that no sum overflows.
	maxLength = 3650 * task.Day
	maxLed    = task.Millis(1 << 53)

	// These limits say how many request ids a job or attempt remembers, and for how long a repeated submit is recognised at least.
	requestMemory = 8
	requestWindow = 10 * task.Minute

	maxToken      = 1<<task.GenerationBits - 1
	maxGeneration = 1<<(64-task.GenerationBits) - 1
)

func refuse(sentinel error, hint, format string, args ...any) Result {
	return Result{Err: task.NewProblem(sentinel, fmt.Sprintf(format, args...), hint)}
}

func checkRequest(r task.RequestID) *task.Problem {
	if len(r) > maxIDLength {
		return refuse(task.ErrInvalid, "", "a request id has at most %d bytes", maxIDLength).Err
	}
	return nil
}

func validID[T ~string](id T) bool { return id != "" && len(id) <= maxIDLength }

// length puts a length of time within its bounds.
func length(m task.Millis) task.Millis { return min(max(m, 0), maxLength) }

func itoa(n int) string { return strconv.Itoa(n) }

// clip cuts a text to n bytes, between characters.
func clip[T ~string](s T, n int) T {
	if len(s) <= n {
		return s
	}
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// clipTail keeps the last n bytes, between characters.
func clipTail(s string, n int) string {
	if len(s) <= n {
		return s
	}
	from := len(s) - n
	for from < len(s) && !utf8.RuneStart(s[from]) {
		from++
	}
	return s[from:]
}

// fits reports whether names and values stay within a number and a sum of bytes.
func fits(kvs []task.KV, number, bytes int) bool {
	return len(kvs) <= number && kvWeight(kvs) <= int64(bytes)
}

// remember returns a copy of a bounded list with one more element, dropping the oldest if it is full.
func remember[T any](memory []T, v T) []T {
	if len(memory) >= requestMemory {
		memory = memory[len(memory)-requestMemory+1:]
	}
	return append(memory[:len(memory):len(memory)], v)
}

// The weight of a record is how many bytes it takes, roughly.

// weight returns the approximate bytes that an Extra uses. It may be nil.
func (x *Extra) weight() int64 {
	if x == nil {
		return 0
	}
	n := int64(len(x.Checkpoint.Data)+len(x.SkippedBy)) + kvWeight(x.Outputs) + filesWeight(x.Saved) + filesWeight(x.Results)
	if x.Range != nil {
		n += rangeWeight
	}
	for i := range x.History {
		n += recordWeight + int64(len(x.History[i].Outcome.Message)+len(x.History[i].Outcome.Tail))
	}
	return n
}

// recordWeight is what an attempt's record takes without its texts.
const recordWeight = 136

func kvWeight(kvs []task.KV) (n int64) {
	for _, kv := range kvs {
		n += int64(len(kv.Name) + len(kv.Value))
	}
	return n
}

// weight returns the approximate bytes that a stage's items and pins use.
func (st *Stage) weight() (n int64) {
	for _, item := range st.Items {
		n += int64(len(item)) + 16
	}
	return n + int64(len(st.Pins))*16
}

func (sp *Spec) weight() int64 { return int64(len(sp.JSON) + len(sp.Digest)) }

func (k *StateKey) weight() int64 { return int64(len(k.Key) + len(k.Value)) }

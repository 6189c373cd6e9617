package follow

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"lanjobs/task"
	"lanjobs/transport"
)

// repeats holds back news that differ from earlier ones only in their shard.
type repeats struct {
	said map[repeatKey]bool // up to newsLimit; then all are forgotten
	dead []*deadRepeats
}

type repeatKey struct {
	job          task.JobID
	stage, cause string
}

// deadRepeats counts the dead shards that were not named, because an earlier one had the same error.
type deadRepeats struct {
	key   repeatKey
	text  string
	count int
	names []string // of the first few
}

// namesShown is how many shards a sentence names.
const namesShown = 3

// hold reports whether a note is a repeat. name returns what to call its shard.
func (r *repeats) hold(n note, name func() string) bool {
	key := repeatKey{n.job, n.stage, n.cause}
	if !r.said[key] {
		if r.said == nil || len(r.said) > newsLimit {
			r.said = map[repeatKey]bool{}
		}
		r.said[key] = true
		return false
	}
	if n.dead {
		i := slices.IndexFunc(r.dead, func(d *deadRepeats) bool { return d.key == key })
		if i < 0 {
			i, r.dead = len(r.dead), append(r.dead, &deadRepeats{key: key, text: n.text})
		}
		d := r.dead[i]
		if d.count++; d.count <= namesShown {
			d.names = append(d.names, name())
		}
	}
	return true
}

// summary returns a sentence for each error with which further shards have died.
func (r *repeats) summary() []string {
	return task.Map(r.dead, func(d *deadRepeats) string { return SomeOf(d.names, d.count) + " also " + d.text })
}

// echoes finds failed attempts whose whole output a person has just seen from another attempt, as after a mistake in the script.
type echoes struct {
	seen   map[[sha256.Size]byte]bool // true if a successful attempt has printed the text too; up to newsLimit, then all are forgotten
	hidden int
}

// sumOf identifies the output in a record. A shell's error names the file of the script, which is named after the attempt.
func sumOf(r *transport.OutputRecord) [sha256.Size]byte {
	return sha256.Sum256(bytes.ReplaceAll(r.Data, []byte(r.Fence.Execution()+"."), nil))
}

// suspect reports whether the whole output of an attempt must wait until it is known how that attempt has ended.
func (e *echoes) suspect(r *transport.OutputRecord) bool {
	if e.seen == nil || len(e.seen) > newsLimit {
		e.seen = map[[sha256.Size]byte]bool{}
	}
	sum := sumOf(r)
	harmless, again := e.seen[sum]
	e.seen[sum] = harmless
	return again && !harmless
}

// hide reports whether to leave out suspect output, now that its attempt has ended in a state.
func (e *echoes) hide(r *transport.OutputRecord, state string) bool {
	switch state {
	case task.ShardFailed.String():
		e.hidden++
		return true
	case task.ShardSucceeded.String():
		e.seen[sumOf(r)] = true
	}
	return false
}

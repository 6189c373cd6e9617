package follow

import (
	"slices"

	"lanjobs/task"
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

// deadRepeats counts the failed shards that were not named, because an earlier one had the same error.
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
		d.count++
		if d.count <= namesShown {
			d.names = append(d.names, name())
		}
	}
	return true
}

// summary returns a sentence for each error with which further shards have died.
func (r *repeats) summary() []string {
	return task.Map(r.dead, func(d *deadRepeats) string { return SomeOf(d.names, d.count) + " also " + d.text })
}

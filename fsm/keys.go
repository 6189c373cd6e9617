package fsm

import (
	"cmp"
	"slices"

	"lanjobs/fsm/cow"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// Keys are the shard keys that have succeeded. They outlive their jobs.
type Keys struct {
	table  cow.Array[KeyProof] // in the order of their success; forgotten ones are empty
	at     map[string]int
	ends   ready.Agenda // on the State.Led clock
	weight int64
}

// KeyProof records that a shard key has succeeded, in which job, and when the record expires.
type KeyProof struct {
	Key   string
	Job   task.JobID
	Until task.Millis // on the State.Led clock
}

const (
	// defaultWindow is how long a shard key is remembered if its job does not say.
	defaultWindow = 7 * task.Day
	// maxKeys bounds the keys that are remembered: a job that might bring more is refused.
	maxKeys = 4_000_000
	// keyPurge bounds how many keys one batch forgets, so that no batch takes long after an idle time.
	keyPurge = 10_000
	// maxKeyPlaces is the table length at which the keys are renumbered.
	maxKeyPlaces = 1 << 28
)

// weight returns the bytes that a KeyProof uses, including its index entries.
func (p *KeyProof) weight() int64 { return int64(len(p.Key)+len(p.Job)) + 160 }

// Len is the number of keys that are remembered.
func (ks *Keys) Len() int { return len(ks.at) }

// tooMany explains why no more keys are accepted.
func (ks *Keys) tooMany() string {
	return "the cluster remembers " + itoa(ks.Len()) + " shard keys, at most " + itoa(maxKeys) + " are allowed"
}

// find returns the job in which a key has succeeded, "" if there is none or it no longer counts.
func (ks *Keys) find(key string, led task.Millis) task.JobID {
	if i, known := ks.at[key]; known {
		if p := ks.table.At(i); p.Until > led {
			return p.Job
		}
	}
	return ""
}

// add remembers that a key has succeeded. Without a window it counts for defaultWindow.
func (ks *Keys) add(key string, job task.JobID, led, window task.Millis) {
	ks.forget(key)
	if ks.table.Len() >= maxKeyPlaces || ks.ends.Len() > 2*len(ks.at)+1000 {
		ks.renumber()
	}
	p := KeyProof{Key: key, Job: job, Until: led + cmp.Or(max(window, 0), defaultWindow)}
	ks.indexOne(ks.table.Len(), &p)
	ks.table.Push(p)
}

func (ks *Keys) forget(key string) {
	i, known := ks.at[key]
	if !known {
		return
	}
	p := ks.table.Write(i)
	ks.weight -= p.weight()
	delete(ks.at, key)
	*p = KeyProof{}
	ks.table.Drop(i, func(p *KeyProof) bool { return p.Key == "" })
}

// forgetOwn forgets a key if it has succeeded in this job, so that its shard may run again.
func (ks *Keys) forgetOwn(key string, job task.JobID) {
	if i, known := ks.at[key]; known && ks.table.At(i).Job == job {
		ks.forget(key)
	}
}

// purge deletes expired shard deduplication keys.
func (ks *Keys) purge(led task.Millis) {
	for n := 0; n < keyPurge; {
		e, due := ks.ends.Take(int64(led))
		if !due {
			return
		}
		if p := *ks.table.At(e.Place); p.Key != "" && int64(p.Until) == e.At { // else it was forgotten before
			ks.forget(p.Key)
			n++
		}
	}
}

// renumber compacts the table of keys and keeps their order.
func (ks *Keys) renumber() {
	old := ks.table
	ks.table = cow.Growing[KeyProof](0, 0)
	old.Each(func(_ int, p *KeyProof) bool {
		if p.Key != "" {
			ks.table.Push(*p)
		}
		return true
	})
	ks.index()
}

// index rebuilds the lookup indexes from the stored shard keys.
func (ks *Keys) index() {
	ks.at, ks.ends, ks.weight = map[string]int{}, ready.Agenda{}, 0
	ks.table.Each(func(i int, p *KeyProof) bool {
		if p.Key != "" {
			ks.indexOne(i, p)
		}
		return true
	})
}

func (ks *Keys) indexOne(place int, p *KeyProof) {
	ks.at[p.Key] = place
	ks.weight += p.weight()
	ks.ends.Add(ready.Entry{At: int64(p.Until), Place: place})
}

// knownKey ends a pending shard at once if its key has succeeded before, and returns the job in which it has.
func (e stageEdit) knownKey(k int) task.JobID {
	if e.s.Keys.Len() == 0 || e.spec.ShardKey == "" {
		return ""
	}
	by := e.s.Keys.find(e.j.ShardKey(e.i, k), e.s.Led)
	if by != "" {
		shard := e.shard(k)
		shard.sh.Due = 0
		shard.move(task.ShardSucceeded)
		e.st.ready.Remove(k)
		shard.change(func(x *Extra) { x.SkippedBy, x.Checkpoint.Data, x.Writes, x.Saved = by, nil, nil, nil })
	}
	return by
}

// skipKnown ends the ready shards of the stage whose keys have succeeded before.
func (e stageEdit) skipKnown() {
	if e.s.Keys.Len() == 0 || e.spec.ShardKey == "" {
		return
	}
	var g skipGroup
	for k := e.j.NextReady(e.i, 0); k >= 0; k = e.j.NextReady(e.i, k+1) {
		if by := e.knownKey(k); by != "" {
			g.add(e, k, by)
		}
	}
	g.flush(e)
}

// skipGroup gathers skipped shards of one stage whose keys succeeded in the same job, for one line in the audit log.
type skipGroup struct {
	by     task.JobID
	shards []int
}

func (g *skipGroup) add(e stageEdit, shard int, by task.JobID) {
	if by != g.by {
		g.flush(e)
	}
	g.by, g.shards = by, append(g.shards, shard)
}

func (g *skipGroup) flush(e stageEdit) {
	if len(g.shards) > 0 {
		slices.Sort(g.shards)
		e.emit(task.EventShardSkip, task.Event{Shards: task.FormatRanges(g.shards), Reason: "shard_key had succeeded in " + string(g.by)})
	}
	g.shards = nil
}

package fsm

import (
	"slices"
	"strings"

	"lanjobs/task"
)

// This file holds the reference model of the backlogs of shard keys.

type mBacklog struct {
	job        task.JobID
	lines      []string
	former     []int // the numbers of the jobs that have lost them
	exemptions map[string]exemption
}

// lostExempt counts the excused shards that have ended without success.
func (st *mStage) lostExempt() (n int) {
	for k, sh := range st.shards {
		if st.exemptions != nil && st.exemptions[k] != notExempt && sh.isDone() && sh.state != "done" {
			n++
		}
	}
	return n
}

func (st *mStage) inheritedExemption(shard int) exemption {
	if st.exemptions != nil && st.exemptions[shard] == exemptDownstream {
		return exemptDownstream
	}
	return notExempt
}

// earnedExcuse returns the exemption that an ended job gives an open line of a stage.
func (m *model) earnedExcuse(id task.JobID, stage int, item string) exemption {
	j := m.jobs[id]
	st := &j.stages[stage]
	if len(st.shards) == 0 || !slices.Contains(st.items, item) {
		return notExempt
	}
	class, _ := j.class(stage)
	earned := exemptDownstream
	for k, sh := range st.shards {
		switch {
		case st.items[k] != item:
		case sh.state != "done" && class == "good":
			earned = exemptHere
		case sh.state != "done", m.leavesLineThatCounts(id, stage, k):
			return notExempt
		}
	}
	return earned
}

func (m *model) leavesLineThatCounts(id task.JobID, stage, shard int) bool {
	stages := m.jobs[id].spec.Stages
	for later, spec := range stages {
		counts := func(line string) bool { return m.earnedExcuse(id, later, line) == notExempt }
		if strings.HasPrefix(spec.ShardsFrom, stages[stage].Name+".") && slices.ContainsFunc(m.openLines(id, later, shard), counts) {
			return true
		}
	}
	return false
}

func linesIn(output string) []string {
	return strings.FieldsFunc(output, func(c rune) bool { return c == '\n' || c == '\r' })
}

// keyOf returns the key of a shard, or "" if its stage has none.
func (m *model) keyOf(id task.JobID, stage, shard int) string {
	return m.key(task.ShardRef{Job: id, Stage: stage, Shard: shard})
}

// takeBacklog returns the lines that a job gets for a stage from a key, if no other running job has them.
func (m *model) takeBacklog(id task.JobID, key, stage string) []string {
	b := m.keys[key].backlogs[stage]
	if b == nil || len(b.lines) == 0 {
		return nil
	}
	if holder := m.jobs[b.job]; b.job != id && holder != nil {
		if !holder.final {
			return nil
		}
		b.former = append(b.former, holder.number)
	}
	b.job = id
	return b.lines
}

// heirs returns the other jobs that have taken over lines of a stage, or of one before it.
func (m *model) heirs(id task.JobID, stage int) (heirs []task.JobID) {
	j := m.jobs[id]
	for _, spec := range j.spec.Stages[:stage+1] {
		name, _, _ := strings.Cut(spec.ShardsFrom, ".")
		from := j.spec.Stage(name)
		for k := 0; from >= 0 && k < len(j.stages[from].shards); k++ {
			b := m.keys[m.keyOf(id, from, k)].backlogs[spec.Name]
			if b == nil || b.job == id || len(b.former) == 0 || j.stages[from].shards[k].state != "done" {
				continue
			}
			if slices.Min(b.former) <= j.number && j.number <= slices.Max(b.former) {
				heirs = append(heirs, b.job)
			}
		}
	}
	return heirs
}

func (m *model) isUnfinished(id task.JobID) bool { return m.jobs[id] != nil && !m.jobs[id].over() }

// settleBacklogs leaves the open lines of an ended job with its keys.
func (m *model) settleBacklogs(id task.JobID) {
	j := m.jobs[id]
	for later, spec := range j.spec.Stages {
		name, _, _ := strings.Cut(spec.ShardsFrom, ".")
		from := j.spec.Stage(name)
		if from < 0 {
			continue
		}
		for k, sh := range j.stages[from].shards {
			proof, known := m.keys[m.keyOf(id, from, k)]
			if !known || sh.state != "done" {
				continue
			}
			open := m.openLines(id, later, k)
			switch b := proof.backlogs[spec.Name]; {
			case b != nil:
				b.lines = open
			case len(open) > 0 && proof.job == id:
				proof.backlogs[spec.Name] = &mBacklog{job: id, lines: open, exemptions: map[string]exemption{}}
			default:
				continue
			}
			exemptions := proof.backlogs[spec.Name].exemptions
			for _, line := range open {
				exemptions[line] = max(exemptions[line], m.earnedExcuse(id, later, line))
			}
		}
	}
}

// openLines returns the lines of a shard that a later stage has not finished.
func (m *model) openLines(id task.JobID, later, shard int) []string {
	j := m.jobs[id]
	spec := &j.spec.Stages[later]
	name, output, _ := strings.Cut(spec.ShardsFrom, ".")
	from := j.spec.Stage(name)
	lines := linesIn(j.stages[from].shards[shard].outputs[output])
	if class, broken := j.class(later); class == "skipped" && !broken {
		lines = nil
	}
	if b := m.keys[m.keyOf(id, from, shard)].backlogs[spec.Name]; b != nil {
		lines = slices.Clone(b.lines)
	}
	return slices.DeleteFunc(lines, func(line string) bool { return m.hasFinished(id, later, line) })
}

// hasFinished reports whether a stage has an item, and nothing is left to do for it there or in further stages.
func (m *model) hasFinished(id task.JobID, stage int, item string) bool {
	j := m.jobs[id]
	st := &j.stages[stage]
	for k, sh := range st.shards {
		if st.items[k] != item {
			continue
		}
		if sh.state != "done" {
			return false
		}
		for later, spec := range j.spec.Stages {
			if strings.HasPrefix(spec.ShardsFrom, j.spec.Stages[stage].Name+".") && len(m.openLines(id, later, k)) > 0 {
				return false
			}
		}
	}
	return len(st.shards) > 0 && slices.Contains(st.items, item)
}

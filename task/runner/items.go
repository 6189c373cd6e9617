package runner

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/runner/batch"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/workspace"
)

// newDealer returns what hands out the items of an attempt. resumed means that the node has restarted since the task started.
func (r *Runner) newDealer(a *attempt, resumed bool) *batch.Dealer {
	rec, p := a.record, a.record.paths(r.cfg)
	a.watchOutputs(p.Watch(), resumed)
	return batch.New(batch.Config{Stage: rec.Batch, Range: a.assignment.Range, Paths: p, Workspace: rec.Workspace, Carrier: r.cfg.Carrier, Resumed: resumed,
		Ask: func(ctx context.Context, step task.Step) (task.Handout, error) {
			a.outputs.nextItem()
			a.storeWatch()
			return r.cfg.Backend.Next(ctx, &a.assignment, step)
		},
		Written: func(position int64) (int64, bool) {
			m, known := r.askGuard(a, guard.Message{Op: guard.OpCount, From: position})
			return m.Bytes, known
		},
		Killed: func(position int64) bool {
			if rec.OnOOM == task.OnOOMContinue {
				return false
			}
			m, _ := r.askGuard(a, guard.Message{Op: guard.OpKilled, From: position})
			return m.OOM
		},
		Told:       func(position int64) bool { return r.isItemCut(a, position) },
		ReadScript: func(name string) string { return r.readScript(rec, name) },
		Outputs:    func() ([]task.KV, error) { return a.outputsOfItem(p.Output) },
		ItemVars: func(item string) []task.KV {
			return preflight.ItemVars(&task.StageSpec{Columns: rec.Columns, NewVars: rec.Batch.NewVars}, item)
		},
		Spelled: func(item string) string {
			if rec.Batch.Travel || rec.Owner != (files.Owner{}) || !share.HasSpellings(item) { // root must not look into the folders of others
				return item
			}
			look := func() ([]byte, error) { return []byte(share.Spelling(rec.Info.Workdir, item)), nil }
			if spelled, err := r.preparer.probes.Ask(r.ctx, r.clock, "item "+item+"\x00"+rec.Info.Workdir, look); err == nil { // a share may hang
				return string(spelled)
			}
			return item
		}})
}

// outputsOfItem reads the LANJOBS_OUTPUT file of a batch. It returns an error if the current item must not count as finished.
func (a *attempt) outputsOfItem(path string) ([]task.KV, error) {
	kvs, err := readOutputs(path, a.noteOutput)
	if err != nil {
		return nil, fmt.Errorf("its LANJOBS_OUTPUT file is invalid: %w", err)
	}
	if loss, isLost := a.lostOutput(); isLost {
		return nil, &workspace.Ended{Outcome: loss.ofItem()}
	}
	return kvs, nil
}

// readScript returns the text of a file that the command names, or "" if it cannot be read.
func (r *Runner) readScript(rec *record, name string) string {
	if rec.Owner != (files.Owner{}) || rec.Image != "" { // root must not look into the folders of others, and an image has its own files
		return ""
	}
	if !filepath.IsAbs(name) {
		name = filepath.Join(rec.Info.Workdir, name)
	}
	read := func() ([]byte, error) { return files.ReadRegular(name, batch.MaxScriptBytes) }
	text, err := r.preparer.probes.Ask(r.ctx, r.clock, "script "+name, read) // a share may hang
	if err != nil {
		return ""
	}
	return string(text)
}

// addItems tells package preflight about the items of a batch that become arguments.
func addItems(s *preflight.Request, a *task.Assignment, stage *task.StageSpec) {
	if stage.Size == 0 {
		return
	}
	s.Items = slices.Clone(a.Items)
	for i, item := range s.Items {
		if stage.ItemsTravel() && strings.HasPrefix(item, "-") {
			s.Items[i] = "./" + item
		}
	}
}

// resultPatterns expands patterns of results for a shard. With several items, a pattern stands once for each of them; if the task takes
// them one by one, their variables are left for later.
func resultPatterns(patterns []string, s *preflight.Request) []string {
	return expandFor(s, patterns, workspace.Patterns)
}

// expandFor calls expand with the variables of each item that a task gets at its start.
func expandFor(s *preflight.Request, patterns []string, expand func([]string, []task.KV) []string) []string {
	items := []string{s.Item}
	switch {
	case s.Stage.TakesAllItems():
		items = s.Items
	case s.Stage.Size > 0:
		return expand(patterns, slices.DeleteFunc(slices.Clone(s.Own), func(kv task.KV) bool { return task.IsItemVar(kv.Name) }))
	}
	var out []string
	for _, pattern := range patterns {
		for _, item := range items {
			out = append(out, expand([]string{pattern}, append(preflight.ItemVars(&s.Stage, item), s.Own...))...)
		}
	}
	return slices.Compact(out)
}

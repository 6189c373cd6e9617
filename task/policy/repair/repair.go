// Package repair says which success repairs a failure: one of the same work, or of the corrected job file. It is pure.
//
// The alerts and the dashboard both ask it, so they mean the same by "the same work".
package repair

import (
	"crypto/sha256"
	"hash/fnv"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/listed"
	"lanjobs/task/spec/origin"
)

// Key is a hash of some of the fields that count for task.ForAlert.
type Key [sha256.Size]byte

// Work identifies what a job works on.
type Work struct {
	whole      Key // with the sent files, unless the job has reports
	data       Key // without the sent files that may be code
	project    task.Sum
	hasReports bool
	names      []uint64 // hashes of the names of the files that data leaves out; sorted
}

// Repairs reports whether a success of w ends the failure of another work.
func (w Work) Repairs(failed Work) bool {
	isSameProject := w.project == failed.project
	if w.whole == failed.whole { // with reports, only the project stands for the files; an earlier version has named none
		hasReports := w.hasReports || failed.hasReports
		return isSameProject || failed.project == "" || !hasReports
	}
	return w.project != "" && isSameProject && w.data == failed.data && w.sendsAllOf(failed)
}

// Keys returns the keys under which to look for repairs. A success shares one with each failure that it repairs.
func (w Work) Keys() []Key { return slices.Compact([]Key{w.whole, w.data}) }

// sendsAllOf reports whether w has each file of another work, with any content. A job that lacks one may have left out the hard part.
func (w Work) sendsAllOf(other Work) bool {
	return !slices.ContainsFunc(other.names, func(name uint64) bool {
		_, isSent := slices.BinarySearch(w.names, name)
		return !isSent
	})
}

// WorkOf returns the work of a job.
func WorkOf(spec *task.Spec) Work {
	w := Work{project: spec.Home.Project, hasReports: spec.HasReports()}
	what := countingFields(spec)
	if w.hasReports { // its files are the code under test, which people edit between a red run and a green one
		removeFiles(what)
	}
	w.whole = what.Sum()
	w.data = w.whole
	if w.project != "" {
		what = countingFields(spec)
		w.names = takeCode(what, spec.Params)
		what.Stages = slices.DeleteFunc(what.Stages, hasOnlyAScript)
		w.data = what.Sum()
	}
	return w
}

// hasOnlyAScript reports whether nothing is left of a stage. To add such a stage is like editing a script.
func hasOnlyAScript(st task.StageSpec) bool {
	with, without := task.Spec{Stages: []task.StageSpec{st}}, task.Spec{Stages: make([]task.StageSpec, 1)}
	return len(st.Items) == 0 && with.Sum() == without.Sum()
}

func countingFields(spec *task.Spec) *task.Spec {
	what := spec.Only(task.ForAlert)
	what.Params = task.Map(origin.PlainValues(what.Params), func(kv task.KV) task.Param { return task.Param{Name: kv.Name, Value: kv.Value} })
	for i := range what.Stages {
		st := &what.Stages[i]
		_, st.Env = listed.Take(st.Env, "", 0)
		if !st.HasOwnFiles() { // a spec with dates has an empty list here, which its JSON would show
			st.OwnFiles = task.OwnFiles{}
		}
	}
	what.Home.Project = ""
	return what
}

func removeFiles(spec *task.Spec) {
	spec.Files = nil
	for i := range spec.Stages {
		st := &spec.Stages[i]
		st.Files = nil
		st.ItemFiles = nil
		st.OwnFiles = task.OwnFiles{}
	}
}

// takeCode removes from a spec the files that all tasks of a stage get, and returns Work.names. The files of parameters are data, and stay.
// A file may move between a stage and the top of the job file.
func takeCode(spec *task.Spec, params []task.Param) (names []uint64) {
	all := slices.Clone(spec.Files)
	for i := range spec.Stages {
		all = append(all, spec.Stages[i].Files...)
		spec.Stages[i].Files = nil
	}
	spec.Files = nil
	for _, f := range all {
		if slices.ContainsFunc(params, func(p task.Param) bool { return sends(p, f.Name) }) {
			spec.Files = append(spec.Files, f)
			continue
		}
		hash := fnv.New64a()
		_, _ = hash.Write([]byte(f.Name)) // cannot fail
		names = append(names, hash.Sum64())
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// sends reports whether a file of a job is the value of a parameter, or lies in that folder.
func sends(p task.Param, name string) bool {
	isInFolder := p.Value == "." || strings.HasPrefix(name, p.Value+"/")
	return p.Type.Sent() && (name == p.Value || isInFolder)
}

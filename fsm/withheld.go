package fsm

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// This file decides which untouched inputs a stage withholds if some of its shards have not succeeded. Such an input may be the old result of a
// failed task, which must not arrive as new. Or the stage only passes it on, like the style sheet of a site. What the other tasks have done
// tells the two apart.

// passingOnInPart is the feature that a partial stage withholds only what looks like the result of a single task, and names it.
var passingOnInPart = task.Feature{Level: 12}

// renewals says where the successful tasks of a stage have replaced inputs.
type renewals struct {
	byAny map[string]bool // the top folders in which a task has replaced an input
	// bySome has the top folders in which one task has changed an input and another has not. Each task has its own results there.
	bySome map[string]bool
	// maybeBySome has the kinds of inputs with less evidence for that: the content has stayed the same, or no other task has succeeded.
	maybeBySome map[fileKind]bool
	made        map[fileKind]bool // the kinds of all files that tasks have made
}

// fileKind is what the results of different tasks usually have in common.
type fileKind struct{ topFolder, extension string }

func kindOfFile(name string) fileKind {
	_, extension := splitFileName(name)
	return fileKind{topFolder(name), extension}
}

// topFolder returns the first folder of a path, or "" if it has none.
func topFolder(name string) string {
	return name[:max(strings.IndexByte(name, '/'), 0)]
}

// splitFileName returns "a" and ".txt" for in/a.txt.
func splitFileName(name string) (stem, extension string) {
	base := name[strings.LastIndexByte(name, '/')+1:]
	dot := strings.LastIndexByte(base, '.')
	if dot <= 0 {
		return base, ""
	}
	return base[:dot], base[dot:]
}

// renewals compares the results of the stage with its inputs. untouched has the checksums of its untouched inputs.
func (e stageEdit) renewals(untouched map[string]task.Sum) renewals {
	var sent []task.File = slices.Concat(e.j.Spec.Files, e.spec.Files)
	wasSent := map[string]bool{}
	for _, f := range sent {
		wasSent[f.Name] = true
	}
	hasOneSuccess := e.st.successfulTasks() == 1
	r := renewals{byAny: map[string]bool{}, bySome: map[string]bool{}, maybeBySome: map[fileKind]bool{}, made: map[fileKind]bool{}}
	for _, f := range e.st.Results() {
		kind := kindOfFile(f.Name)
		r.made[kind] = true
		old, anotherHasLeftIt := untouched[f.Name]
		if !anotherHasLeftIt && !wasSent[f.Name] {
			continue
		}
		r.byAny[kind.topFolder] = true
		switch {
		case anotherHasLeftIt && old != f.Sum:
			r.bySome[kind.topFolder] = true
		case anotherHasLeftIt, hasOneSuccess:
			r.maybeBySome[kind] = true
		}
	}
	return r
}

// successfulTasks counts the shards that have succeeded with an attempt of their own.
func (st *Stage) successfulTasks() (n int) {
	for k := range st.Len() {
		sh := st.At(k)
		if sh.State == task.ShardSucceeded && sh.Skipped() == "" && sh.DoneIn() == nil {
			n++
		}
	}
	return n
}

// stemsOfLostWork returns what the results of the unsuccessful shards may be named after: the stems of their items, or else their numbers.
func (e stageEdit) stemsOfLostWork() map[string]bool {
	items := e.j.Items(e.i)
	stems := map[string]bool{}
	for k := range e.st.Len() {
		if e.st.At(k).State == task.ShardSucceeded {
			continue
		}
		if len(items) == 0 {
			stems[itoa(k)] = true
			continue
		}
		for _, item := range e.j.itemsOfShard(e.i, k) {
			stem, _ := splitFileName(item)
			stems[stem] = true
		}
	}
	return stems
}

// mentionsAny reports whether a part of a path below its top folder begins or ends with one of some stems, as out/b/index.html and
// out/small-b.png do with b.
func mentionsAny(name string, stems map[string]bool) bool {
	var parts []string = strings.Split(strings.TrimPrefix(name, topFolder(name)+"/"), "/")
	for _, part := range parts {
		words, _ := splitFileName(part)
		if stems[part] || stems[words] {
			return true
		}
		for i := range len(words) {
			endsWord := strings.IndexByte(".-_ ", words[i]) >= 0
			if endsWord && (stems[words[:i]] || stems[words[i+1:]]) {
				return true
			}
		}
	}
	return false
}

// withholding returns a function that decides whether an ending stage withholds an untouched input. That function also adds the warning.
func (e stageEdit) withholding(untouched map[string]task.Sum) (withholds func(name string) bool) {
	if int(e.st.Counts[task.ShardSucceeded]) == e.st.Len() {
		return func(string) bool { return false }
	}
	renewed := e.renewals(untouched)
	mayBeStale := func(name string) bool {
		return renewed.byAny[topFolder(name)] && !slices.Contains(e.spec.Results, name)
	}
	if e.st.State != task.StagePartial || !e.s.Nodes.allHave(passingOnInPart) {
		return mayBeStale
	}
	lostStems := e.stemsOfLostWork()
	hasItems := len(e.j.Items(e.i)) > 0
	return func(name string) bool {
		if !mayBeStale(name) {
			return false
		}
		kind := kindOfFile(name)
		stem, _ := splitFileName(name)
		isResultOfLostWork := lostStems[stem] && renewed.made[kind]
		if isResultOfLostWork {
			return true
		}
		isAmongOwnResults := renewed.bySome[kind.topFolder] || renewed.maybeBySome[kind]
		isNameTelling := hasItems || renewed.made[kind] // many files have a number in their name
		isSuspect := isAmongOwnResults || isNameTelling && mentionsAny(name, lostStems)
		if isSuspect {
			e.warn(Warning{Kind: WarnWithheld, Name: clip.Bytes(name, maxDroppedName)})
		}
		return isSuspect
	}
}

// storesWithheld reports whether the job has something that needs passingOnInPart.
func (j *Job) storesWithheld() bool {
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnWithheld })
}

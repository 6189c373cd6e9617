package jobfile

import (
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
)

// This file derives today's defaults for a spec that 0.13.0 or an earlier release has made. Package adopt does the rest.

// WithDefaults returns a copy of a spec with the defaults that Load would give its job file today. Each stage keeps its lease, because
// tasks may be running under it.
func WithDefaults(old *task.Spec) *task.Spec {
	spec := *old
	spec.Stages = slices.Clone(old.Stages)
	root := treeOf(Migrated(old.Source))
	if root != nil {
		root = parser{newDiagnostics(0)}.spelledOut(root)
	}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		part := partOf(root, st.Name)
		if !st.Strict && part != nil {
			setDefaults(st, writtenPart{root, part}.hasAny)
		}
		if !st.Strict && root == nil { // a program has chosen the attempts
			st.KeepsWritten = st.Workdir == "" && len(st.Results) == 0 && !st.LeaveRunning
		}
		st.Strict = true
		st.GuardsFiles = true
	}
	if root == nil {
		return &spec
	}
	spec.KeepsResults = spec.KeepsResults || namesResults(&spec) && valueOf(root, "retain") == nil
	f := newWalker(newDiagnostics(0), &remarks{}, valueOf(root, paramsKey) != nil).file(root)
	for _, s := range f.stages {
		if i := spec.Stage(s.name); i >= 0 {
			markOwnPatterns(s, &spec.Stages[i])
			setLiteralFiles(&spec, &spec.Stages[i], f.top, s)
		}
	}
	return &spec
}

// markOwnPatterns does what takeOwnPatterns does to a scope, but without the folder of the job.
func markOwnPatterns(s *scope, st *task.StageSpec) {
	s.table = itemlist.Of(st)
	patterns, _ := s.values["files"].([]string)
	for i, pattern := range patterns {
		if len(st.OwnFiles.Files) > 0 && mayHavePlaceholder(pattern) {
			s.ownPatterns = append(s.ownPatterns, i)
		}
	}
}

// partOf returns the map of a stage in a job file, which may be nil. It returns nil for a stage that lanjobs has added.
func partOf(root *yaml.Node, stage string) *yaml.Node {
	if root == nil {
		return nil
	}
	stages, stageNames := stagesOf(root)
	if i := slices.Index(stageNames, stage); i >= 0 {
		return stages[i]
	}
	return nil
}

// writtenPart is a stage of a job file as it is written. Unlike a scope, it also has the keys whose values are parameters.
type writtenPart struct{ root, stage *yaml.Node }

// nearest returns the value that a stage has or inherits for a key, or nil.
func (p writtenPart) nearest(key string) *yaml.Node {
	path := strings.Split(key, ".")
	if own := valueOf(p.stage, path...); own != nil {
		return own
	}
	return valueOf(p.root, path...)
}

func (p writtenPart) hasAny(keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return p.nearest(key) != nil })
}

// WithStageValue returns a job file in which a key of one stage has a text as its value.
func WithStageValue(source, stage, key, value string) string {
	return withStageKey(source, stage, key, func(*yaml.Node) *yaml.Node { return plainNode(value) })
}

// WithStageEntry returns a job file in which the list that one stage has or inherits for a key has a further entry.
func WithStageEntry(source, stage, key, entry string) string {
	return withStageKey(source, stage, key, func(old *yaml.Node) *yaml.Node {
		list := listNode()
		switch {
		case old == nil || empty(old):
		case old.Kind == yaml.SequenceNode:
			list.Content = slices.Clone(old.Content)
		default:
			list.Content = []*yaml.Node{old}
		}
		list.Content = append(list.Content, textNode(entry))
		return list
	})
}

func withStageKey(source, stage, key string, newValue func(old *yaml.Node) *yaml.Node) string {
	return rewritten(source, func(e editor, root *yaml.Node) {
		if part := partOf(root, stage); part != nil {
			e.put(part, "", setting{path: strings.Split(key, "."), value: newValue(writtenPart{root, part}.nearest(key))})
		}
	})
}

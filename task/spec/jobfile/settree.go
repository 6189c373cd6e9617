package jobfile

import (
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/text/names"
)

// rivals are keys of which a map can have only one. --set with one of them replaces the one in the job file.
var rivals = map[string][]string{
	"":         {"run", "command"},
	"shards":   {"count", "items", "files", "lines", "csv", "range", "from"},
	"schedule": {"cron", "every", "at", "after"},
}

// editor writes the values of --set into the tree of a job file.
type editor struct {
	diags   *diagnostics
	parser  parser
	hasList bool // the caller has read the list of items: see Options.List
}

// applySet returns the tree of a job file with the keys of --set, and its text. The file's own nodes keep their lines, for errors. Variables
// are not in the tree, because the text is shown to people: see env.
func (e editor) applySet(root *yaml.Node, text string, set map[string]string) (*yaml.Node, string) {
	settings := flagReader{e.diags}.settings(set)
	if len(settings) == 0 {
		return root, text
	}
	if hasAlias(root) { // a change of what an alias names would reach other keys
		root = e.parser.spelledOut(root)
	}
	for _, s := range settings {
		e.diags.markSet(s.value, s.flag)
		e.apply(root, s)
	}
	return root, e.written(root, text, set)
}

func hasAlias(n *yaml.Node) bool {
	return n.Kind == yaml.AliasNode || n.Tag == "!!merge" || slices.ContainsFunc(n.Content, hasAlias)
}

// apply puts a setting into the parts of a job file for which it counts.
func (e editor) apply(root *yaml.Node, s setting) {
	stages, stageNames := stagesOf(root)
	name := s.path[0]
	k := find(schema, name)
	isAllFiles := name == "files" && len(s.path) == 1 // all stages get the files of the top level
	switch named := slices.Index(stageNames, s.stage); {
	case s.stage != "" && named < 0:
		e.diags.refuseFlag(s.flag, "the job has no stage "+names.Quote(s.stage), names.DidYouMean(stageNames, s.stage))
	case s.stage != "" && stages[named] == root && find(keysIn(inStage), name).in != inWork:
		e.diags.refuseFlag(s.flag, "a job without stages has no use for the "+name+" of a stage", "")
	case s.stage != "":
		if top := valueOf(root, name); name == "exit_codes" && top != nil && valueOf(stages[named], name) == nil {
			e.put(stages[named], "", setting{flag: s.flag, path: s.path[:1], value: e.parser.spelledOut(top)}) // the stage's own map replaces the inherited one
		}
		e.put(stages[named], "", s)
	case k.in != inWork || stages[0] == root || isAllFiles:
		e.put(root, "", s)
	case isFormerWake(stages[0]): // it must not inherit the setting
		for _, stage := range stages[1:] {
			e.put(stage, "", s)
		}
	case !(&scope{outer: &scope{}}).inherits(strings.Join(s.path, ".")):
		for _, stage := range stages {
			e.put(stage, "", s)
		}
	default:
		e.put(root, "", s)
		hiding := s.path
		if k.kind == kindPairs {
			hiding = s.path[:1]
		}
		for _, stage := range stages {
			if valueOf(stage, hiding...) != nil {
				e.put(stage, "", s)
			}
		}
	}
}

// stagesOf returns the maps of the stages of a job file, and their names. A file without stages has one: its top level.
func stagesOf(root *yaml.Node) (stages []*yaml.Node, stageNames []string) {
	if list := valueOf(root, "stages"); list != nil && list.Kind == yaml.SequenceNode {
		for _, stage := range list.Content {
			if name := valueOf(stage, "name"); name != nil {
				stages, stageNames = append(stages, stage), append(stageNames, name.Value)
			}
		}
	}
	if len(stages) == 0 {
		return []*yaml.Node{root}, []string{task.DefaultStage}
	}
	return stages, stageNames
}

// placeIn returns the index of a key's value in the content of a map, or -1.
func placeIn(n *yaml.Node, name string) int {
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return i + 1
		}
	}
	return -1
}

// valueOf returns the value at a path of keys, or nil.
func valueOf(n *yaml.Node, path ...string) *yaml.Node {
	for _, name := range path {
		at := placeIn(n, name)
		if at < 0 {
			return nil
		}
		n = n.Content[at]
	}
	return n
}

// put writes a setting into a map. field is the key of that map, or "" for the top level and a stage.
func (e editor) put(n *yaml.Node, field string, s setting) {
	if n.Kind != yaml.MappingNode {
		return // the walk reports it
	}
	name := s.path[0]
	key := e.diags.markSet(textNode(name), s.flag)
	if field == "" || find(schema, field).kind != kindPairs {
		key.Style = 0
	}
	at := placeIn(n, name)
	if at < 0 {
		at = e.placeOfRival(n, field, name)
	}
	if at < 0 {
		n.Content = append(n.Content, key, e.diags.markSet(&yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"}, s.flag))
		at = len(n.Content) - 1
	}
	oldKey, old := n.Content[at-1], n.Content[at]
	if len(s.path) > 1 {
		value, entries := e.withMap(old, name, s.flag)
		n.Content[at], s.path = value, s.path[1:]
		e.put(entries, name, s)
		return
	}
	value := *s.value
	key.HeadComment = oldKey.HeadComment
	key.FootComment = oldKey.FootComment
	value.LineComment = oldKey.LineComment + old.LineComment
	value.FootComment = old.FootComment
	n.Content[at-1], n.Content[at] = key, e.diags.markSet(&value, s.flag)
}

// placeOfRival returns the place of the file's value that a new key replaces, or -1. A list that the caller has read is never replaced.
func (e editor) placeOfRival(n *yaml.Node, field, name string) int {
	if !slices.Contains(rivals[field], name) || field == "shards" && e.hasList {
		return -1
	}
	for _, rival := range rivals[field] {
		if at := placeIn(n, rival); at >= 0 && !e.diags.isSet(n.Content[at]) {
			return at
		}
	}
	return -1
}

// withMap returns the value of a key in a form to which a flag can add an entry, and the map in it that takes the entry.
func (e editor) withMap(old *yaml.Node, name string, flag typedFlag) (value, entries *yaml.Node) {
	n := e.diags.markSet(&yaml.Node{Kind: yaml.MappingNode, Tag: "!!map", Style: yaml.FlowStyle, LineComment: old.LineComment}, flag)
	switch {
	case empty(old) && !e.diags.isSet(old): // its entries may be comments below it
		n.Style = 0
	case empty(old):
	case name == "shards" && old.Kind == yaml.ScalarNode:
		old.LineComment = ""
		n.Content = []*yaml.Node{{Kind: yaml.ScalarNode, Tag: "!!str", Value: "count", Line: old.Line, Column: old.Column}, old}
	case name == "files" && old.Kind == yaml.SequenceNode:
		at := slices.IndexFunc(old.Content, func(entry *yaml.Node) bool { return entry.Kind == yaml.MappingNode })
		if at >= 0 {
			return old, old.Content[at]
		}
		n.LineComment, old.Content = "", append(slices.Clip(old.Content), n)
		return old, n
	default:
		return old, old
	}
	return n, n
}

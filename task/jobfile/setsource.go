package jobfile

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
)

// setRecord is the key under which a stored job file lists what --set has changed in it. Every version ignores a key that begins with x-.
const setRecord = "x-lanjobs-set"

// written returns the text for a job file that --set has changed. JSON stays JSON, and comments stay.
func (l *loader) written(root *yaml.Node, text string) string {
	record := &yaml.Node{Kind: yaml.MappingNode, Tag: "!!map", Style: yaml.FlowStyle}
	set := SetKeys(text)
	maps.Copy(set, l.o.Set)
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if !strings.HasPrefix(name, envPrefix) {
			record.Content = append(record.Content, textNode(name), textNode(set[name]))
		}
	}
	l.put(root, "", setting{path: []string{setRecord}, value: record})
	if json.Valid([]byte(text)) {
		return asJSON(root)
	}
	doc := yaml.Node{Kind: yaml.DocumentNode, Content: []*yaml.Node{root}}
	var original yaml.Node
	if yaml.Unmarshal([]byte(asVersion11(text)), &original) == nil {
		doc.HeadComment, doc.FootComment = original.HeadComment, original.FootComment
	}
	var out bytes.Buffer
	e := yaml.NewEncoder(&out)
	e.SetIndent(2)
	if e.Encode(&doc) == nil && e.Close() == nil {
		if again := treeOf(out.String()); again != nil && sameValue(again, root) {
			return out.String()
		}
	}
	return asJSON(root) // the encoder changes a few rare texts, and the right values matter more than the comments
}

// asJSON returns a tree without aliases as one line of JSON.
func asJSON(n *yaml.Node) string {
	switch {
	case n.Kind == yaml.SequenceNode:
		return "[" + strings.Join(task.Map(n.Content, asJSON), ",") + "]"
	case n.Kind == yaml.MappingNode:
		var entries []string
		for pair := range slices.Chunk(n.Content, 2) {
			entries = append(entries, jsonText(pair[0].Value)+":"+asJSON(pair[1]))
		}
		return "{" + strings.Join(entries, ",") + "}"
	case n.Tag != "!!str" && json.Valid([]byte(n.Value)):
		return n.Value
	}
	return jsonText(n.Value)
}

func jsonText(s string) string {
	text, _ := json.Marshal(s) // any string has a JSON form
	return string(text)
}

// treeOf returns the top level of a job file, or nil if the text has none.
func treeOf(text string) *yaml.Node {
	l := newLoader("", document{}, Options{})
	root := parser{&l.faults}.tree([]byte(text))
	if root == nil || !l.bounded(root) || deref(root).Kind != yaml.MappingNode {
		return nil
	}
	return root
}

// SetKeys returns the keys other than env that a stored job file got from --set, with their values as they were typed. A person may have
// saved that file and edited it, so it leaves out each key that has another value by now.
func SetKeys(source string) map[string]string {
	set := map[string]string{}
	if !strings.Contains(source, setRecord) {
		return set
	}
	root := treeOf(source)
	if root == nil || valueOf(root, setRecord) == nil || valueOf(root, setRecord).Kind != yaml.MappingNode {
		return set
	}
	for pair := range slices.Chunk(valueOf(root, setRecord).Content, 2) {
		set[pair[0].Value] = pair[1].Value
	}
	for _, name := range slices.Sorted(maps.Keys(set)) {
		if !holds(root, name, set) {
			delete(set, name)
		}
	}
	return set
}

// holds reports whether a job file stays the same if one of some flags is applied. The flags for single stages follow it, as they did before.
func holds(root *yaml.Node, name string, set map[string]string) bool {
	l := newLoader("", document{}, Options{Set: set})
	before, after := l.spelledOut(root), l.spelledOut(root)
	for _, s := range l.settings() {
		own := s.flag.key == name || strings.HasPrefix(s.flag.key, name+".") && set[s.flag.key] == ""
		if own || s.stage != "" {
			l.apply(after, s)
		}
		if !own && s.stage != "" {
			l.apply(before, s)
		}
	}
	return !strings.HasPrefix(name, envPrefix) && sameValue(before, after)
}

package jobfile

import (
	"fmt"
	"slices"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/text/names"
)

// pairs parses a map of names to strings, as in env and labels. It keeps each value exactly as written, including null and ~.
// Normal YAML decoding would turn NO into false, 1.10 into 1.1 and 22:22 into a number. A missing value is the empty string.
func (w *walker) pairs(s *scope, k *key, n *yaml.Node, field string) any {
	v := deref(n)
	path := join(s.path, field)
	switch {
	case empty(v):
		return []task.KV(nil)
	case v.Kind == yaml.SequenceNode:
		hint := like(k)
		if len(v.Content) > 0 {
			if name, value, ok := strings.Cut(deref(v.Content[0]).Value, "="); ok {
				hint = fmt.Sprintf("write %s: {%s: %s}", k.name, name, names.Quote(value))
			}
		}
		w.diags.addAt(n, path, field+" takes a map of names to values, not a list", hint)
		return nil
	case v.Kind != yaml.MappingNode:
		w.diags.mistyped(n, path, field+" takes a map of names to values", k)
		return nil
	}
	out := []task.KV(nil)
	entries := w.parser.entries(v, path)
	for i, e := range entries {
		item := join(path, e.name)
		value := deref(e.value)
		w.places[item] = e.key
		if value.Kind != yaml.ScalarNode {
			w.diags.addAt(e.value, item, fmt.Sprintf("%s %s takes one text, not a list or map", field, names.Quote(e.name)), "put it in quotes if these characters are part of the text")
			continue
		}
		if i > 0 && v.Style&yaml.FlowStyle != 0 && w.cutByComma(k, entries[i-1], e, item) {
			continue
		}
		if hidden := names.Hidden(e.name); hidden != "" && k.name == "env" && !names.HasControl(e.name, false) { // package validate refuses those
			w.diags.addAt(e.key, item, fmt.Sprintf("%s %s has %s", field, names.Quote(e.name), hidden), "delete it, or type a plain space instead")
			continue
		}
		// A job setting that is indented too far would silently become an environment variable.
		if slipped := find(schema, e.name); slipped != nil && slipped.in == inWork && slipped.instead == "" && k.name == "env" && deref(e.key).Style == 0 {
			w.diags.addAt(e.key, item, fmt.Sprintf("%q is a job setting, but is indented as a variable in env", e.name),
				fmt.Sprintf("indent it like env, or write %q with the quotes if a variable of that name is meant", e.name))
			continue
		}
		if bad := names.Unfit(value.Value); bad != "" {
			w.diags.addAt(e.value, item, fmt.Sprintf("%s %s %s", field, names.Quote(e.name), bad), "")
			continue
		}
		out = append(out, task.KV{Name: e.name, Value: value.Value})
	}
	return out
}

// list returns the value of a key that is a list of texts, as they are written, or of numbers.
func (w *walker) list(s *scope, k *key, n *yaml.Node, field string) any {
	v := deref(n)
	path := join(s.path, field)
	if k.orOne && !empty(v) && v.Kind == yaml.ScalarNode {
		v = &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{n}}
	}
	if !empty(v) && v.Kind != yaml.SequenceNode {
		hint := like(k)
		if v.Kind == yaml.ScalarNode && !strings.ContainsAny(v.Value, "\n\"'[]{},") && len(v.Value) < 60 {
			hint = fmt.Sprintf("write %s: [%s]", k.name, asEntry(v.Value))
		}
		if v.Kind == yaml.ScalarNode && k.name == "command" {
			hint = InsteadOfCommand(v.Value)
		}
		w.diags.addAt(n, path, field+" takes a list", hint)
		return nil
	}
	texts, numbers := []string{}, []int{}
	hasNumbers := k.kind == kindInts || k.kind == kindWeights
	for i, c := range v.Content {
		item := fmt.Sprintf("%s[%d]", path, i)
		e := deref(c)
		w.places[item] = c
		switch {
		case e.Kind != yaml.ScalarNode:
			w.diags.addAt(c, item, field+" takes a flat list of texts", "a text with characters like { [ : needs quotes")
		case hasNumbers:
			if code, ok := integer(e.Value); ok {
				numbers = append(numbers, code)
			} else {
				w.diags.addAt(c, item, fmt.Sprintf("%s %s is not a whole number", field, names.Quote(e.Value)), integerAdvice)
			}
		case empty(e):
			w.diags.addAt(c, item, field+" has an empty entry", `write "" if the empty text is meant`)
		default:
			if bad := names.Unfit(e.Value); bad != "" {
				w.diags.refuseEntry(c, item, field, fmt.Sprintf("entry %d %s", i+1, bad), "")
			}
			w.cutByComment(e, field)
			texts = append(texts, e.Value)
		}
	}
	if hasNumbers {
		return numbers
	}
	return texts
}

// files reads the key files: a list of patterns, a map that names earlier stages, or a list with both.
func (w *walker) files(s *scope, k *key, n *yaml.Node) any {
	path, v := join(s.path, k.name), deref(n)
	from := func(entry *yaml.Node) {
		earlier := get(s, "files.from", []string(nil))
		delete(s.values, "files.from")
		w.walk(s, k.sub, deref(entry), k.name)
		stages := get(s, "files.from", []string(nil))
		if (len(stages) == 0 || slices.Contains(stages, "")) && !w.diags.blamed(path) {
			w.diags.addAt(entry, path, "files.from must name a stage", like(&k.sub[0]))
		}
		s.values["files.from"] = slices.Concat(earlier, stages)
	}
	if v.Kind == yaml.MappingNode {
		from(n)
		return nil
	}
	isMap := func(entry *yaml.Node) bool {
		m := deref(entry)
		return m.Kind == yaml.MappingNode && len(m.Content) > 1 && !empty(deref(m.Content[1])) // {a,b} is a pattern without its quotes
	}
	if !slices.ContainsFunc(v.Content, isMap) {
		return w.list(s, k, n, k.name)
	}
	patterns := &yaml.Node{Kind: yaml.SequenceNode}
	for _, entry := range v.Content {
		if isMap(entry) {
			from(entry)
		} else {
			patterns.Content = append(patterns.Content, entry)
		}
	}
	return w.list(s, k, patterns, k.name)
}

// shards reads the map form of shards, which must have exactly one of its keys.
func (w *walker) shards(s *scope, k *key, n, v *yaml.Node) {
	w.walk(s, k.sub, v, k.name)
	path := join(s.path, k.name)
	first := ""
	beside := (*key)(nil)
	found := false
	for _, e := range w.parser.entries(v, path) {
		sub := find(k.sub, e.name)
		switch {
		case sub == nil || sub.instead != "":
			found = true // the unknown key was already reported while parsing
		case !slices.Contains(rivals["shards"], e.name):
			beside = sub
		case first != "":
			w.diags.addAt(e.key, path, fmt.Sprintf("shards can have %s or %s, not both", first, e.name), "")
		default:
			first, found = e.name, true
		}
	}
	switch {
	case !found && beside != nil:
		w.diags.addAt(n, path, fmt.Sprintf("shards.%s needs another key beside it", beside.name), like(beside))
	case !found:
		w.diags.mistyped(n, path, "shards has none of count, items, files, lines, csv, range, from", k)
	}
}

// asEntry returns a text without quotes as an entry of a list. YAML would take a pattern such as *.txt for an alias.
func asEntry(text string) string {
	const indicators = "*&!%@`|>#"
	if strings.IndexAny(text, indicators) == 0 {
		return "'" + text + "'"
	}
	return text
}

func (w *walker) stages(v, n *yaml.Node, k *key) any {
	switch {
	case v.Kind == yaml.MappingNode && len(v.Content) > 0:
		w.diags.addAt(n, k.name, "stages takes a list, not a map", fmt.Sprintf("write each stage as a list entry with a name: - name: %s", deref(v.Content[0]).Value))
		return nil
	case v.Kind != yaml.SequenceNode:
		w.diags.mistyped(n, k.name, "stages takes a list", k)
		return nil
	case len(v.Content) == 0:
		w.diags.mistyped(n, k.name, "stages is empty", k)
		return nil
	}
	var out []*scope
	for i, c := range v.Content {
		if i == task.MaxStages {
			w.diags.addAt(c, k.name, fmt.Sprintf("more than %d stages", task.MaxStages), "")
			break
		}
		out = append(out, w.stage(fmt.Sprintf("stages[%d]", i), c))
	}
	return out
}

func (w *walker) stage(path string, n *yaml.Node) *scope {
	s := &scope{path: path, values: map[string]any{}}
	w.places[path] = n
	v := deref(n)
	if v.Kind != yaml.MappingNode {
		w.diags.addAt(n, path, path+" takes a map of keys", "as in {name: first, run: ./a.sh}")
		return s
	}
	w.walk(s, keysIn(inStage), v, "")
	s.name, _ = s.values["name"].(string)
	return s
}

package jobfile

import (
	"fmt"
	"strings"
	"unicode/utf8"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/text/names"
)

// Limits for a job file after its YAML aliases are expanded. A file without aliases cannot reach even half of maxNodes.
const (
	maxAliasDepth = 50
	maxNodes      = 500_000
	maxAliasText  = task.MaxSpecBytes
)

// survey is the size of a YAML node after its aliases are expanded.
type survey struct {
	nodes int // number of YAML nodes, including this one
	text  int // total size of all values, in bytes
	depth int // nesting depth of YAML aliases
	open  bool
}

// bounded checks that the YAML aliases have no cycle and do not expand to a huge size. It must run before any code follows an
// alias. It visits each YAML node only once, so it is fast even for a malicious file.
func (p parser) bounded(root *yaml.Node) bool {
	seen := map[*yaml.Node]*survey{} // the expanded size of each YAML node that has an anchor
	ok := true
	var deep, big, long *yaml.Node // the first YAML nodes that exceed the limits on depth, count and text size
	var visit func(n *yaml.Node) survey
	visit = func(n *yaml.Node) survey {
		if n.Kind == yaml.AliasNode {
			s := seen[n.Alias]
			if s == nil || s.open {
				p.diags.addAt(n, "", fmt.Sprintf("the anchor %q is used inside itself", n.Value), "")
				ok = false
				return survey{nodes: 1}
			}
			if s.depth+1 > maxAliasDepth && deep == nil {
				deep = n
			}
			return survey{nodes: s.nodes, text: s.text, depth: s.depth + 1}
		}
		s := &survey{nodes: 1, text: len(n.Value), open: true}
		if n.Anchor != "" {
			seen[n] = s
		}
		if n.Style&yaml.TaggedStyle != 0 && n.Tag != "!!str" && n.Tag != "!!map" && n.Tag != "!!seq" {
			p.diags.addAt(n, "", fmt.Sprintf("the tag %s has no meaning in a job file", names.Quote(n.Tag)), "remove it")
			ok = false
		}
		for _, c := range n.Content {
			inner := visit(c)
			s.nodes = min(s.nodes+inner.nodes, maxNodes+1)
			if s.nodes > maxNodes && big == nil {
				big = c
			}
			s.text = min(s.text+inner.text, maxAliasText+1)
			if s.text > maxAliasText && long == nil {
				long = c
			}
			s.depth = max(s.depth, inner.depth)
		}
		s.open = false
		return *s
	}
	visit(root)
	if deep != nil {
		p.diags.addAt(deep, "", fmt.Sprintf("aliases (*name) are nested more than %d deep", maxAliasDepth), "replace the aliases by their values")
	}
	if big != nil {
		p.diags.addAt(big, "", fmt.Sprintf("aliases (*name) make this file grow to more than %d values", maxNodes), "replace the aliases by their values")
	}
	if long != nil && big == nil {
		p.diags.addAt(long, "", fmt.Sprintf("aliases (*name) make this file grow to more than %d MiB of text", maxAliasText>>20), "write shorter texts, or a list in a file of its own: shards: {lines: FILE}")
	}
	return ok && deep == nil && big == nil && long == nil
}

// deref follows YAML aliases to the node that they refer to. Cycles of aliases were rejected earlier.
func deref(n *yaml.Node) *yaml.Node {
	for n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// entry is a key and its value in a YAML map. An alias stays unresolved, so that errors point at the alias and not at its anchor.
type entry struct {
	name       string
	key, value *yaml.Node
}

// entries returns the keys of a YAML map: first its own in file order, then those merged in with <<. It reports duplicate keys as
// errors.
func (p parser) entries(n *yaml.Node, path string) []entry {
	var out []entry
	first := map[string]*yaml.Node{}
	var merges []*yaml.Node
	var merge *yaml.Node
	for i := 0; i+1 < len(n.Content); i += 2 {
		k, v := deref(n.Content[i]), n.Content[i+1]
		if k.Kind != yaml.ScalarNode {
			p.diags.addAt(n.Content[i], path, "a key must be a plain word, not a list or map", "")
			continue
		}
		if k.Tag == "!!merge" {
			if merge != nil {
				p.twice(k, merge, path)
				continue
			}
			merge, merges = k, p.merged(v, path)
			continue
		}
		if f := first[k.Value]; f != nil {
			p.twice(k, f, path)
			continue
		}
		first[k.Value] = k
		out = append(out, entry{k.Value, n.Content[i], v})
	}
	for _, m := range merges {
		for _, e := range p.entries(m, path) {
			if first[e.name] == nil {
				first[e.name] = e.key
				out = append(out, e)
			}
		}
	}
	return out
}

func (p parser) twice(second, first *yaml.Node, path string) {
	p.diags.addAt(second, join(path, second.Value),
		fmt.Sprintf("key %s is given twice, first at line %d", names.Quote(second.Value), first.Line), "remove one of them")
}

func (p parser) merged(v *yaml.Node, path string) []*yaml.Node {
	list := []*yaml.Node{v}
	if n := deref(v); n.Kind == yaml.SequenceNode {
		list = n.Content
	}
	var out []*yaml.Node
	for _, m := range list {
		if deref(m).Kind != yaml.MappingNode {
			p.diags.addAt(m, path, "<< takes a map or a list of maps", "as in <<: *base, with x-base: &base {…} at the top level")
			continue
		}
		out = append(out, deref(m))
	}
	return out
}

// placeOf returns the line, column and width of a YAML node in the job file. text is the line on which the node begins.
func placeOf(n *yaml.Node, text string) place {
	p := place{n.Line, n.Column, 1}
	switch {
	case n.Kind == yaml.AliasNode:
		p.width = 1 + utf8.RuneCountInString(n.Value)
	case n.Kind != yaml.ScalarNode || n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0:
	case n.Line > 0:
		if len(text) > longestExcerpt*utf8.UTFMax {
			break // error messages do not quote lines this long
		}
		line := []rune(text)
		if n.Column > len(line) {
			break
		}
		rest := string(line[n.Column-1:])
		switch n.Style &^ yaml.TaggedStyle {
		case yaml.DoubleQuotedStyle, yaml.SingleQuotedStyle:
			p.width = quotedWidth(rest)
		default:
			// Underline from the value's YAML anchor or tag, if any, to its end, but not beyond the first line.
			value, _, _ := strings.Cut(n.Value, "\n")
			end := max(strings.Index(rest, value), 0) + len(value)
			p.width = max(utf8.RuneCountInString(strings.TrimRight(rest[:min(end, len(rest))], " ")), 1)
		}
	}
	return p
}

// quotedWidth returns the width of a quoted text in characters, up to the end of the line.
func quotedWidth(rest string) int {
	mark, escaped := rune(0), false
	n := 0
	for _, r := range rest {
		n++
		switch {
		case mark == 0:
			if r == '"' || r == '\'' {
				mark = r
			}
		case escaped:
			escaped = false
		case r == '\\' && mark == '"':
			escaped = true
		case r == mark:
			return n
		}
	}
	return n
}

func join(path, name string) string {
	if path == "" || name == "" {
		return path + name
	}
	return path + "." + name
}

// spelledOut returns a copy of a node in which values stand for all aliases and merges.
func (p parser) spelledOut(n *yaml.Node) *yaml.Node {
	out := *deref(n)
	out.Anchor = ""
	out.HeadComment = n.HeadComment
	out.LineComment = n.LineComment
	out.FootComment = n.FootComment
	if out.Kind == yaml.MappingNode {
		out.Content = nil
		for _, e := range p.entries(deref(n), "") {
			out.Content = append(out.Content, e.key, e.value)
		}
	}
	out.Content = task.Map(out.Content, p.spelledOut)
	return &out
}

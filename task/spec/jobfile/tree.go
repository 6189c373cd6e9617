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

// expandedSize is the size of a YAML node after its aliases are expanded.
type expandedSize struct {
	nodes int // number of YAML nodes, including this one
	text  int // total size of all values, in bytes
	depth int // nesting depth of YAML aliases
}

// aliasCheck measures a YAML tree without expanding it. It visits each node only once, so it is fast even for a malicious file.
type aliasCheck struct {
	diags     *diagnostics
	anchors   map[*yaml.Node]expandedSize // the nodes with an anchor that were measured to their end
	hasErrors bool

	tooDeep, tooMany, tooLong *yaml.Node // the first nodes that exceed maxAliasDepth, maxNodes and maxAliasText
}

// checkAliases reports whether the YAML aliases have no cycle and do not expand to a huge size. It also refuses unknown tags. It must run
// before any code follows an alias.
func (p parser) checkAliases(root *yaml.Node) bool {
	c := &aliasCheck{diags: p.diags, anchors: map[*yaml.Node]expandedSize{}}
	c.measure(root)
	if c.tooDeep != nil {
		c.refuse(c.tooDeep, fmt.Sprintf("aliases (*name) are nested more than %d deep", maxAliasDepth), "replace the aliases by their values")
	}
	switch {
	case c.tooMany != nil:
		c.refuse(c.tooMany, fmt.Sprintf("aliases (*name) make this file grow to more than %d values", maxNodes), "replace the aliases by their values")
	case c.tooLong != nil:
		c.refuse(c.tooLong, fmt.Sprintf("aliases (*name) make this file grow to more than %d MiB of text", maxAliasText>>20),
			"write shorter texts, or a list in a file of its own: shards: {lines: FILE}")
	}
	return !c.hasErrors
}

func (c *aliasCheck) refuse(n *yaml.Node, message, suggestion string) {
	c.diags.addAt(n, "", message, suggestion)
	c.hasErrors = true
}

// measure returns the size of a node. Its sums stop just above their limits, so that they cannot overflow.
func (c *aliasCheck) measure(n *yaml.Node) expandedSize {
	if n.Kind == yaml.AliasNode {
		return c.measureAlias(n)
	}
	isKnownTag := n.Tag == "!!str" || n.Tag == "!!map" || n.Tag == "!!seq"
	if n.Style&yaml.TaggedStyle != 0 && !isKnownTag {
		c.refuse(n, fmt.Sprintf("the tag %s has no meaning in a job file", names.Quote(n.Tag)), "remove it")
	}
	size := expandedSize{nodes: 1, text: len(n.Value)}
	for _, child := range n.Content {
		inner := c.measure(child)
		size.nodes = min(size.nodes+inner.nodes, maxNodes+1)
		size.text = min(size.text+inner.text, maxAliasText+1)
		size.depth = max(size.depth, inner.depth)
		if size.nodes > maxNodes && c.tooMany == nil {
			c.tooMany = child
		}
		if size.text > maxAliasText && c.tooLong == nil {
			c.tooLong = child
		}
	}
	if n.Anchor != "" {
		c.anchors[n] = size
	}
	return size
}

func (c *aliasCheck) measureAlias(alias *yaml.Node) expandedSize {
	size, isMeasured := c.anchors[alias.Alias]
	if !isMeasured { // an anchor comes before its aliases, so this one is still being measured
		c.refuse(alias, fmt.Sprintf("the anchor %q is used inside itself", alias.Value), "")
		return expandedSize{nodes: 1}
	}
	size.depth++
	if size.depth > maxAliasDepth && c.tooDeep == nil {
		c.tooDeep = alias
	}
	return size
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
				p.refuseDuplicate(k, merge, path)
				continue
			}
			merge, merges = k, p.mapsToMerge(v, path)
			continue
		}
		if f := first[k.Value]; f != nil {
			p.refuseDuplicate(k, f, path)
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

func (p parser) refuseDuplicate(second, first *yaml.Node, path string) {
	p.diags.addAt(second, join(path, second.Value),
		fmt.Sprintf("key %s is given twice, first at line %d", names.Quote(second.Value), first.Line), "remove one of them")
}

func (p parser) mapsToMerge(v *yaml.Node, path string) []*yaml.Node {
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

// spelledOut returns a copy of a node with all aliases and merges replaced by their values.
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

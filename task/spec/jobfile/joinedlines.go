package jobfile

import (
	"fmt"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task/text/lazy"
)

// refuseJoinedLines refuses a script without quotes, | or > that has several lines. YAML joins them, so "cd out" and "rm -r tmp" would become
// one command. It accepts the line breaks at which no new command can be meant.
func (b *builder) refuseJoinedLines(s *scope, key string) {
	path := b.places.owner(s, key)
	n := b.scriptNode(path)
	if n == nil || n.Style&^yaml.TaggedStyle != 0 || b.o.FromFlags || b.diags.isSet(n) {
		return
	}
	lines := plainLines(b.diags, n)
	for i := 1; i < len(lines); i++ {
		if !mayJoin(lines[i-1], lines[i]) {
			b.diags.add(placeOfLine(b.diags, n.Line+i), path, fmt.Sprintf("YAML joins this line of %s to the one before it, so that both are one command", key),
				fmt.Sprintf("for several commands write  %s: |  and the script below it; for one long command write  %[1]s: >", key))
			return
		}
	}
}

// nodeProperties matches the anchor and the tag before a value.
var nodeProperties = lazy.Regexp(`^([&!]\S*\s*)*`)

// plainLines returns the lines that the file has for a value without quotes, or nil if it cannot tell them.
func plainLines(d *diagnostics, n *yaml.Node) (lines []string) {
	first := []rune(d.line(n.Line))
	if n.Column < 1 || n.Column > len(first) {
		return nil
	}
	line := nodeProperties().ReplaceAllString(string(first[n.Column-1:]), "")
	rest := n.Value
	for next := n.Line + 1; next <= d.before+len(d.lines)+1; next++ {
		if strings.HasPrefix(line, rest) { // a comment or a bracket may follow
			return append(lines, rest)
		}
		after, found := strings.CutPrefix(rest, line)
		if !found {
			return nil
		}
		lines = append(lines, line)
		rest = strings.TrimLeft(after, " \n")
		line = strings.TrimLeft(d.line(next), " \t")
	}
	return nil
}

var (
	endsWithOperator   = lazy.Regexp(`([|&;<>({]|(^|[\s;])(do|then|else))$`)
	beginsWithOperator = lazy.Regexp(`^([|&;)]|\d?[<>])`)
)

// mayJoin reports whether two lines mean as one what their author expects. YAML keeps an empty line as a line break.
func mayJoin(before, after string) bool {
	switch {
	case before == "" || after == "":
		return true
	case strings.HasSuffix(before, `\`): // it would make the space a part of the next word
		return false
	}
	return strings.HasPrefix(after, "-") || endsWithOperator().MatchString(before) || beginsWithOperator().MatchString(after)
}

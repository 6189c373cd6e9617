package jobfile

import (
	"fmt"
	"maps"
	"slices"

	yaml "go.yaml.in/yaml/v4"
)

// A value from --set has no line in the file, so an error about it names the flag.

// markSet records that a node and all nodes in it come from a flag. Errors about them name that flag, and no line.
func (d *diagnostics) markSet(n *yaml.Node, flag typedFlag) *yaml.Node {
	n.Line = 0
	n.Column = 0
	d.flags[n] = flag
	for _, inner := range n.Content {
		d.markSet(inner, flag)
	}
	return n
}

func (d *diagnostics) isSet(n *yaml.Node) bool {
	_, is := d.flags[n]
	return is
}

func (d *diagnostics) refuseFlag(flag typedFlag, message, suggestion string) {
	d.whole("--set "+flag.key, d.timesFrom.show(flag)+": "+message, suggestion)
}

// where says for a message where a node is written: "at line 3", or "given with --set".
func (d *diagnostics) where(n *yaml.Node) string {
	if d.isSet(n) {
		return "given with --set"
	}
	return fmt.Sprintf("at line %d", n.Line)
}

// flagOf returns the flag that has set the key at a path, or a key inside it.
func (d *diagnostics) flagOf(path string) (typedFlag, bool) {
	if len(d.flags) == 0 {
		return typedFlag{}, false
	}
	for _, inner := range slices.Sorted(maps.Keys(d.places)) {
		if flag, is := d.flags[d.places[inner]]; is && within(inner, path) {
			return flag, true
		}
	}
	return typedFlag{}, false
}

package jobfile

import (
	"fmt"
	"strings"
	"unicode/utf8"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task/text/lazy"
)

// This file explains the errors that follow from the colon of a Chinese or Japanese keyboard after a key. YAML takes it for text.

const wideColonMessage = `this key has U+FF1A (full-width colon) in place of ":"`

var keyWithWideColon = lazy.Regexp(`^( *(?:- +)?)([A-Za-z_][\w.-]*) *\x{ff1a}`)

// A wideColon is a full-width colon after the key with which a line begins.
type wideColon struct {
	at        place
	key       string
	keyColumn int
}

func (w wideColon) suggestion() string {
	return fmt.Sprintf("write %q, with a plain colon and a space", w.key+": ")
}

func (d *diagnostics) wideColonIn(line int) (colon wideColon, found bool) {
	match := keyWithWideColon().FindStringSubmatch(d.line(line))
	if match == nil {
		return wideColon{}, false
	}
	return wideColon{at: place{line, utf8.RuneCountInString(match[0]), 1}, key: match[2], keyColumn: len(match[1]) + 1}, true
}

// wideColonOf returns the colon that has turned a key and its value into one text.
func (d *diagnostics) wideColonOf(n *yaml.Node) (colon wideColon, found bool) {
	if n.Kind != yaml.ScalarNode {
		return wideColon{}, false
	}
	colon, found = d.wideColonIn(n.Line)
	return colon, found && colon.keyColumn == n.Column
}

// wideColonBefore returns the colon in the last line with content before a line. YAML reads both lines as one text.
func (d *diagnostics) wideColonBefore(line int) (colon wideColon, found bool) {
	for line--; line > d.before; line-- {
		text := strings.TrimSpace(d.line(line))
		if text != "" && !strings.HasPrefix(text, "#") {
			return d.wideColonIn(line)
		}
	}
	return wideColon{}, false
}

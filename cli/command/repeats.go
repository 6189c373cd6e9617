package command

import (
	"fmt"
	"slices"
	"strings"
)

// JoinRepeats handles the flags that the result of Sort has more than once. It joins the values of a List flag with commas. Of any other
// flag only the last value counts, and a note says so. Common flags get no note, because a shell alias often gives their first value.
func (cmd *Command) JoinRepeats(sorted []string) (joined, notes []string) {
	end, values := slices.Index(sorted, "--"), map[string]string{}
	for _, word := range sorted[:end] {
		f := FindFlag(cmd.AllFlags(), word)
		_, text, _ := strings.Cut(word, "=")
		_, repeatable := f.Value.([]string)
		switch before, repeated := values[f.Name]; {
		case !repeated || repeatable || before == text:
		case f.List:
			text = before + "," + text
		case FindFlag(cmd.Flags, word) != nil && f.TakesValue():
			notes = append(notes, fmt.Sprintf("--%s takes one value, so only the last one is used.", f.Name))
		}
		values[f.Name], joined = text, append(joined, "--"+f.Name+"="+text)
	}
	return append(joined, sorted[end:]...), slices.Compact(notes)
}

// decimal removes the leading zeros of a whole number. Package flag would read 010, as seq -w prints it, as eight.
func (f *Flag) decimal(text string) string {
	switch f.Value.(type) {
	case int, int64, uint64:
		for len(text) > 1 && text[0] == '0' && text[1] >= '0' && text[1] <= '9' {
			text = text[1:]
		}
	}
	return text
}

// NoEffect tells the user which of the named flags were given in vain. why completes the sentence "--NAME has no effect".
func (c *Call) NoEffect(why string, names ...string) {
	for _, name := range names {
		if c.Flags.IsSet(name) {
			c.SayNoEffect(name, why)
		}
	}
}

// SayNoEffect tells the user that a flag was given in vain. why completes the sentence "--NAME has no effect".
func (c *Call) SayNoEffect(name, why string) {
	c.Report.Note("lanjobs: note: --%s has no effect %s.", name, why)
}

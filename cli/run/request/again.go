package request

import (
	"slices"
	"strings"

	"lanjobs/task"
)

// ForLog returns a launcher's request as its log may show it, with the --name of its schedule if it has one. It lacks the values that may
// be secrets, which the line then takes from its environment.
func (r *Request) ForLog(name string) *Request {
	shown := *r
	shown.line.flags = task.Map(r.line.flags, func(f task.KV) task.KV {
		if f.Name == "set" {
			f.Value = definition().Show(f)[1]
		}
		return f
	})
	if name != "" {
		shown.line.flags = withFlag(shown.line.flags, task.KV{Name: "name", Value: name})
	}
	return &shown
}

// WordsToRedo returns the words of the line that makes its doubtful results again. It keeps the files that these replace.
func (r *Request) WordsToRedo() []string {
	flags := append(r.flagsWithout("dry-run", "force", "keep-replaced"), task.KV{Name: "force", Value: "true"})
	return wordsOf(flags, r.line.operands)
}

// WordsWithParam returns the words of the line with another value for a parameter of its job file. That line replaces no doubtful result.
func (r *Request) WordsWithParam(name, value string) []string {
	operands := slices.DeleteFunc(slices.Clone(r.line.operands), func(word string) bool { return strings.HasPrefix(word, name+"=") })
	return wordsOf(r.flagsWithout("dry-run", "force"), append(operands, name+"="+value))
}

func (r *Request) flagsWithout(names ...string) []task.KV {
	return slices.DeleteFunc(slices.Clone(r.line.flags), func(f task.KV) bool { return slices.Contains(names, f.Name) })
}

func wordsOf(flags []task.KV, operands []string) []string {
	words := strings.Fields(path)
	for _, f := range flags {
		if f.Name == "set" {
			words = append(words, "--set", f.Value)
		} else {
			words = append(words, definition().Show(f)...)
		}
	}
	return append(words, operands...)
}

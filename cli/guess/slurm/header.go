package slurm

import (
	"slices"
	"strings"
	"unicode"
)

// option is an option of sbatch.
type option struct {
	name  string // the long name without dashes, or else the letter
	value string
}

// String returns the option as it can be written in a header.
func (o option) String() string {
	switch {
	case len(o.name) == 1:
		return strings.TrimSpace("-" + o.name + " " + o.value)
	case o.value == "":
		return "--" + o.name
	}
	return "--" + o.name + "=" + o.value
}

// header has the options of a script. Each name occurs once, with its last value.
type header []option

func (h header) value(name string) (value string, found bool) {
	at := slices.IndexFunc(h, func(o option) bool { return o.name == name })
	if at < 0 {
		return "", false
	}
	return h[at].value, true
}

// longNames has the options with a letter whose values matter here.
var longNames = map[byte]string{'a': "array", 'c': "cpus-per-task", 't': "time", 'J': "job-name", 'p': "partition", 'A': "account"}

// switches are the letters that take no value.
const switches = "hHkOQsvVW"

// readHeader reads the #SBATCH lines before the first command, as sbatch does.
func readHeader(text string) (h header) {
	var words []string
	for line := range strings.Lines(text) {
		rest, isDirective := strings.CutPrefix(line, "#SBATCH")
		trimmed := strings.TrimSpace(line)
		if isDirective {
			words = append(words, splitWords(rest)...)
		} else if trimmed != "" && trimmed[0] != '#' {
			break
		}
	}
	for i, word := range words {
		if word == "hetjob" { // the options behind it are for other machines
			break
		}
		o, isOption := readOption(word)
		if !isOption {
			continue
		}
		nextIsValue := i+1 < len(words) && !strings.HasPrefix(words[i+1], "-")
		if o.value == "" && nextIsValue {
			o.value = words[i+1]
		}
		h = slices.DeleteFunc(h, func(earlier option) bool { return earlier.name == o.name })
		h = append(h, o)
	}
	return h
}

// readOption reads a word such as --time=30, --time, -t30 or -t.
func readOption(word string) (_ option, isOption bool) {
	if long, isLong := strings.CutPrefix(word, "--"); isLong {
		name, value, _ := strings.Cut(long, "=")
		return option{spellOut(name), value}, name != ""
	}
	letters, isShort := strings.CutPrefix(word, "-")
	if !isShort || letters == "" {
		return option{}, false
	}
	if rest := strings.TrimLeft(letters, switches); rest != "" {
		letters = rest
	}
	if name := longNames[letters[0]]; name != "" {
		return option{name, letters[1:]}, true
	}
	return option{letters[:1], letters[1:]}, true
}

// spellOut completes a name. sbatch accepts each beginning that fits only one option.
func spellOut(name string) string {
	for shortest, whole := range map[string]string{"ar": "array", "cpus-per-t": "cpus-per-task"} {
		if strings.HasPrefix(name, shortest) && strings.HasPrefix(whole, name) {
			return whole
		}
	}
	return name
}

// splitWords divides the rest of an #SBATCH line. It knows quotes, backslashes and comments, but no variables.
func splitWords(line string) (words []string) {
	var word []rune
	var quote rune
	isEscaped := false
	for _, r := range line + " " {
		switch {
		case isEscaped:
			word = append(word, r)
			isEscaped = false
		case r == '\\':
			isEscaped = true
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word = append(word, r)
		case r == '"' || r == '\'':
			quote = r
		case r == '#' || unicode.IsSpace(r):
			if len(word) > 0 {
				words = append(words, string(word))
			}
			if r == '#' {
				return words
			}
			word = nil
		default:
			word = append(word, r)
		}
	}
	return words
}

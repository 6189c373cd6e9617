package jobfile

import (
	"strconv"
	"strings"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// This file is for advice that says what to write in a job file.

// AsValue returns a text as the value of a key, in quotes if YAML would read it in another way.
func AsValue(text string) string {
	var read map[string]any
	err := yaml.Unmarshal([]byte("key: "+text), &read)
	if value, isText := read["key"].(string); err == nil && isText && value == text {
		return text
	}
	return inQuotes(text)
}

// InsteadOfCommand returns the advice for a command line in the key command. Only a shell reads its quotes and pipes as they are meant.
func InsteadOfCommand(line string) string {
	const longest = 200
	if strings.Contains(line, "\n") || len(line) > longest {
		return "for a script, the key is run: write run instead of command"
	}
	return "for a shell, write run: " + AsValue(line)
}

var plainEntry = lazy.Regexp(`^(\.|[A-Za-z_][\w./-]*)$`)

// AsList returns some texts as a list in one line.
func AsList(texts []string) string {
	entries := task.Map(texts, func(text string) string {
		if plainEntry().MatchString(text) {
			return AsValue(text)
		}
		return inQuotes(text)
	})
	return "[" + strings.Join(entries, ", ") + "]"
}

func inQuotes(text string) string {
	if strings.ContainsAny(text, `"\`) && strconv.CanBackquote(strings.ReplaceAll(text, "`", "")) {
		return "'" + strings.ReplaceAll(text, "'", "''") + "'"
	}
	return strconv.Quote(text)
}

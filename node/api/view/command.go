package view

import (
	"regexp"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// maxCommand is how many characters of a command a view has. A shell may have put thousands of names into it.
const maxCommand = 1000

// placeholders turns the variables of a typed command back into what the person has typed.
var placeholders = sync.OnceValue(func() *strings.Replacer {
	return strings.NewReplacer("${LANJOBS_ITEM}", "{}", "${"+task.ItemsVar+"}", "{+}", "${LANJOBS_SHARD}", "{#}", "${LANJOBS_ITEM_STEM}", "{/.}",
		"${LANJOBS_ITEM_DIR}", "{//}", "${LANJOBS_ITEM_NAME}", "{/}", "${LANJOBS_ITEM_ROOT}", "{.}")
})

var needsNoQuotes = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^([\pL\pN_@%+=:,./-]|\{[+#/.]*\})+$`) })

// commandLine returns the command of a job as a line for sh. It returns "" if the job has a script, or several stages.
func commandLine(spec *task.Spec) string {
	if len(spec.Stages) != 1 {
		return ""
	}
	var line strings.Builder
	for _, word := range spec.Stages[0].Command {
		if line.Len() > 4*maxCommand {
			break
		}
		word = clip.Bytes(word, 4*maxCommand)
		if spec.FromCommand {
			word = placeholders().Replace(word)
		}
		if !needsNoQuotes().MatchString(word) {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		line.WriteString(" " + word)
	}
	return clip.End(strings.TrimPrefix(line.String(), " "), maxCommand)
}

package batch

import (
	"cmp"
	"regexp"
	"strings"
	"sync"

	"lanjobs/task"
)

// MaxScriptBytes is the size of the largest script file that is examined.
const MaxScriptBytes = 256 << 10

// script is what the spec says about the program that asks for items.
type script struct {
	PlainLoop bool   `json:",omitempty"` // see isPlainLoop
	File      string `json:",omitempty"` // the stage only runs this file, which may be a shell script
}

func pattern(text string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(text) })
}

const shell = `(?:\S*/)?(?:ba|da|k|z)?sh(?: +-[eux]+)* +`

var (
	inlineFlag = pattern(`^` + shell + `-[a-z]*c$`)
	runsFile   = pattern(`^(?:exec +)?(?:` + shell + `([\w./][\w./-]*)|([\w.-]*/[\w./-]+))(?: [^|;&<>\n]*)?$`)
	comment    = pattern(`(?m)(?:^\s*#.*|\s#[^'"\n]*)$`)
	asks       = pattern("(?:\\$\\(|`)\\s*\\S+ task next\\b")
	loopWord   = pattern(`(?:[;&\n]|\)\))\s*(do|done)\b`)
	diverts    = pattern(`>\(|\b(?:mkfifo|coproc)\b`)
	trap       = pattern(`\btrap +('[^']*'|"[^"]*"|\S+)`)
	// ending matches redirections to files, and then commands that cannot print what a loop has collected.
	ending = pattern(`^(?: *\d?[<>]+&? *[^\s|;&()]+)*(?:[;\s]+(?:(?:exit|kill|rm|touch|true)\b[^|;&()\n]*|echo [\w "'.!]*|echo [^|;&\n]*>&2))*[;\s]*$`)
)

func scriptOf(s *task.StageSpec) script {
	text := cmp.Or(s.Run, strings.Join(s.Command, " "))
	for i := 2; i < len(s.Command); i++ {
		if inlineFlag().MatchString(strings.Join(s.Command[:i], " ")) {
			text = s.Command[i]
		}
	}
	if m := runsFile().FindStringSubmatch(strings.TrimSpace(text)); m != nil {
		return script{File: m[1] + m[2]}
	}
	return script{PlainLoop: isPlainLoop(text)}
}

// isPlainLoop reports whether a text is a shell script that ends with its loop over the items. A shell has no buffer, so an item's output is
// complete when the loop asks again. Measuring cannot show this: a silent loop looks like a program that has dropped its buffer.
// In doubt it returns false, which can repeat work but loses no output.
func isPlainLoop(text string) bool {
	text = comment().ReplaceAllString(text, "")
	ask := asks().FindStringIndex(text)
	if ask == nil || diverts().MatchString(text) {
		return false
	}
	for _, m := range trap().FindAllStringSubmatch(text, -1) {
		if !ending().MatchString(";" + strings.Trim(m[1], `'"`)) {
			return false
		}
	}
	depth := 0
	for _, at := range loopWord().FindAllStringSubmatchIndex(text, -1) {
		if text[at[2]:at[3]] == "do" {
			depth++
		} else if depth--; depth == 0 && at[0] > ask[0] {
			return ending().MatchString(text[at[1]:])
		}
	}
	return false
}

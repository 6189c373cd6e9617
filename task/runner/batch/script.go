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

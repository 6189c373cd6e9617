package web

import (
	"bytes"
	"html"
	"html/template"
	"regexp"
	"strings"
	"time"
	"unicode"

	"lanjobs/task"
)

// control finds the control sequences of terminals; the first group has the numbers of a change of colour.
var control = regexp.MustCompile(`\x1b\[([0-9;]*)m|\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)|\x1b.?`)

// colours turns a task's output into HTML. Sixteen colours and bold remain, everything else that controls a terminal is dropped. Of a
// line that was written over (progress bars) the last state remains. times: each line begins with the time when it was printed.
func colours(text []byte, times bool) template.HTML {
	var out strings.Builder
	class := ""
	for line := range bytes.Lines(text) {
		out.WriteString("<span>")
		if at, printed := cutTime(line); times && len(at) > 0 {
			line = line[len(at):]
			out.WriteString("<b>" + printed.Format("15:04:05.000") + "</b> ")
		}
		line = bytes.TrimRight(line, "\r\n")
		if i := bytes.LastIndexByte(line, '\r'); i >= 0 {
			line = line[i+1:]
		}
		rest := string(line)
		for rest != "" {
			at := control.FindStringSubmatchIndex(rest)
			plain := rest
			if at != nil {
				plain = rest[:at[0]]
			}
			writeText(&out, plain, class)
			if at == nil {
				break
			}
			if at[2] >= 0 {
				class = colourClass(class, rest[at[2]:at[3]])
			}
			rest = rest[at[1]:]
		}
		out.WriteString("\n</span>")
	}
	return template.HTML(out.String()) //nolint:gosec // every text went through html.EscapeString
}

// cutTime returns the timestamp at the start of a line, including the following space, or nothing if there is none.
func cutTime(line []byte) (text []byte, at time.Time) {
	n := bytes.IndexByte(line, ' ')
	if n < 0 || n > len(task.OutputTime) {
		return nil, at
	}
	at, err := time.Parse(task.OutputTime, string(line[:n]))
	if err != nil {
		return nil, at
	}
	return line[:n+1], at
}

func writeText(out *strings.Builder, text, class string) {
	text = strings.Map(func(r rune) rune {
		if r != '\t' && !unicode.IsGraphic(r) {
			return -1 // invisible characters, and those that change the writing direction
		}
		return r
	}, strings.ToValidUTF8(text, "\uFFFD"))
	if text == "" {
		return
	}
	text = html.EscapeString(text)
	if class != "" {
		text = `<i class="` + class + `">` + text + "</i>"
	}
	out.WriteString(text)
}

var colourNames = []string{"black", "red", "green", "yellow", "blue", "magenta", "cyan", "white"}

// colourClass returns the CSS classes after a change of colour, such as 1;31 for bold red.
func colourClass(class, numbers string) string {
	for number := range strings.SplitSeq(numbers, ";") {
		switch {
		case number == "" || number == "0":
			class = ""
		case number == "1":
			class = strings.TrimSpace(withoutColour(class) + " bold " + colourOf(class))
		case number == "39":
			class = withoutColour(class)
		case len(number) == 2 && (number[0] == '3' || number[0] == '9') && number[1] < '8':
			class = strings.TrimSpace(withoutColour(class) + " " + colourNames[number[1]-'0'])
		}
	}
	return strings.Join(strings.Fields(class), " ")
}

func colourOf(class string) string { return strings.TrimSpace(strings.ReplaceAll(class, "bold", "")) }

func withoutColour(class string) string {
	if strings.Contains(class, "bold") {
		return "bold"
	}
	return ""
}

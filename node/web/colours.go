package web

import (
	"bytes"
	"html"
	"html/template"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/text/termtext"
)

// colours converts a task's output to HTML. It keeps bold text and the basic colours, and drops all other escape sequences. If a line was
// overwritten, as progress bars do, it keeps the last version. If times is true, each line starts with a timestamp.
func colours(text []byte, times bool) template.HTML {
	var out strings.Builder
	var current style
	for line := range bytes.Lines(text) {
		out.WriteString("<span>")
		if at, printed := cutTime(line); times && len(at) > 0 {
			line = line[len(at):]
			out.WriteString("<b>" + printed.Format("15:04:05.000") + "</b> ")
		}
		for _, s := range termtext.Spans(string(line)) {
			current.apply(s.Codes)
			writeText(&out, s.Text, current)
		}
		out.WriteString("\n</span>")
	}
	return template.HTML(out.String()) //nolint:gosec // every text went through html.EscapeString
}

// markFirstLine highlights the first line of what colours has returned.
func markFirstLine(lines template.HTML) template.HTML {
	marked := strings.Replace(string(lines), "<span>", "<mark>", 1)
	return template.HTML(strings.Replace(marked, "</span>", "</mark>", 1)) //nolint:gosec // only two tags were exchanged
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

func writeText(out *strings.Builder, text string, s style) {
	if text == "" {
		return
	}
	text = html.EscapeString(text)
	if class := strings.TrimSpace(s.weight + " " + s.colour); class != "" {
		text = `<i class="` + class + `">` + text + "</i>"
	}
	out.WriteString(text)
}

var colourNames = []string{"black", "red", "green", "yellow", "blue", "magenta", "cyan", "white"}

// style holds the CSS classes for the current weight and colour of terminal text.
type style struct{ weight, colour string }

// apply changes the style by the codes of an ANSI escape sequence, such as 1 and 31 for bold red.
func (s *style) apply(codes []string) {
	for i := 0; i < len(codes); i++ {
		switch code := codes[i]; {
		case code == "" || code == "0":
			*s = style{}
		case code == "1":
			s.weight = "bold"
		case code == "39":
			s.colour = ""
		case (code == "38" || code == "48") && i+1 < len(codes): // extended colours are not shown; skip their arguments "5;N" or "2;R;G;B"
			i += map[string]int{"5": 2, "2": 4}[codes[i+1]]
		case isTextColour(code):
			s.colour = colourNames[code[1]-'0']
		}
	}
}

// isTextColour reports whether a code is one of 30 to 37, or of the bright 90 to 97.
func isTextColour(code string) bool {
	if len(code) != 2 || code[1] >= '8' {
		return false
	}
	return code[0] == '3' || code[0] == '9'
}

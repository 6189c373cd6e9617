package screen

import (
	"slices"
	"strings"

	"lanjobs/task/text/paste"
)

// aboutTheCluster lists the commands that may be typed on any member. Others, such as restart, are often meant for another machine.
var aboutTheCluster = []string{"ls", "show", "logs", "wait", "get", "cancel", "retry", "pause", "resume", "rm", "priority", "run", "submit",
	"schedule", "queue", "node", "alerts", "events", "client", "status"}

// aimed adds Target to the commands in a text. Without it they would go to another cluster, which may have a job of the same name.
func (s *Stream) aimed(text string) string {
	if len(s.target) == 0 {
		return text
	}
	var out strings.Builder
	for _, piece := range paste.Split(text) {
		rest, isOurs := strings.CutPrefix(piece.Text, "lanjobs ")
		name, _, _ := strings.Cut(rest, " ")
		isAimed := strings.Contains(rest, " --data-dir") || strings.Contains(rest, " --cluster")
		if piece.IsCommand && isOurs && !isAimed && slices.Contains(aboutTheCluster, name) {
			piece.Text = "lanjobs " + paste.Join(s.target) + " " + rest
		}
		out.WriteString(piece.String())
	}
	return out.String()
}

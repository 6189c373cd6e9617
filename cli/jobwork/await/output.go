package await

import (
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/termtext"
	"lanjobs/transport/stream"
)

// InOrder returns what prints each shard whole and without a prefix, in the order of the list.
func InOrder(c *command.Call) *follow.Logs {
	return &follow.Logs{API: c.API, Report: c.Report, Sinks: follow.SeparateSinks(c.Screen), Query: stream.Query{InOrder: true}}
}

// TailsShown is the largest number of attempts for which the end of the output is shown.
const TailsShown = 3

func TailLines(of, tail string) []string {
	out := []string{"", "end of the output of " + of + ":"}
	for line := range strings.SplitSeq(strings.TrimRight(termtext.Plain(tail), "\n"), "\n") {
		out = append(out, "  "+screen.OneLine(line))
	}
	return out
}

// SetupOutputs returns the lines that show what the first few failed setup scripts have printed. It shows equal output once.
func SetupOutputs(reasons []apitype.WhyView) (lines []string) {
	var tails []string
	for _, w := range reasons {
		if w.Tail != "" && len(tails) < TailsShown && !slices.Contains(tails, w.Tail) {
			tails, lines = append(tails, w.Tail), append(lines, TailLines("setup on "+w.Node, w.Tail)...)
		}
	}
	return lines
}

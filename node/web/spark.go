package web

import (
	"fmt"
	"strings"
	"time"
)

// spark is a sparkline: a small chart of the last day. page/frame.html renders it as SVG.
type spark struct {
	Label        string // text for screen readers
	Path         string // the SVG path, or "" if there is no data yet
	Highest, Sum int
}

const (
	sparkStep   = 2 // width of one data point, in pixels
	sparkHeight = 16
)

// sparkOf draws a sparkline. Values of -1 are unknown and leave a gap. The parameter what names the quantity.
func sparkOf(numbers []int, what string) spark {
	var out spark
	for _, n := range numbers {
		out.Sum, out.Highest = out.Sum+max(n, 0), max(out.Highest, n)
	}
	var path strings.Builder
	for i, n := range numbers {
		if n >= 0 {
			height := 1 + (sparkHeight-1)*n/max(out.Highest, 1)
			fmt.Fprintf(&path, "M%d %dv%dh%dv%dz", sparkStep*i, sparkHeight, -height, sparkStep, height)
		}
	}
	out.Path = path.String()
	out.Label = fmt.Sprintf("%s: the highest bar is %d", what, out.Highest)
	return out
}

// IsWholeDay reports whether the totals of the charts are those of the last day. Samples are a minute long, so their edge is not sharp.
func (f *frame) IsWholeDay() bool {
	return f.Day.Since != nil && f.Day.Since.Sub(f.Day.Start).Abs() <= 2*time.Minute
}

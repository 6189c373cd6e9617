package share

import (
	"os"
	"strings"
)

func mountOf(dir string) Mount {
	text, _ := os.ReadFile("/proc/self/mountinfo") // without it nothing is known
	return mountIn(string(text), dir)
}

// mountIn returns the last mount on the longest way to a folder. A line of table is "… … … root point options … - type source options".
func mountIn(table, dir string) (m Mount) {
	for line := range strings.Lines(table) {
		before, after, ok := strings.Cut(line, " - ")
		left, right := strings.Fields(before), strings.Fields(after)
		if !ok || len(left) < 5 || len(right) < 1 {
			continue
		}
		if point := unescapeMount(left[4]); inside(dir, point) && len(point) >= len(m.Point) {
			m = Mount{Point: point, System: right[0]}
		}
	}
	return m
}

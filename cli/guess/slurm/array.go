package slurm

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// array is the value of --array.
type array struct {
	indexes []int // sorted, each once
	atOnce  int   // 0 means no limit
}

var arrayPart = lazy.Regexp(`^\[?(\d{1,7})(?:-(\d{1,7})\]?(?::(\d{1,7}))?)?\]?$`)

// parseArray reads a value such as 0,6,16-32:2%4.
func parseArray(value string) (a array, isValid bool) {
	list, limit, hasLimit := strings.Cut(value, "%")
	if hasLimit {
		a.atOnce, isValid = parseCount(limit)
		if !isValid {
			return array{}, false
		}
	}
	for part := range strings.SplitSeq(list, ",") {
		match := arrayPart().FindStringSubmatch(part)
		if match == nil {
			return array{}, false
		}
		first := number(match[1])
		last := number(cmp.Or(match[2], match[1]))
		step := number(cmp.Or(match[3], "1"))
		if last < first || step == 0 || len(a.indexes)+(last-first)/step >= task.MaxShards {
			return array{}, false
		}
		for index := first; index <= last; index += step {
			a.indexes = append(a.indexes, index)
		}
	}
	slices.Sort(a.indexes)
	a.indexes = slices.Compact(a.indexes)
	return a, true
}

// shortestSeq is the number of indexes from which a seq is easier to read than the numbers themselves.
const shortestSeq = 4

// printer returns a command of sh that prints each index on a line.
func (a array) printer() string {
	const list = `printf '%s\n'`
	var commands []string
	for rest := a.indexes; len(rest) > 0; {
		n := evenlySpaced(rest)
		isWholeRange := n == len(a.indexes) && n > 1 && rest[1] == rest[0]+1
		if n >= shortestSeq || isWholeRange {
			commands = append(commands, seq(rest[:n]))
			rest = rest[n:]
			continue
		}
		if len(commands) == 0 || !strings.HasPrefix(commands[len(commands)-1], list) {
			commands = append(commands, list)
		}
		commands[len(commands)-1] += " " + strconv.Itoa(rest[0])
		rest = rest[1:]
	}
	if len(commands) == 1 {
		return commands[0]
	}
	return "(" + strings.Join(commands, "; ") + ")"
}

// evenlySpaced returns how many of the first indexes have the same distance.
func evenlySpaced(indexes []int) int {
	n := min(2, len(indexes))
	for n < len(indexes) && indexes[n]-indexes[n-1] == indexes[1]-indexes[0] {
		n++
	}
	return n
}

// seq returns the command that prints two or more evenly spaced indexes.
func seq(indexes []int) string {
	first, last := indexes[0], indexes[len(indexes)-1]
	program := "seq"
	if last >= 1e6 { // the seq of macOS would print 1e+06
		program = "seq -f %.0f"
	}
	if step := indexes[1] - first; step > 1 {
		return fmt.Sprintf("%s %d %d %d", program, first, step, last)
	}
	return fmt.Sprintf("%s %d %d", program, first, last)
}

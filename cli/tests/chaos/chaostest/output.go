package chaostest

import (
	"fmt"
	"maps"
	"regexp"
	"strings"

	"lanjobs/task"
)

// Printout is what one lanjobs run -k, or one lanjobs logs -k, has printed.
type Printout struct {
	Command        string
	Code           int
	Stdout, Stderr string
	Want           string // what the same list prints without lanjobs
}

// Printed returns what the work prints for an item. Some items print nothing, and some more than a pipe holds.
func Printed(item string) string {
	var b strings.Builder
	for i := range []int{1, 3, 0, 2, 1, 5000}[item[len(item)-1]%6] {
		fmt.Fprintf(&b, "item %s, line %d\n", item, i)
	}
	return b.String()
}

// namesAShard matches a message that names the shard whose output is missing, or counts the shards that have failed.
var namesAShard = regexp.MustCompile(`main/\d+|\d+ of \d+ \w+ (dead|failed)`)

// The exit codes of a command whose own node has gone away.
const noNode, unreachable = 3, 6

// checkPrintouts checks that each command has printed the output of the direct run, or has said that it has not.
func (v *Verdict) checkPrintouts(printouts []Printout) {
	for _, p := range printouts {
		connectionBroke := p.Code == 1 && strings.Contains(p.Stderr, "lanjobs: the connection broke")
		cutOff := p.Code == noNode || p.Code == unreachable || connectionBroke
		switch {
		case p.Code == 0 && p.Stdout == p.Want:
			v.Counts[WholeOutputs]++
		case p.Code == 0:
			v.violate(RightOutput, "%s ends with exit code 0, but %s", p.Command, difference(p.Stdout, p.Want))
		case p.Code == 1 && namesAShard.MatchString(p.Stderr):
			v.Counts[NamedGaps]++
		case cutOff && strings.HasPrefix(p.Want, p.Stdout):
			v.Counts[CutOffReaders]++
		default:
			v.violate(RightOutput, "%s ends with exit code %d, and says: %.500s", p.Command, p.Code, p.Stderr)
		}
	}
}

// difference names the first line in which two texts differ.
func difference(got, want string) string {
	a, b := append(strings.Split(got, "\n"), "(the end)"), append(strings.Split(want, "\n"), "(the end)")
	i := 0
	for i < min(len(a), len(b))-1 && a[i] == b[i] {
		i++
	}
	return fmt.Sprintf("line %d is %q and not %q", i+1, a[i], b[i])
}

// checkSucceededStay checks that no shard is granted again after it has succeeded. Only the retry of a Backup repeats
// finished shards, and a Rerun repeats its own shard once.
func (v *Verdict) checkSucceededStay(lines []Line, events []task.Event) {
	mayRerun := asked(lines, Rerun)
	succeeded := map[shardID]uint64{}
	for _, e := range events {
		if e.Kind == task.EventJobRetry && Work(e.JobName) == Backup {
			maps.DeleteFunc(succeeded, func(s shardID, _ uint64) bool { return s.job == e.Job })
		}
		for _, shard := range shardsOf(e) {
			switch {
			case e.To == task.ShardSucceeded.String() && (e.Kind == task.EventLeaseRelease || e.Kind == task.EventShardState):
				succeeded[shard] = e.Index
			case e.Kind == task.EventLeaseGrant && succeeded[shard] != 0 && mayRerun[shard]:
				delete(mayRerun, shard)
				delete(succeeded, shard)
			case e.Kind == task.EventLeaseGrant && succeeded[shard] != 0:
				v.violate(NothingTwice, "%s has succeeded in entry %d, and entry %d grants it again", shard, succeeded[shard], e.Index)
			}
		}
	}
}

package follow

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport/memnet"
)

// The age of a job that expired before its start does not grow.
func TestRunSecondsOfAJobThatNeverStarted(t *testing.T) {
	submitted := time.Unix(1e9, 0)
	ended := submitted.Add(4 * time.Second)
	if got := RunSeconds(&apitype.JobView{Submitted: submitted, Ended: &ended, AgeSeconds: 500}); got != 4 {
		t.Errorf("%v seconds, want 4", got)
	}
}

func terminal(columns int, env ...string) (*screen.Screen, *strings.Builder) {
	out := &strings.Builder{}
	getenv := func(name string) string {
		if name == "LANG" && !slices.Contains(env, "ASCII") {
			return "C.UTF-8"
		}
		return map[bool]string{true: "1"}[slices.Contains(env, name)]
	}
	return &screen.Screen{Stderr: out, ErrTTY: true, Getenv: getenv, Size: func() (int, int) { return columns, 24 }, Clock: memnet.NewClock()}, out
}

func TestBarFitsEveryWindow(t *testing.T) {
	p := progress{Total: 300, Succeeded: 150, Running: 6, Failed: 1, time: "about 3m left", machines: []string{"mini", "nas"}}
	for columns, want := range map[int]string{
		100: "████████████×▒░░░░░░░░░░  150/300 done · 6 running · 1 failed · about 3m left · on mini, nas",
		50:  "████×▒░░  150/300 done · 1 failed · about 3m left",
		24:  "150/300 done · 1 failed",
	} {
		s, _ := terminal(columns, "NO_COLOR")
		if got := p.line(s.Err()); got != want {
			t.Errorf("%d columns: %q, want %q", columns, got, want)
		}
	}
	for columns := 2; columns < 120; columns++ {
		for _, env := range []string{"", "ASCII"} {
			s, _ := terminal(columns, "NO_COLOR", env)
			if got := p.line(s.Err()); columns > 4 && utf8.RuneCountInString(got) >= columns || env != "" && len(got) != utf8.RuneCountInString(got) {
				t.Errorf("%d columns: %q", columns, got)
			}
		}
	}
}

func TestTimeLeftNeedsEvidence(t *testing.T) {
	for _, c := range []struct {
		done, total int
		left        float64
		want        string
	}{{0, 12, 0.2, ""}, {0, 12, 5, ""}, {11, 12, 0.2, ""}, {1, 12, 5, "about 5s left"}, {0, 1, 5, "about 5s left"}} {
		if got := TimeLeft(&apitype.JobView{Shards: apitype.Counts{Total: c.total, Succeeded: c.done}, LeftSeconds: &c.left}); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}

// One mistake in a script fails all its shards. With --verbose, a person reads that once, with the items, and another error as well.
func TestEqualErrorsAreSaidOnce(t *testing.T) {
	s, out := terminal(200, "NO_COLOR")
	s.Verbose = true
	d := Progress(report.New(s))
	d.open(func(task.JobID, url.Values) (all []apitype.ShardView) {
		for k := range 13 {
			all = append(all, apitype.ShardView{Stage: "main", Shard: k, Item: fmt.Sprintf("%d.mov", k), History: []apitype.AttemptView{{Tail: "a\nsyntax error\n"}}})
		}
		return all
	})
	for _, to := range []string{"pending", "pending", "failed"} {
		for k := range 13 {
			e := task.Event{Kind: task.EventLeaseGrant, Stage: "main", Shards: strconv.Itoa(k), NodeName: []string{"nas", "pc"}[k%2]}
			d.event(e)
			if e.Kind, e.End, e.Reason, e.To = task.EventLeaseRelease, task.EndExited, "exit 2", to; k == 12 {
				e.Reason = "exit 9"
			}
			if d.event(e); to == "failed" {
				e.Kind = task.EventShardState
				d.event(e)
			}
			d.update([]apitype.JobView{{State: task.JobRunning, Shards: apitype.Counts{Total: 13}}})
		}
	}
	d.close()
	got := task.Map(regexp.MustCompile(`\d\d:\d\d:\d\d (.*)\n`).FindAllStringSubmatch(out.String(), -1), func(m []string) string { return m[1] })
	want := []string{
		"0.mov (main/0) ended on nas: exit 2",
		"12.mov (main/12) ended on nas: exit 9",
		"0.mov (main/0) failed: exit 2 · last output: syntax error",
		"12.mov (main/12) failed: exit 9 · last output: syntax error",
		"1.mov, 2.mov, 3.mov and 8 more also failed: exit 2",
	}
	if !slices.Equal(got, want) {
		t.Errorf("said:\n%s", strings.Join(got, "\n"))
	}
}

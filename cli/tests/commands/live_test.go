package commands

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// runningFence is that of transcode/segments/9 in the cluster of home.
const runningFence = 18231

// serveLive answers the routes for live facts with fakeAPI.facts.
func (f *fakeAPI) serveLive() {
	list := func(*http.Request) apitype.List[apitype.LiveView] {
		return screen.List("LiveList", f.view.Index, f.facts)
	}
	f.Reply(apitype.ListLive, list)
	f.Reply(apitype.GetLive, list)
}

// measured returns a machine whose cluster knows live facts of one task on nas, which both ps and show list.
func measured(t *testing.T) *fakeMachine {
	b := newFakeMachine(t)
	atWork(b)
	b.env["NO_COLOR"] = "1"
	b.api.leases[0].Fence = runningFence
	b.api.find("transcode").view.Stages[1].TimeoutSeconds = 300
	b.api.facts = []apitype.LiveView{{Fence: runningFence, Phase: task.PhaseRunning, Folder: "/srv/work", Pid: 4711, CPUSeconds: new(75.0),
		MemoryBytes: 120 << 20, OutputAgeSeconds: new(9.0), MemoryLimitMB: 20, TimeoutLeftSeconds: new(48.0)}}
	return b
}

func isLive(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, "/live") }

func mustMatch(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("no %s in:\n%s", pattern, text)
		}
	}
}

func TestWidePsAddsLiveFactsBehindTheColumnsOfScripts(t *testing.T) {
	b := measured(t)
	b.expect(exit.Done, "ps", "-o", "wide")
	mustMatch(t, b.out.String(), `ATTEMPT +PROGRESS +CPU USED +MEMORY NOW +LAST OUTPUT\n`, `main/0 +running +1 +30% +1m15s +120MiB +9s\n`, `main/3 +running +1 +- +- +- +-\n`)
	b.w.Screen.OutTTY = true
	b.w.Screen.Size = func() (int, int) { return 300, 50 }
	b.expect(exit.Done, "ps", "-o", "wide")
	mustMatch(t, b.out.String(), `TASK +STATE +CPU +MEMORY +LAST OUTPUT +PROGRESS\n`, `running +1m15s +120MiB +9s +30%\n`)
}

func TestShowOfARunningTaskHasItsFactsAndNextSteps(t *testing.T) {
	want := []string{`folder +/srv/work\n`, `process +4711\n`, `CPU time +1m15s\n`, `memory +120 MiB, more than twice`, `last printed 9s ago`,
		`lanjobs exec j7k3q9/segments/9 -- ls -l`, `lanjobs cancel j7k3q9/segments/9`, `48s is left`,
		`lanjobs retry j7k3q9/segments/9 --dead --update --set stages.segments.timeout=10m\n`}
	b := measured(t)
	b.w.Screen.ErrJoinsOut = true
	b.expect(exit.Done, "show", "transcode/segments/9")
	mustMatch(t, b.err.String(), want...)
	mustMatch(t, b.out.String(), `^STAGE.*\nsegments +9 +running.*\n$`) // a script reads a heading and one row
	b.w.Screen.OutTTY = true
	b.w.Screen.Size = func() (int, int) { return 300, 50 }
	b.expect(exit.Done, "show", "transcode/segments/9")
	mustMatch(t, b.out.String(), `last printed 9s ago\nits timeout is 5m.*timeout=10m\n$`) // the one hint, because its time runs out
	b.expect(exit.Done, "show", "transcode/segments/9", "--verbose")
	mustMatch(t, b.out.String(), want...)
}

// Cron mails standard error.
func TestScriptThatReadsTheRowOfATaskGetsNoNote(t *testing.T) {
	b := measured(t)
	b.expect(exit.Done, "show", "transcode/segments/9")
	if got := b.err.String(); got != "" {
		t.Errorf("got %q on standard error, want nothing", got)
	}
}

func TestShowOfATaskOnWindowsAdvisesDir(t *testing.T) {
	b := measured(t)
	for i := range b.api.view.Nodes {
		b.api.view.Nodes[i].OS = "windows"
	}
	b.expect(exit.Done, "show", "-v", "transcode/segments/9")
	mustMatch(t, b.err.String(), `lanjobs exec j7k3q9/segments/9 -- cmd /c dir`)
}

func TestJSONHasLiveFacts(t *testing.T) {
	for _, line := range []string{"ps nas -o json", "show transcode/segments/9 -o json"} {
		b := measured(t)
		b.expect(exit.Done, strings.Fields(line)...)
		var l apitype.List[apitype.ShardView]
		if err := json.Unmarshal([]byte(b.out.String()), &l); err != nil || l.Items[0].Live == nil || l.Items[0].Live.Pid != 4711 || b.err.String() != "" {
			t.Errorf("%s: %v\n%s", line, err, b.transcript())
		}
	}
}

func TestOtherFormsAskNoMachine(t *testing.T) {
	for _, line := range []string{"ps", "ps -o name", "node show nas -o wide", "show transcode", "show transcode -o json", "show transcode --shards",
		"show transcode/segments/5-9", "show transcode/segments/9 -o name", "show transcode/segments/9 -q", "show transcode/segments/0"} {
		b := measured(t)
		b.w.Screen.ErrJoinsOut = true
		b.api.Refuse = func(r *http.Request) error {
			if isLive(r) {
				t.Errorf("%s asks for %s", line, r.URL)
			}
			return nil
		}
		b.expect(exit.Done, strings.Fields(line)...)
	}
}

func TestMissingFactsAreANoteAndCostAtMostTwoSeconds(t *testing.T) {
	for note, answer := range map[string]func(*fakeMachine, *http.Request) error{
		"nas does not answer": func(b *fakeMachine, _ *http.Request) error {
			b.api.facts = []apitype.LiveView{{Fence: runningFence, Problem: "nas does not answer"}}
			return nil
		},
		"the cluster does not answer": func(b *fakeMachine, r *http.Request) error {
			b.api.Unlock() // Refuse runs under this lock, and other requests must not wait for it
			defer b.api.Lock()
			<-r.Context().Done()
			return r.Context().Err()
		},
	} {
		for _, line := range []string{"ps -o wide", "ps -o json", "show transcode/segments/9"} {
			synctest.Test(t, func(t *testing.T) {
				b := measured(t)
				b.w.Screen.ErrTTY = true
				b.w.Screen.Size = func() (int, int) { return 300, 50 }
				b.api.Refuse = func(r *http.Request) error {
					if !isLive(r) {
						return nil
					}
					return answer(b, r)
				}
				began := time.Now()
				b.expect(exit.Done, strings.Fields(line)...)
				mustMatch(t, b.out.String(), "running")
				mustMatch(t, b.err.String(), "^lanjobs: note: .* missing: "+note) // and no notice about a slow leader before it
				if took := time.Since(began); took > 2*time.Second || strings.Contains(b.out.String(), "cpu_seconds") {
					t.Errorf("%s, after %s:\n%s", line, took, b.transcript())
				}
			})
		}
	}
}

func TestWatchDoesNotRepeatATaskWhoseMemoryChanges(t *testing.T) {
	for _, line := range []string{"ps -o wide", "ps -o json"} {
		synctest.Test(t, func(t *testing.T) {
			b := measured(t)
			b.api.Refuse = func(*http.Request) error {
				b.api.facts[0].MemoryBytes += 1 << 20
				return nil
			}
			b.expect(exit.TimedOut, strings.Fields(line+" --watch --timeout 5s")...)
			if n := strings.Count(b.out.String(), "transcode"); n != 1 {
				t.Errorf("%s has printed the task %d times:\n%s", line, n, b.out)
			}
		})
	}
}

func TestShowNamesOverrunsTimeoutsAndSignals(t *testing.T) {
	b := measured(t)
	stage := &b.api.find("score").view.Stages[0]
	stage.TimeoutSeconds = 15
	stage.TimedOut = 1
	stage.MemoryOverrun = &apitype.OverrunView{Shard: 3, Item: "big.wav", PeakMB: 120, LimitMB: 20}
	b.expect(exit.Done, "show", "score")
	mustMatch(t, b.out.String(), `memory +big.wav \(main/3\) .* 120 MiB, .* 20 MiB\n`, `lanjobs retry j7k2xz --dead --update --set timeout=30s\n`)
	stage.TimedOutShards = "4"
	b.expect(exit.Done, "show", "score")
	mustMatch(t, b.out.String(), `lanjobs retry j7k2xz/main/4 --dead --update --set timeout=30s\n`)

	b.api.dead = []apitype.DeadGroup{{Job: "j7k2xz", Name: "score", Stage: "main", Error: "killed by signal 11", Count: 1, Shards: "17"}}
	b.expect(exit.Done, "show", "score", "--dead")
	mustMatch(t, b.out.String(), `killed by signal 11 \(segmentation fault\)`)
	b.expect(exit.Done, "show", "score", "--dead", "-o", "json")
	mustMatch(t, b.out.String(), `"killed by signal 11"`)
}

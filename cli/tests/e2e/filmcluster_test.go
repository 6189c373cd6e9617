//go:build e2e && linux

package e2e

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// longFilm has parts enough for several machines.
var longFilm = source{in: "in.mkv", out: "out.mp4", script: `ff $(pic 12) $(tone 12) $h264 -x264-params open-gop=1 -c:a aac "$1"`}

// pathWith returns env.PATH=… with a script in the place of some programs. The script finds the real one as $real, and "swap OLD NEW" runs
// that with other arguments.
func pathWith(t *testing.T, script string, programs ...string) string {
	t.Helper()
	const swap = `line="$*"; swap() { set -f; exec $real $(printf %s "$line" | sed "s/$1/$2/"); }`
	dir := t.TempDir()
	for _, name := range programs {
		real, err := exec.LookPath(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\nreal="+real+"\n"+swap+"\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return "env.PATH=" + dir + ":" + os.Getenv("PATH")
}

// withFFmpeg gives a machine a script as its ffmpeg.
func withFFmpeg(l *harness.Lab, n *harness.Member, script string) {
	l.T.Helper()
	l.Must(n, "node", "label", n.Name, pathWith(l.T, script, "ffmpeg"))
}

func filmLab(t *testing.T, s source, machines ...string) *harness.Lab {
	t.Helper()
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
	t.Parallel()
	l := harness.NewLab(t)
	l.Found(machines...)
	s.make(t, l.Dir)
	return l
}

// encode runs the recipe until it ends as wanted, and fetches its result. Tasks give way to all other tests, so it may take long.
func encode(l *harness.Lab, n *harness.Member, want task.JobState, line ...string) {
	l.T.Helper()
	id := l.Must(n, append([]string{"submit", "-q", "film"}, line...)...)
	if l.Ends(n, id, want, filmPatience); want == task.JobSucceeded {
		l.Must(n, "get", id, "--force")
	}
}

const filmPatience = 10 * time.Minute

// partsOn counts the attempts of the stage encode, by "MACHINE STATE".
func partsOn(l *harness.Lab, asked *harness.Member) map[string]int {
	count := map[string]int{}
	for _, a := range l.Attempts(asked, "film") {
		if a.Stage == "encode" {
			count[a.NodeName+" "+a.State]++
		}
	}
	return count
}

func TestProcFilmLosesOnlyThePartsOfALostMachine(t *testing.T) {
	tier.Long(t)
	l := filmLab(t, longFilm, "a", "b", "c")
	lost := l.Others(l.Leader())[0]
	home := l.Others(lost)[0]
	// The machine that will lose power encodes one part and then blocks. The other machines wait until it is off.
	for _, n := range l.Nodes {
		withFFmpeg(l, n, fmt.Sprintf(`case "$*" in *_video/part/*.mp4*) ;; *) exec $real "$@"; esac
			{ [ $LANJOBS_NODE = %s ] && mkdir %s/first; } || until [ -e %s ]; do sleep 0.1; done
			exec $real "$@"`, lost.Name, l.Dir, l.Gate("off")))
	}
	file := l.JobFile("mine", edited(t, l.Must(home, "recipe", "show", "film"), "lease: {ttl: auto}", harness.Lease(harness.ShortLease)))
	id := l.Must(home, append([]string{"submit", "-q", file}, longFilm.line()...)...)
	l.WaitFor(filmPatience, lost.Name+" has finished a part and works on another", func() bool {
		states := map[string]bool{}
		for _, sh := range l.Shards(home, id) {
			states[sh.State] = states[sh.State] || sh.Stage == "encode" && sh.NodeName == lost.Name
		}
		return states["succeeded"] && states["running"]
	})
	lost.Poweroff()
	l.Open("off")
	l.Ends(home, id, task.JobSucceeded, filmPatience)
	l.Must(home, "get", id)
	if parts := partsOn(l, home); parts[lost.Name+" succeeded"] != 1 || parts["a succeeded"]+parts["b succeeded"]+parts["c succeeded"] != 12 {
		t.Errorf("want each of 12 parts once, and one of them on %s: %v", lost.Name, parts)
	}
	longFilm.sameAsDirect(t, l.Dir)
}

func TestProcFilmAvoidsAnFFmpegWithoutTheCodec(t *testing.T) {
	tier.Long(t)
	const lacking = `for word; do shift; [ "$word" = libx264 ] && word=libx26; set -- "$@" "$word"; done
		case "$*" in *-encoders*) $real "$@" | grep -v libx264; exit; esac
		exec $real "$@"`
	l := filmLab(t, longFilm, "a", "b")
	a := l.Node("a")
	withFFmpeg(l, l.Node("b"), lacking)
	encode(l, a, task.JobSucceeded, longFilm.line()...)
	// b has at most one try for each slot.
	if parts := partsOn(l, a); parts["a succeeded"] != 12 || len(parts) != 2 || len(l.Attempts(a, "film")) > 15+l.NodeView(a, "b").Slots {
		t.Errorf("want all 12 parts on a, after b has tried: %v", parts)
	}
	withFFmpeg(l, a, lacking)
	encode(l, a, task.JobFailed, longFilm.line()...)
	l.Want(a, 0, "lacks libx264", "logs", "film/plan")
}

func TestProcFilmCutsForItsMachines(t *testing.T) {
	tier.Long(t)
	s := source{in: "in.mkv", script: `ff $(pic 130 25 16x16) -c:v libx264 -preset ultrafast "$1"`}
	l := filmLab(t, s, "a", "b")
	a := l.Node("a")
	encode(l, a, task.JobSucceeded, s.in, "preset=ultrafast")
	var lengths []int
	for _, sh := range l.Shards(a, "film") {
		if cells := task.SplitRow(sh.Item); sh.Stage == "encode" {
			var n, first, last int
			if _, err := fmt.Sscanf(cells[0], "part %d (frames %d-%d)", &n, &first, &last); err != nil {
				t.Fatal(sh.Item, err)
			}
			lengths = append(lengths, last-first+1)
		}
	}
	// 3,250 frames are 13 units of 250. Two machines share 14 smaller ones evenly.
	if len(lengths) < 4 || slices.ContainsFunc(lengths, func(n int) bool { return n%232 > 2 }) || lengths[len(lengths)-1] > 233 {
		t.Errorf("the parts have %v frames", lengths)
	}
}

// otherFFmpeg returns the folder of another version of ffmpeg and ffprobe.
func otherFFmpeg(t *testing.T) string {
	other := os.Getenv("LANJOBS_OTHER_FFMPEG")
	if other == "" {
		t.Skip("needs LANJOBS_OTHER_FFMPEG")
	}
	return other
}

func TestProcFilmFromTwoVersionsOfFFmpeg(t *testing.T) {
	other := otherFFmpeg(t)
	for _, s := range chosenSources(t, "a phone", "a disc", "TV: interlaced") {
		t.Run(s.name, func(t *testing.T) {
			l := filmLab(t, s, "a", "b")
			a := l.Node("a")
			l.Must(a, "node", "label", "b", "env.PATH="+other+":"+os.Getenv("PATH"))
			encode(l, a, task.JobSucceeded, append(s.line(), "--set", "stages.join.placement.prefer=node=a")...)
			t.Log(partsOn(l, a))
			s.sameAsDirect(t, l.Dir)
		})
	}
}

// The PC has no sh. Its ffmpeg.exe and ffprobe.exe pass the arguments that Windows has given them to the programs of Linux.
func TestWineEncodesThePartsOfAFilm(t *testing.T) {
	systemtest.NeedPrograms(t, "ffmpeg", "ffprobe")
	p, l := newPC(t), harness.NewLab(t)
	l.Found("nas")
	nas := l.Nodes[0]
	longFilm.make(t, l.Dir)
	output(t, "", "env", "GOOS=windows", "GOARCH=amd64", "go", "build", "-o", filepath.Join(p.dir, "ffmpeg.exe"), "./testdata/relay")
	output(t, p.dir, "cp", "ffmpeg.exe", "ffprobe.exe")
	relay := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var call []string
		if err := json.NewDecoder(r.Body).Decode(&call); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if r.URL.Path == "/lacking" { // such an ffmpeg still reads videos, and the PC may get any stage
			for i := range call {
				if call[i] == "libx264" {
					call[i] = "libx26"
				}
			}
		}
		cmd := exec.Command(call[1], call[2:]...)
		cmd.Dir = filepath.Join(os.Getenv("WINEPREFIX"), "drive_c", strings.ReplaceAll(strings.TrimPrefix(call[0], "C:"), `\`, "/"))
		var messages bytes.Buffer
		cmd.Stderr = &messages
		out, err := cmd.Output()
		w.Header().Set("Output-Bytes", fmt.Sprint(len(out)))
		if err != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = w.Write(append(out, messages.Bytes()...))
	}))
	defer relay.Close()
	p.write("token", l.Must(nas, "token", "create", "-q"))
	p.want(0, "home", "join", nas.Peer, "--token-file", "token", "--node-name", "pc", "--listen", fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t)))
	l.WaitFor(harness.Patience, "both machines are ready", func() bool { return l.Ready(l.Status(nas)) == 2 })

	l.Must(nas, "node", "label", "pc", "env.PATH="+strings.TrimSuffix(p.data, `\data`), "env.RELAY="+relay.URL)
	encode(l, nas, task.JobSucceeded, append(longFilm.line(), "--set", "stages.plan.placement.require=node=pc", "--set", "stages.join.placement.require=node=pc")...)
	if parts := partsOn(l, nas); parts["pc succeeded"] == 0 || parts["pc succeeded"]+parts["nas succeeded"] != 12 {
		t.Errorf("want some of 12 parts on the PC: %v", parts)
	}
	longFilm.sameAsDirect(t, l.Dir)

	l.Must(nas, "node", "label", "pc", "env.RELAY="+relay.URL+"/lacking")
	// Without the preference, a PC that was slow in the first job may get no part.
	encode(l, nas, task.JobSucceeded, append(longFilm.line(), "--set", "retry.attempts=1", "--set", "stages.encode.placement.prefer=node=pc")...)
	if parts := partsOn(l, nas); parts["nas succeeded"] != 12 || len(parts) != 2 {
		t.Errorf("want all 12 parts on the NAS, after the PC has tried: %v", parts)
	}
}

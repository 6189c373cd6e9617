//go:build e2e && linux

package e2e

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

func hasFile(l *harness.Lab, name string, content []byte) {
	l.T.Helper()
	if got, err := os.ReadFile(filepath.Join(l.Dir, name)); err != nil || !bytes.Equal(got, content) {
		l.T.Errorf("%q has %d bytes that are not the right %d: %v", name, len(got), len(content), err)
	}
}

// stored returns the path under which a node stores a content.
func stored(n *harness.Member, content []byte) string {
	return filepath.Join(n.Dir, "files", string(filestore.SumOfText(string(content))))
}

// TestProcFilesTravel transfers files with unusual names, from a member and from a logged-in laptop, and while the submitting machine sleeps.
func TestProcFilesTravel(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	a, b, c := l.Nodes[0], l.Nodes[1], l.Nodes[2]
	films := map[string][]byte{}
	for i, name := range []string{"The $100,000 Question", "Sozin's Comet, Part 2", "[14 Tracks] a", "-rf", "say \"hi\" `id`", "a  b", " lead", `back\slash`, "two\nlines",
		"100%", "{}", "${HOME}", "What? #1", "caf\u00e9", "cafe\u0301"} {
		films[name] = l.RandomFile(name+".mov", i*1000)
	}
	l.Must(b, "run", "--each", "*.mov", "--results", "member/*.mkv", "--", "cp", "{}", "member/{/.}.mkv")
	none := &harness.Member{Dir: filepath.Join(l.Dir, "none")}
	_ = os.Symlink(t.TempDir(), filepath.Join(l.Dir, "alone"))
	l.Must(none, "run", "--each", "*.mov", "--results", "alone/*", "--", "cp", "{}", "alone/{/.}.mkv")
	login(l, "anna", "operator", b, a).want(0, "succeeded", "", "run", "--each", "*.mov", "--results", "client/{/.}.mkv", "--", "cp", "{}", "client/{/.}.mkv")
	for name, content := range films {
		for _, dir := range []string{"member/", "alone/", "client/"} {
			hasFile(l, dir+name+".mkv", content)
		}
	}

	l.Want(none, 7, "none-results", "run", "--results", "100%.mov", "--", "touch", "100%.mov")
	if rescued, _ := filepath.Glob(none.Dir + "-results/*/main/100%.mov"); len(rescued) != 1 {
		t.Error("without a node, a result that cannot be delivered is lost")
	}
	edited := l.RandomFile("client/-rf.mkv", len(films["-rf"]))
	l.Want(c, 7, "client/-rf.mkv", "get", "cp")
	hasFile(l, "client/-rf.mkv", edited)
	l.Must(c, "get", "cp", "--force")
	hasFile(l, "client/-rf.mkv", films["-rf"])

	// The first attempt saves a frame and fails. The second one finds it.
	scene := l.RandomFile("scene", 5<<20)
	l.Must(a, "queue", "pause", "default")
	l.Want(c, 0, "may now sleep", "submit", l.JobFile("render", `name: render
files: [scene]
placement: {require: [node!=c]}
retry: {initial: 1s}
results: ["frame-*"]
run: |
  test -e frame-1 || { tail -c +2 scene > frame-1; lanjobs task result frame-1; exit 1; }
  tail -c +3 scene > frame-2
`))
	l.Want(c, 5, "no results yet", "get", "render")
	l.Must(c, "submit", l.JobFile("inplace", "name: inplace\nshards: {files: [scene]}\nplacement: {require: [node!=c]}\nretry: {attempts: 1}\nrun: test -s scene\n"))
	l.Want(c, 7, "inplace", "leave", "--yes")
	c.Poweroff()
	l.Must(a, "queue", "resume", "default")
	l.Ends(a, "render", task.JobSucceeded, time.Minute)
	l.WaitFor(time.Minute, "the job names the file and the machine", func() bool { return strings.Contains(l.Job(a, "inplace").Note, "scene is on c") })
	c.Restart()
	l.Whole(time.Minute)
	l.Want(c, 0, "a, b", "get", "render", "-n")

	// An earlier get has left a good part of one frame, and a damaged part of the other.
	for name, begun := range map[string][2][]byte{"frame-1": {scene[1:], scene[1:999]}, "frame-2": {scene[2:], scene[:999]}} {
		l.Write(filepath.Join(l.Dir, fmt.Sprintf(".lanjobs-%.16s.part", filestore.SumOfText(name+filepath.Base(stored(c, begun[0]))))), string(begun[1]))
	}
	l.Must(c, "get", "render", "--wait")
	hasFile(l, "frame-1", scene[1:])
	hasFile(l, "frame-2", scene[2:])
	if parts, _ := filepath.Glob(filepath.Join(l.Dir, ".*.part")); len(parts) > 0 {
		t.Errorf("%v is left", parts)
	}

	for _, n := range l.Nodes {
		_ = os.Remove(stored(n, scene))
	}
	l.Want(a, 7, "scene", "retry", "render", "--all", "--yes")
	l.Ends(a, "inplace", task.JobSucceeded, time.Minute)
}

// TestProcWorkerWithOriginalsMayNotLeave: a worker has no copy of the ledger, so the leader must know which jobs read its files.
func TestProcWorkerWithOriginalsMayNotLeave(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	a, d := l.Leader(), l.Add("d", fmt.Sprintf("127.0.0.4:%d", l.Port))
	l.Must(a, "approve", "-y", asks(l, d, a.Peer, "--worker"))
	readies(l, d, 4, time.Minute)
	l.RandomFile("scene", 1<<20)
	l.Must(a, "queue", "pause", "default")
	l.Must(d, "submit", l.JobFile("inplace", "name: inplace\nshards: {files: [scene]}\nrun: test -s scene\n"))
	l.Want(d, 7, "inplace", "leave", "--yes")
	l.Must(a, "cancel", "inplace", "--yes")
	l.Must(d, "leave", "--yes")
}

// TestProcKilledInATransfer kills the sender and the receiver at random points in the transfers of an input file and of a result
// file. The task still runs only once.
func TestProcKilledInATransfer(t *testing.T) {
	t.Parallel()
	const size = 8 << 20
	l := harness.Cluster(t)
	home, worker := l.Nodes[1], l.Nodes[2]
	for _, n := range []*harness.Member{home, worker} {
		n.Kill(syscall.SIGTERM)
		n.Flags = []string{"--files-rate", "1MB/s"}
		n.Restart()
		l.Whole(time.Minute)
	}
	film := l.RandomFile("film", size)
	id := l.Submit(home, fmt.Sprintf("name: cut\nshards: {files: [film]}\nplacement: {require: [node=c]}\nretry: {attempts: 1}\nresults: [new]\nrun: echo >> %s/runs; tail -c +2 film > new\n", l.Dir))
	for i, step := range []struct{ receiver, victim *harness.Member }{{worker, home}, {worker, worker}, {home, worker}, {home, home}} {
		at := int64(1 + i%2*size/3 + rand.IntN(size/4))
		t.Logf("%s is killed when %s has %d bytes", step.victim.Name, step.receiver.Name, at)
		l.WaitFor(time.Minute, "the bytes arrive", func() bool {
			parts, _ := filepath.Glob(filepath.Join(step.receiver.Dir, "files", "*.part"))
			return slices.ContainsFunc(parts, func(path string) bool { info, err := os.Stat(path); return err == nil && info.Size() >= at })
		})
		step.victim.Kill(syscall.SIGKILL)
		step.victim.Restart()
	}
	l.Ends(l.Nodes[0], id, task.JobSucceeded, 3*time.Minute)
	hasFile(l, "runs", []byte("\n"))
	l.Whole(time.Minute)
	worker.Poweroff()
	l.Must(home, "get", id)
	hasFile(l, "new", film[1:])
}

// TestProcNoRoomForAFile: the shard goes to another machine, even the leader's, and so does the second copy.
func TestProcNoRoomForAFile(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.Add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port))
	}
	a, b := l.Nodes[0], l.Nodes[1]
	b.SmallDisk(64)
	l.Start()
	film := l.RandomFile("film", 64<<20)
	l.Want(b, 2, "no room", "run", "--files", "film", "--", "true")
	l.Want(b, 0, "b cannot store film", "run", l.JobFile("big",
		"name: big\nshards: {files: [film]}\nplacement: {require: [node!=c], prefer: [node=b]}\nretry: {attempts: 1}\nresults: [new]\nrun: cp film new\n"))
	hasFile(l, "new", film)
	l.Want(a, 0, "a, c", "get", "big", "-n")
}

// The leader sends two videos through a slow link whose router buffers seconds of data.
func TestNetTransferKeepsTheLeaderAtDefaultTempo(t *testing.T) {
	l, w := harness.LAN(t)
	for _, name := range []string{"a", "b", "c"} { // only the link may delay a heartbeat, and not other programs
		n := w.Host(name)
		n.Wrap = append(n.Wrap, "nice", "-n", "-15")
		n.SmallDisk(1024)
	}
	l.Start()
	leader := l.Leader()
	w.Must("ip", "-n", leader.Space, "route", "replace", "10.77.0.0/24", "dev", "eth0", "congctl", "cubic") // the usual congestion control, which fills buffers
	for _, n := range l.Others(leader) {
		w.Must("tc", "-n", w.Space("lan"), "qdisc", "add", "dev", "v"+n.Name, "root", "tbf", "rate", "5mbit", "burst", "16k", "latency", "5s")
	}
	l.RandomFile("in/1", 10<<20)
	l.RandomFile("in/2", 10<<20)
	elections := func() string { return l.Must(leader, "events", "--kind", string(task.EventLeaderElected)) }
	before := elections()
	l.Must(leader, "run", l.JobFile("slow", "name: slow\nshards: {files: [in/*]}\nplacement: {require: [node!="+leader.Name+"]}\nrun: test -s $LANJOBS_ITEM\n"))
	if after := elections(); after != before {
		t.Errorf("elections before:\n%s\nand after:\n%s", before, after)
	}
}

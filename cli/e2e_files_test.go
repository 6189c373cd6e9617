//go:build e2e && linux

package cli_test

import (
	"bytes"
	crand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/node/filestore"
	"lanjobs/task"
)

// randomFile writes a file in the folder in which commands run, and returns its content.
func (l *lab) randomFile(name string, size int) []byte {
	content, path := make([]byte, size), filepath.Join(l.dir, name)
	_, _ = crand.Read(content)
	_ = os.MkdirAll(filepath.Dir(path), 0o755)
	l.write(path, string(content))
	return content
}

func (l *lab) hasFile(name string, content []byte) {
	l.t.Helper()
	if got, err := os.ReadFile(filepath.Join(l.dir, name)); err != nil || !bytes.Equal(got, content) {
		l.t.Errorf("%q has %d bytes that are not the right %d: %v", name, len(got), len(content), err)
	}
}

// stored returns the path under which a node stores a content.
func (n *member) stored(content []byte) string {
	return filepath.Join(n.dir, "files", string(filestore.SumOfText(string(content))))
}

// TestProcFilesTravel transfers files with unusual names, from a member and from a logged-in laptop, and while the submitting machine sleeps.
func TestProcFilesTravel(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	a, b, c := l.nodes[0], l.nodes[1], l.nodes[2]
	films := map[string][]byte{}
	for i, name := range []string{"The $100,000 Question", "Sozin's Comet, Part 2", "[14 Tracks] a", "-rf", "say \"hi\" `id`", "a  b", " lead", `back\slash`, "two\nlines",
		"100%", "{}", "${HOME}", "What? #1", "caf\u00e9", "cafe\u0301"} {
		films[name] = l.randomFile(name+".mov", i*1000)
	}
	l.must(b, "run", "--each", "*.mov", "--results", "member/*.mkv", "--", "cp", "{}", "member/{/.}.mkv")
	none := &member{dir: filepath.Join(l.dir, "none")}
	_ = os.Symlink(t.TempDir(), filepath.Join(l.dir, "alone"))
	l.must(none, "run", "--each", "*.mov", "--results", "alone/*", "--", "cp", "{}", "alone/{/.}.mkv")
	l.login("anna", "operator", b, a).want(0, "succeeded", "", "run", "--each", "*.mov", "--results", "client/{/.}.mkv", "--", "cp", "{}", "client/{/.}.mkv")
	for name, content := range films {
		for _, dir := range []string{"member/", "alone/", "client/"} {
			l.hasFile(dir+name+".mkv", content)
		}
	}

	l.want(none, 7, "none-results", "run", "--results", "100%.mov", "--", "touch", "100%.mov")
	if rescued, _ := filepath.Glob(none.dir + "-results/*/main/100%.mov"); len(rescued) != 1 {
		t.Error("without a node, a result that cannot be delivered is lost")
	}
	edited := l.randomFile("client/-rf.mkv", len(films["-rf"]))
	l.want(c, 7, "client/-rf.mkv", "get", "cp")
	l.hasFile("client/-rf.mkv", edited)
	l.must(c, "get", "cp", "--force")
	l.hasFile("client/-rf.mkv", films["-rf"])

	// The first attempt saves a frame and fails. The second one finds it.
	scene := l.randomFile("scene", 5<<20)
	l.must(a, "queue", "pause", "default")
	l.want(c, 0, "may now sleep", "submit", l.jobFile("render", `name: render
files: [scene]
placement: {require: [node!=c]}
retry: {initial: 1s}
results: ["frame-*"]
run: |
  test -e frame-1 || { tail -c +2 scene > frame-1; lanjobs task result frame-1; exit 1; }
  tail -c +3 scene > frame-2
`))
	l.want(c, 5, "no results yet", "get", "render")
	l.must(c, "submit", l.jobFile("inplace", "name: inplace\nshards: {files: [scene]}\nplacement: {require: [node!=c]}\nretry: {attempts: 1}\nrun: test -s scene\n"))
	l.want(c, 7, "inplace", "leave", "--yes")
	c.poweroff()
	l.must(a, "queue", "resume", "default")
	l.ends(a, "render", task.JobSucceeded, time.Minute)
	l.waitFor(time.Minute, "the job names the file and the machine", func() bool { return strings.Contains(l.job(a, "inplace").Note, "scene is on c") })
	c.restart()
	l.whole(time.Minute)
	l.want(c, 0, "a, b", "get", "render", "-n")

	// An earlier get has left a good part of one frame, and a damaged part of the other.
	for name, begun := range map[string][2][]byte{"frame-1": {scene[1:], scene[1:999]}, "frame-2": {scene[2:], scene[:999]}} {
		l.write(filepath.Join(l.dir, fmt.Sprintf(".lanjobs-%.16s.part", filestore.SumOfText(name+filepath.Base(c.stored(begun[0]))))), string(begun[1]))
	}
	l.must(c, "get", "render", "--wait")
	l.hasFile("frame-1", scene[1:])
	l.hasFile("frame-2", scene[2:])
	if parts, _ := filepath.Glob(filepath.Join(l.dir, ".*.part")); len(parts) > 0 {
		t.Errorf("%v is left", parts)
	}

	for _, n := range l.nodes {
		_ = os.Remove(n.stored(scene))
	}
	l.want(a, 7, "scene", "retry", "render", "--all", "--yes")
	l.ends(a, "inplace", task.JobSucceeded, time.Minute)
}

// TestProcWorkerWithOriginalsMayNotLeave: a worker has no copy of the ledger, so the leader must know which jobs read its files.
func TestProcWorkerWithOriginalsMayNotLeave(t *testing.T) {
	t.Parallel()
	l := cluster(t)
	a, d := l.leader(), l.add("d", fmt.Sprintf("127.0.0.4:%d", l.port))
	l.must(a, "approve", "-y", l.asks(d, a.peer, "--worker"))
	l.readies(d, 4, time.Minute)
	l.randomFile("scene", 1<<20)
	l.must(a, "queue", "pause", "default")
	l.must(d, "submit", l.jobFile("inplace", "name: inplace\nshards: {files: [scene]}\nrun: test -s scene\n"))
	l.want(d, 7, "inplace", "leave", "--yes")
	l.must(a, "cancel", "inplace", "--yes")
	l.must(d, "leave", "--yes")
}

// TestProcKilledInATransfer kills the sender and the receiver at random points in the transfers of an input file and of a result
// file. The task still runs only once.
func TestProcKilledInATransfer(t *testing.T) {
	t.Parallel()
	const size = 8 << 20
	l := cluster(t)
	home, worker := l.nodes[1], l.nodes[2]
	for _, n := range []*member{home, worker} {
		n.kill(syscall.SIGTERM)
		n.flags = []string{"--files-rate", "1MB/s"}
		n.restart()
		l.whole(time.Minute)
	}
	film := l.randomFile("film", size)
	id := l.submit(home, fmt.Sprintf("name: cut\nshards: {files: [film]}\nplacement: {require: [node=c]}\nretry: {attempts: 1}\nresults: [new]\nrun: echo >> %s/runs; tail -c +2 film > new\n", l.dir))
	for i, step := range []struct{ receiver, victim *member }{{worker, home}, {worker, worker}, {home, worker}, {home, home}} {
		at := int64(1 + i%2*size/3 + rand.IntN(size/4))
		t.Logf("%s is killed when %s has %d bytes", step.victim.name, step.receiver.name, at)
		l.waitFor(time.Minute, "the bytes arrive", func() bool {
			parts, _ := filepath.Glob(filepath.Join(step.receiver.dir, "files", "*.part"))
			return slices.ContainsFunc(parts, func(path string) bool { info, err := os.Stat(path); return err == nil && info.Size() >= at })
		})
		step.victim.kill(syscall.SIGKILL)
		step.victim.restart()
	}
	l.ends(l.nodes[0], id, task.JobSucceeded, 3*time.Minute)
	l.hasFile("runs", []byte("\n"))
	l.whole(time.Minute)
	worker.poweroff()
	l.must(home, "get", id)
	l.hasFile("new", film[1:])
}

// TestProcNoRoomForAFile: the shard goes to another machine, even the leader's, and so does the second copy.
func TestProcNoRoomForAFile(t *testing.T) {
	t.Parallel()
	l := newLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.port))
	}
	a, b := l.nodes[0], l.nodes[1]
	b.smallDisk(64)
	l.start()
	film := l.randomFile("film", 64<<20)
	l.want(b, 2, "no room", "run", "--files", "film", "--", "true")
	l.want(b, 0, "b cannot store film", "run", l.jobFile("big",
		"name: big\nshards: {files: [film]}\nplacement: {require: [node!=c], prefer: [node=b]}\nretry: {attempts: 1}\nresults: [new]\nrun: cp film new\n"))
	l.hasFile("new", film)
	l.want(a, 0, "a, c", "get", "big", "-n")
}

// TestNetTransferKeepsTheLeader: the leader sends two films through a slow link whose router buffers seconds of data.
func TestNetTransferKeepsTheLeader(t *testing.T) {
	t.Parallel()
	l, w := lan(t)
	w.cluster()
	leader := l.leader()
	w.must("ip", "-n", leader.space, "route", "replace", "10.77.0.0/24", "dev", "eth0", "congctl", "cubic") // the usual congestion control, which fills buffers
	for _, n := range l.others(leader) {
		w.must("tc", "-n", w.space("lan"), "qdisc", "add", "dev", "v"+n.name, "root", "tbf", "rate", "5mbit", "burst", "16k", "latency", "5s")
	}
	l.randomFile("in/1", 10<<20)
	l.randomFile("in/2", 10<<20)
	elections := func() string { return l.must(leader, "events", "--kind", string(task.EventLeaderElected)) }
	before := elections()
	l.must(leader, "run", l.jobFile("slow", "name: slow\nshards: {files: [in/*]}\nplacement: {require: [node!="+leader.name+"]}\nrun: test -s $LANJOBS_ITEM\n"))
	if after := elections(); after != before {
		t.Errorf("elections before:\n%s\nand after:\n%s", before, after)
	}
}

//go:build e2e && linux

package combinations

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

//go:embed testdata/task.sh
var taskScript string

// A job runs three tasks at a time on two machines with two slots each, so each machine has a task.
const (
	parallelism = 3
	slots       = 2
)

// patience is longer than the harness's, because several clusters share the CPUs, and tasks have a low priority.
const patience = 10 * time.Minute

// play is one cell on its own cluster. The user sits at home, which is the only voter. pc is the machine that may go away.
type play struct {
	*harness.Lab
	cell
	ctx      context.Context // ends at Ctrl-C
	home, pc *harness.Member

	items     []string
	orders    map[string]order
	commands  []*command
	job       task.JobID // the job that the latest action has found running
	waiter    *command   // the command that waits for the job
	hasEnded  bool       // the job has ended once
	timeout   time.Duration
	contents  map[string]string // each content that the folder has had, and the name of a file that had it
	consented map[uint64]bool   // the fences of the successes that a command with --second-pass could deliver

	// What the user has done to each item.
	touched  map[string]bool // it may run more than once
	repeated map[string]bool // the user has asked to run it again after its success
	damaged  map[string]bool // the user has given it up
}

func newPlay(ctx context.Context, t *testing.T, program string, c cell) *play {
	p := &play{Lab: harness.NewLabFor(t, program), cell: c, ctx: ctx, timeout: time.Hour, contents: map[string]string{}, consented: map[uint64]bool{},
		orders: map[string]order{}, touched: map[string]bool{}, repeated: map[string]bool{}, damaged: map[string]bool{}}
	t.Cleanup(p.logCommands)
	tasks := 6 + 3*len(c.actions) // an action lets up to three tasks finish
	for i := range tasks * max(c.kind.batchSize, 1) {
		p.items = append(p.items, fmt.Sprintf("item%02d", i))
	}
	p.startCluster()
	p.writeFiles()
	return p
}

func (p *play) startCluster() {
	bin := filepath.Join(p.Dir, "bin")
	if err := errors.Join(os.Mkdir(bin, 0o755), os.Symlink(p.Exe, filepath.Join(bin, "lanjobs"))); err != nil {
		p.T.Fatal(err)
	}
	p.home = p.startNode("home", "init", "--name", "lab")
	p.joinPC()
}

func (p *play) joinPC() {
	token := p.Must(p.home, "token", "create", "-q")
	p.pc = p.startNode(fmt.Sprint("pc", len(p.Nodes)), "join", p.home.Peer, "--worker", "--token", token)
}

// startNode starts a node on the loopback interface. The lab's folder is its home, and its PATH begins with the program under test.
func (p *play) startNode(name string, args ...string) *harness.Member {
	n := p.Add(name, fmt.Sprintf("127.0.0.%d:%d", len(p.Nodes)+1, p.Port))
	n.Wrap = []string{"env", "-u", "XDG_CONFIG_HOME", "-u", "XDG_CACHE_HOME", "HOME=" + p.Dir, "PATH=" + p.Dir + "/bin:" + os.Getenv("PATH")}
	n.Flags = []string{"--slots", fmt.Sprint(slots)}
	n.Spawn(slices.Concat(args, n.Flags, []string{"--foreground", "--node-name", name, "--listen", n.Listen})...)
	p.awaitReady(n)
	return n
}

func (p *play) awaitReady(n *harness.Member) {
	p.await(n.Name+" is ready", func() bool {
		return slices.ContainsFunc(read[apitype.ClusterView](p, n, "status").Nodes, func(v apitype.NodeView) bool {
			return v.Name == n.Name && v.State == "ready"
		})
	})
}

// path returns the path of a file in the user's folder.
func (p *play) path(name string) string { return filepath.Join(p.Dir, "folder", name) }

func (p *play) writeFiles() {
	p.home.Check(os.MkdirAll(p.path("in"), 0o755), os.Mkdir(p.ordersDir(), 0o755))
	for _, item := range p.items {
		if p.kind.folders {
			p.home.Check(os.MkdirAll(p.path("in/"+item+"/empty"), 0o755))
			p.save("in/"+item+"/.source", "source of "+item+"\n")
			p.backdate("in/" + item + "/empty")
			p.backdate("in/" + item)
		} else {
			p.save("in/"+item+".txt", "source of "+item+"\n")
		}
		p.Write(filepath.Join(p.ordersDir(), item), string(block))
	}
	list := strings.Join(p.items, "\n") + "\n"
	p.save("list", list)
	p.save("rows.csv", "x\n"+list)
	p.saveScript("")
	if p.kind.stages != "" {
		p.save("job.yaml", "name: work\nstages:"+p.stages()+"\n")
	}
}

func (p *play) saveScript(firstLine string) {
	p.save("task.sh", fmt.Sprintf("%s\nLEDGER=%s\nORDERS=%s\n%s%s", firstLine, p.Ledger.Path, p.ordersDir(), harness.Say, taskScript))
}

// save writes a file of the user, who thereby gives up its earlier content.
func (p *play) save(name, text string) {
	delete(p.contents, readText(p.path(name)))
	p.Write(p.path(name), text)
	p.contents[text] = name
	p.backdate(name)
}

// backdate gives a file an old date, or --sync would wait for it as for a file that is still being written.
func (p *play) backdate(name string) {
	old := time.Now().Add(-time.Hour)
	p.home.Check(os.Chtimes(p.path(name), old, old))
}

// await waits until cond is true. It fails the test after patience, and at Ctrl-C.
func (p *play) await(what string, cond func() bool) {
	p.T.Helper()
	p.WaitFor(patience, what, func() bool {
		if p.ctx.Err() != nil {
			p.T.Fatalf("interrupted before this was true: %s", what)
		}
		return cond()
	})
}

// read returns a node's decoded answer to a GET request. It waits while the node starts.
func read[T any](p *play, n *harness.Member, path string) (answer T) {
	p.T.Helper()
	p.await(n.Name+" answers GET "+path, func() bool {
		status, body := n.Send(p.ctx, harness.Request{Method: "GET", Path: path}, harness.Patience)
		return status == http.StatusOK && json.Unmarshal(body, &answer) == nil
	})
	return answer
}

// listJobs returns the jobs, newest first. Only --sync and a schedule have more than one.
func (p *play) listJobs() []apitype.JobView {
	return read[apitype.JobList](p, p.home, "jobs").Items
}

// shards returns the tasks that work on the items in a job, with their attempts.
func (p *play) shards(job task.JobID) []apitype.ShardView {
	all := read[apitype.List[apitype.ShardView]](p, p.home, "jobs/"+string(job)+"/shards?attempts=1").Items
	return filter(all, func(s apitype.ShardView) bool { return s.Stage == "main" })
}

// command is a line that the user has typed. Its output goes to files, so that the test can read it at any time.
type command struct {
	*exec.Cmd
	line   string
	output string // the path of those files, without their endings
	ended  chan struct{}
}

// start types a line in the user's folder.
func (p *play) start(line string) *command {
	line = strings.NewReplacer("JOB", string(p.job), "KEYS", p.keys()).Replace(line)
	c := &command{line: line, output: filepath.Join(p.Dir, fmt.Sprint("command", len(p.commands))), ended: make(chan struct{})}
	script := fmt.Sprintf("exec lanjobs %s >%s.out 2>%[2]s.err", line, c.output)
	words := slices.Concat(p.home.Wrap, []string{"LANJOBS_DATA_DIR=" + p.home.Dir, "sh", "-c", script})
	c.Cmd = exec.Command(words[0], words[1:]...)
	c.Dir = p.path(".")
	p.home.Check(c.Start()) // the lab ends it if the test fails
	go func() {
		_ = c.Wait() // exitCode has the outcome
		close(c.ended)
	}()
	p.commands = append(p.commands, c)
	return c
}

// finish waits for the end of a command.
func (p *play) finish(c *command) *command {
	p.T.Helper()
	p.await("this command ends: lanjobs "+c.line, c.hasEnded)
	p.lookAtFolder()
	if strings.Contains(c.line, secondPass) {
		p.noteConsent()
	}
	return c
}

// must types a line that must exit with 0.
func (p *play) must(line string) *command {
	p.T.Helper()
	c := p.finish(p.start(line))
	if c.exitCode() != 0 {
		p.T.Fatalf("lanjobs %s: got exit code %d, want 0", c.line, c.exitCode())
	}
	return c
}

// mustSay fails the test unless the output of a command matches a pattern.
func (p *play) mustSay(c *command, pattern string) *command {
	p.T.Helper()
	if !regexp.MustCompile(pattern).MatchString(c.stdout() + c.stderr()) {
		p.T.Fatalf("lanjobs %s: got no output that matches %q", c.line, pattern)
	}
	return c
}

// startAgain types the line that delivers once more.
func (p *play) startAgain() *command { return p.start(cmp.Or(p.kind.again, p.kind.line)) }

func (c *command) hasEnded() bool {
	select {
	case <-c.ended:
		return true
	default:
		return false
	}
}

func (c *command) exitCode() int  { return c.ProcessState.ExitCode() }
func (c *command) stdout() string { return readText(c.output + ".out") }
func (c *command) stderr() string { return readText(c.output + ".err") }

// readText returns the content of a file, or nothing if the file does not exist yet.
func readText(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

// logCommands logs each command and its output, which go test shows after a failure or with -v.
func (p *play) logCommands() {
	var b strings.Builder
	for _, c := range p.commands {
		outcome := "still running"
		if c.hasEnded() {
			outcome = c.ProcessState.String()
		}
		fmt.Fprintf(&b, "$ lanjobs %s\n%s%s[%s]\n", c.line, c.stdout(), c.stderr(), outcome)
	}
	p.T.Logf("the commands of %s:\n%s", p.cell, &b)
}

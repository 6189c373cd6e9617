//go:build bench && linux

package bench

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"lanjobs/task"
)

// checkpointPrelude begins each script. The script measures itself, and prints numbers.
const checkpointPrelude = `import http.client, json, os, socket, statistics, subprocess, time
def helper(*words, text=""):
    began = time.monotonic()
    subprocess.run(["lanjobs", "task", *words], input=text, text=True, check=True)
    return time.monotonic() - began
def write(name, size):
    with open(name, "wb") as file:
        file.write(os.urandom(size))
        file.flush()
        os.fsync(file.fileno())
class Node(http.client.HTTPConnection):
    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.connect(os.environ["LANJOBS_SOCKET"])
def stored(folder):
    return int(subprocess.run(["du", "-sb", folder], capture_output=True).stdout.split()[0])
def saves():
    node = Node("task")
    node.request("GET", "/v1/task")
    return json.load(node.getresponse()).get("checkpoint_seq", 0)
`

// stepsScript prints how long ten steps of a second take, each with a checkpoint.
const stepsScript = `began = time.monotonic()
for step in range(10):
    time.sleep(1)
    helper("checkpoint", text=str(step))
print(time.monotonic() - began)
`

const manyResults = `names = [f"{n}.out" for n in range(5000)]
for name in names:
    with open(name, "w") as file:
        file.write(name)
`

// largeScript prints the median time of a helper after a change of a large file, and without one.
const largeScript = `changed, unchanged = [], []
for step in range(5):
    write("model.out", 256_000_000)
    changed.append(helper(%[1]s, text=f"{step}a"))
    unchanged.append(helper(%[1]s, text=f"{step}b"))
print(statistics.median(changed), statistics.median(unchanged))
`

// levelScript prints the most that any node has stored during the first and the last thousand of 10,000 checkpoints.
const levelScript = `node, sizes = Node("task"), []
for step in range(10_000):
    with open("model.out", "wb") as file:
        file.write(os.urandom(100_000))
    node.request("PUT", "/v1/checkpoint", str(step))
    answer = node.getresponse()
    assert answer.status == 200, answer.read()
    answer.read()
    if step % 50 == 0:
        sizes.append(max(stored(folder) for folder in os.environ["STORES"].split()))
print(max(sizes[:20]), max(sizes[-20:]))
`

// TestCheckpoints prints the tables of `make bench-checkpoints`. LANJOBS_BENCH_BEFORE names the program to compare with. It never fails
// because of a time.
func TestCheckpoints(t *testing.T) {
	needAll(t, "python3")
	if os.Getenv("LANJOBS_BENCH_BEFORE") == "" {
		t.Fatal("name an earlier program: make bench-checkpoints BEFORE=FILE")
	}
	if !isolated(t) {
		return
	}
	b := newBench(t)
	now := b.cluster(1, false)
	before := (&bench{t: t, dir: b.dir, exe: os.Getenv("LANJOBS_BENCH_BEFORE")}).cluster(1, false)
	fmt.Printf("`make bench-checkpoints` on %s:\n", machine())

	printHead("ten steps of a second, without the key", "before", "now", "ratio")
	for _, row := range []struct{ name, start string }{
		{"no files", ""},
		{"5,000 files in a cache", "os.mkdir('cache')\nos.chdir('cache')\n" + manyResults},
		{"5,000 results that `task result` has saved", manyResults + "helper(\"result\", *names)\n"},
	} {
		var was, is float64
		before.measure(row.start+stepsScript, nil, &was)
		now.measure(row.start+stepsScript, nil, &is)
		fmt.Printf("| %s | %.2f s | %.2f s | %.3f |\n", row.name, was, is, is/was)
	}

	printHead("a file of 256 MB", "changed", "unchanged")
	large := func(name string, c *benchCluster, words string, key []string) {
		var changed, unchanged float64
		c.measure(fmt.Sprintf(largeScript, words), key, &changed, &unchanged)
		fmt.Printf("| %s | %.2f s | %.3f s |\n", name, changed, unchanged)
	}
	large("`task result`, before", before, `"result", "model.out"`, nil)
	large("`task checkpoint` with the key", now, `"checkpoint"`, []string{"model.out"})
	large("`task checkpoint` with an empty list", now, `"checkpoint"`, []string{})

	var first, last int64
	b.cluster(1, false).measure(levelScript, []string{"model.out"}, &first, &last)
	fmt.Printf("\n10,000 checkpoints of 100 kB: a node stores at most %s during the first thousand, and %s during the last.\n", task.Bytes(first), task.Bytes(last))
}

// measure runs a Python script as a job, and reads the numbers that it prints. Its results are never fetched.
func (c *benchCluster) measure(script string, checkpointFiles []string, numbers ...any) {
	c.measureEvery("", script, checkpointFiles, numbers...)
}

// measureEvery is measure with a checkpoint_every.
func (c *benchCluster) measureEvery(period, script string, checkpointFiles []string, numbers ...any) {
	b, dir := c.b, c.nodes[0].Dir
	stores := task.Map(c.nodes, func(n *benchNode) string { return n.Dir + "/files" })
	file, err := json.Marshal(struct {
		Name            string            `json:"name"`
		Shell           string            `json:"shell"`
		Env             map[string]string `json:"env"`
		Results         []string          `json:"optional_results"`
		CheckpointFiles []string          `json:"checkpoint_files,omitzero"`
		CheckpointEvery string            `json:"checkpoint_every,omitempty"`
		Run             string            `json:"run"`
	}{"measure", "python3", map[string]string{"STORES": strings.Join(stores, " ")}, []string{"*.out"}, checkpointFiles, period, checkpointPrelude + script})
	b.check(err)
	b.mustRun(exec.Command(b.exe, "submit", "--data-dir", dir, "--wait", "-"), string(file))
	output := b.run("logs", "--data-dir", dir, "measure")
	if _, err := fmt.Sscan(output, numbers...); err != nil {
		b.t.Fatalf("the script has printed %q: %v", output, err)
	}
}

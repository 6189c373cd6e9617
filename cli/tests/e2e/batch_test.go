//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task"
)

// pictures writes files in/000.jpg, in/001.jpg and so on.
func pictures(l *harness.Lab, n int) {
	if err := os.Mkdir(filepath.Join(l.Dir, "in"), 0o755); err != nil {
		l.T.Fatal(err)
	}
	for i := range n {
		l.Write(filepath.Join(l.Dir, fmt.Sprintf("in/%03d.jpg", i)), fmt.Sprint("picture ", i))
	}
}

// unlabelled returns the numbers of the pictures whose result is missing or wrong.
func unlabelled(l *harness.Lab, n int) (wrong []int) {
	for i := range n {
		if text, _ := os.ReadFile(filepath.Join(l.Dir, fmt.Sprintf("%03d.txt", i))); string(text) != fmt.Sprint("PICTURE ", i) {
			wrong = append(wrong, i)
		}
	}
	return wrong
}

const label = `tr a-z A-Z < "$f" > "$(basename "$f" .jpg).txt"`

// A batch meets a bad file, and is later drained from its machine in the middle of another.
func TestProcBatchRepeatsOnlyTheItemInHand(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	pictures(l, 12)
	home := l.Leader()
	l.Write(filepath.Join(l.Dir, "job.yaml"), l.File("label", `shards: {files: ["in/*.jpg"], size: 12}
results: ["*.txt"]
parallelism: 1
retry: {attempts: 1}
placement: {require: ["node!=`+home.Name+`"]}`, `while f=$(lanjobs task next); do
  echo "$f" >> "$GATE.begun"
  case $f in *003*) exit 3;; *007*) [ "$LANJOBS_ATTEMPT" != 1 ] || { say start; sleep 600; };; esac
  `+label+`
done`))
	id := l.Must(home, "submit", "job.yaml", "-q")
	on := l.Node(l.Starts("label", 1, harness.Patience)[0].Node)
	if got := l.Job(home, id).Items; got.Succeeded != 6 || got.Failed != 1 || got.Active() != 1 || got.Pending != 4 {
		t.Errorf("at the eighth item: %+v", got)
	}
	on.Kill(syscall.SIGKILL) // the task goes on, and so does its position
	on.Restart()
	l.Must(home, "node", "drain", on.Name)
	l.Ends(home, id, task.JobFailed, harness.Patience)
	l.CLI(home, "", "get", id)
	begun := strings.Fields(strings.NewReplacer("in/0", "", ".jpg", "").Replace(repo.ReadText(t, l.Gate("label")+".begun")))
	if got := fmt.Sprint(begun, unlabelled(l, 12)); got != "[00 01 02 03 04 05 06 07 07 08 09 10 11] [3]" {
		t.Errorf("begun, and without a result: %s", got)
	}
	if dead := l.Must(home, "show", id, "--dead"); !strings.Contains(dead, "in/003.jpg") {
		t.Error(dead)
	}
}

func TestProcBatchAsArgumentsFindsItsBadItem(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	pictures(l, 12)
	_, said, code := l.CLI(l.Nodes[0], "", "run", "--each", "in/*.jpg", "--size", "6", "--results", "{/.}.txt", "--",
		"sh", "-c", `for f in {+}; do [ "$f" = in/008.jpg ] || `+label+`; done`)
	if wrong := unlabelled(l, 12); code != 1 || fmt.Sprint(wrong) != "[8]" || !strings.Contains(said, `"008.txt" matches no file`) {
		t.Errorf("exit %d, without a result: %v\n%s", code, wrong, said)
	}
}

func TestProcListPassesMachinesThatLackItsProgram(t *testing.T) {
	t.Parallel()
	l := harness.Cluster(t)
	pictures(l, 12)
	home, bin := l.Leader(), t.TempDir()
	if err := os.Symlink("/bin/cp", bin+"/convert-it"); err != nil {
		t.Fatal(err)
	}
	line := []string{"run", "--each", "in/*.jpg", "--results", "{/.}.png", "--", "convert-it", "{}", "{/.}.png"}
	_, said, code := l.CLI(home, "", line...)
	triesOthers := strings.Contains(said, "does not have the program convert-it, so other machines are tried.")
	givesUp := strings.Contains(said, "does not have the program convert-it, and no other machine")
	if code != 1 || !triesOthers || !givesUp {
		t.Errorf("without the program: exit %d\n%s", code, said)
	}
	l.Must(home, "node", "label", home.Name, "env.TOOLS="+bin)
	for _, n := range l.Others(home) {
		l.Must(home, "node", "label", n.Name, "env.TOOLS=/nowhere")
	}
	l.Must(home, slices.Insert(line, 1, "--set", "env.PATH=${TOOLS}:${PATH}")...)
	if made, _ := filepath.Glob(l.Dir + "/*.png"); len(made) != 12 {
		t.Errorf("%d results", len(made))
	}
}

// TestBatchSpeed prints how long 300 small files take with a start-up of 5 s, as batches and cut into six parts by hand.
func TestBatchSpeed(t *testing.T) {
	if os.Getenv("LANJOBS_BENCH") != "batches" {
		t.Skip("a benchmark: make bench")
	}
	l := harness.Cluster(t)
	pictures(l, 300)
	const work = "sleep 0.2; " + label
	var took [2]time.Duration
	for i, job := range []string{
		"shards: 6\nfiles: ['in/*.jpg']\nrun: sleep 5; for f in $(ls in/*.jpg | awk \"NR % 6 == $LANJOBS_SHARD\"); do " + work + "; done",
		"shards: {files: ['in/*.jpg'], size: 50}\nrun: sleep 5; while f=$(lanjobs task next); do " + work + "; done",
	} {
		l.Write(filepath.Join(l.Dir, "job.yaml"), "name: label\nresults: ['*.txt']\n"+job+"\n")
		l.Command("sh", "-c", "rm -f "+l.Dir+"/[0-9]*.txt")
		begin := time.Now()
		l.Must(l.Nodes[0], "run", "job.yaml")
		if took[i] = time.Since(begin); len(unlabelled(l, 300)) > 0 {
			t.Fatalf("without a result: %v", unlabelled(l, 300))
		}
	}
	fmt.Printf("300 files, cut by hand %.1f s, as batches %.1f s: %.2f times as long\n", took[0].Seconds(), took[1].Seconds(), took[1].Seconds()/took[0].Seconds())
}

func TestProcListWithFewGoodItemsWarnsAndGoesOn(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	const script = `cat > work.sh <<'END'
for i; do [ $i = 237 ] || [ $i = 262 ] || exit 1; done
until [ -e go ]; do sleep 0.1; done; echo "$@"
END
: > said; seq 300 | lanjobs run --name few --lines - --size 2 -k -- sh work.sh {+} > good 2> said &
until grep -q 'nearly all' said; do kill -0 $! || exit; sleep 0.1; done
lanjobs status | grep -c 'nearly all'; lanjobs show few --why | grep -c 'nearly all'
touch go; wait $!; echo $?; cat good; cat said >&2`
	checkScripts(l, "", []scriptCase{{script, "1\n1\n1\n237\n262\n", "stop it: lanjobs cancel"}})
}

//go:build e2e && linux

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
)

// inShell returns what a script prints in the lab's folder. Its lanjobs uses a member, and keeps temporary files in ./tmp.
func inShell(l *harness.Lab, n *harness.Member, script string) string {
	l.T.Helper()
	out, code := l.Command("env", "-C", l.Dir, "LANJOBS_DATA_DIR="+n.Dir, "PATH="+filepath.Dir(l.Exe)+":"+os.Getenv("PATH"), "TMPDIR="+l.Dir+"/tmp",
		"bash", "-c", "mkdir -p tmp; ("+script+") 2>stderr || { cat stderr; exit 1; }")
	if code != 0 {
		l.T.Errorf("%s: %.2000s", script, out)
	}
	return out
}

func TestProcPipesGiveTheBytesOfADirectRun(t *testing.T) {
	t.Parallel()
	systemtest.NeedPrograms(t, "parallel")
	l := harness.Cluster(t)
	l.RandomFile("in", 1_000_000)
	for ours, theirs := range map[string]string{
		"cat in | lanjobs run --stdin -- gzip":                     "cat in | gzip",
		"cat in | lanjobs run --stdin -- head -c 9":                "head -c 9 in",
		"cat in | lanjobs run --pipe --block 200K -- gzip":         "cat in | parallel --pipe -k --block 200K gzip",
		"yes | head -9 | lanjobs run --pipe --block 4 -- wc":       "yes | head -9 | parallel --pipe -k --block 4 wc",
		": | lanjobs run --pipe -- wc":                             ": | wc",
		"lanjobs run --each in --set stdin=item -- sh -c cksum {}": "cksum <in",
		"echo exit 1 >s; lanjobs run --name u --pipe -- sh s <in; echo cat >s; lanjobs retry u --update --wait >&2; lanjobs logs u -k": "cat in",
	} {
		if got, want := inShell(l, l.Node("b"), ours+" && ls tmp"), inShell(l, l.Node("b"), theirs); got != want {
			t.Errorf("%s: %.200q, want %.200q", ours, got, want)
		}
	}
}

// Each task has printed a part of its block when the machine of one is switched off.
func TestProcPipeSurvivesALostMachine(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{"--stdin", "--pipe --block 100K"} {
		t.Run(flags, func(t *testing.T) {
			t.Parallel()
			l := harness.Cluster(t)
			in, got := l.RandomFile("in", 1_000_000), make(chan string, 1)
			l.Write(filepath.Join(l.Dir, "half.sh"), "LEDGER="+l.Ledger.Path+"\n"+harness.Say+
				"dd bs=999 count=1; say start; until [ -e "+l.Gate("half")+" ]; do sleep 0.1; done; cat")
			go func() {
				got <- inShell(l, l.Node("a"), "lanjobs run --timeout 5m --name half --require node!=a --set lease.ttl=10s "+flags+" -- sh half.sh <in")
			}()
			l.Node(l.Starts("half", 1, time.Minute)[0].Node).Poweroff()
			l.Open("half")
			if out := <-got; out != string(in) {
				t.Errorf("%d bytes have become %d others", len(in), len(out))
			}
		})
	}
}

func TestProcEachItemHasARecord(t *testing.T) {
	t.Parallel()
	systemtest.NeedPrograms(t, "python3")
	l := harness.Cluster(t)
	b := l.Node("b")
	example := regexp.MustCompile("(?s)```python\n([^`]*)```\\s+```text\n(.*?)```").FindStringSubmatch(repo.ReadText(t, repo.Root, "docs/guides/pipes.md"))
	l.Write(filepath.Join(l.Dir, "grid.py"), example[1])
	if got := inShell(l, b, "python3 grid.py"); got != example[2] {
		t.Errorf("the example prints:\n%s", got)
	}

	out, diag, code := l.CLI(b, "1\n2\n3\n4\n5\n", "run", "--name", "odd", "--lines", "-", "--size", "2", "-o", "json", "--",
		"sh", "-c", `printf '"\033\377'; echo "$*" >&2; [ "$1" != 5 ]`, "sh", "{+}")
	var got string
	for line := range strings.Lines(out) {
		var r struct {
			follow.Record
			Bytes  []byte `json:"stdout_base64"`
			Stderr string
		}
		if err := json.Unmarshal([]byte(line), &r); err != nil || r.NodeName == "" || r.ExitCode == nil {
			t.Fatalf("%v: %s", err, line)
		}
		got += strings.Join([]string{r.Item, r.State, string(r.Bytes), r.Stderr}, ",") + ";"
	}
	if want := "1,succeeded,\"\033\377,1 2\n;2,succeeded,,;3,succeeded,\"\033\377,3 4\n;4,succeeded,,;5,failed,\"\033\377,5\n;"; got != want || code != 1 {
		t.Errorf("exit %d, %q: %s", code, got, diag)
	}
	if later := inShell(l, b, "lanjobs logs odd -o json"); later != out {
		t.Errorf("logs prints:\n%s", later)
	}
	if got := inShell(l, b, "export LANJOBS_FORMAT=json; lanjobs run -- echo a && lanjobs logs echo"); got != "a\na\n" {
		t.Errorf("with LANJOBS_FORMAT: %q", got)
	}
}

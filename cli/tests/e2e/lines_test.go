//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

// finish runs a line to its end.
func finish(l *harness.Lab, dir, line string) (stdout, stderr string, code int) {
	l.T.Helper()
	c := typeLine(l, l.Nodes[0], dir, line)
	_ = c.Wait() // the exit code says it
	return c.out.String(), c.diag.String(), c.ProcessState.ExitCode()
}

// Each line shows a case in which a release has once lost a result, failed a job or printed twice.
func TestProcRepairedLinesStayRight(t *testing.T) {
	t.Parallel()
	files := fstest.MapFS{
		"passes-on.yaml": {Data: []byte(`name: passes-on
retry: {attempts: 1}
stages:
  - name: render
    files: [site]
    shards: 3
    success: {at_least: 2}
    results: ["site/*"]
    run: test "$LANJOBS_SHARD" != 1 && echo final > site/index.html
  - {name: pack, files: {from: render}, results: [packed], run: cat site/* > packed}
`)},
		"dead-link.yaml": {Data: []byte(`name: dead-link
stages:
  - name: read
    shards: {files: ["*day.list"]}
    shard_key: "links-${LANJOBS_ITEM}"
    run: lanjobs task output link "$(cat "$LANJOBS_ITEM")"
  - name: fetch
    shards: {from: read.link}
    success: {at_least: 80%}
    run: test "$LANJOBS_ITEM" != dead || exit 65
  - {name: publish, run: echo published >> "$HERE/published"}
`)},
		"tidy-docs": {Data: []byte(`for file; do
  if grep -q broken "$file"; then exit 1; fi
  if grep -q untidy "$file"; then echo fine > "$file"; fi
  echo "checked $file"
done
`)},
	}
	const fetchLinks = `lanjobs run dead-link.yaml --set env.HERE="$PWD"`
	l := harness.NewLab(t)
	l.Found("a")
	for _, c := range []struct{ line, prints string }{
		{`mkdir site; echo plain > site/style.css; echo draft > site/index.html; lanjobs run passes-on.yaml && cat packed site/index.html`, "final\nplain\ndraft\n"},
		{`printf '%s\n' 1 2 3 4 dead > monday.list; ` + fetchLinks + ` && echo 5 > tuesday.list && ` + fetchLinks + ` && cat published`, "published\npublished\n"},
		{`echo /docs/start | lanjobs run --lines - --results {}.html -- sh -c 'mkdir -p docs; echo page > ".$1.html"' sh {} && cat docs/start.html`, "page\n"},
		{`echo fine > 1.doc; echo untidy > 2.doc; echo broken > 3.doc; lanjobs run -k --each '*.doc' --size 3 -- sh tidy-docs {+} | grep -c 1.doc; echo $?; cat 2.doc`, "1\n1\nfine\n"},
	} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		if printed, said, code := finish(l, dir, c.line); printed != c.prints || code != exit.Done {
			t.Errorf("%s\nprinted %q with exit code %d, want %q: %s", c.line, printed, code, c.prints, said)
		}
	}
}

// keyedLines submit a job with the key $KEY. After their change, they describe another job.
var keyedLines = []struct{ line, change string }{
	{`lanjobs submit film clip.mov --key $KEY`, `echo longer >> clip.mov`},
	{`lanjobs submit film clip.mov crf=$(cat n) --key $KEY`, `echo 29 > n`},
	{`lanjobs submit blender scene.blend frames=1-$(cat n) --key $KEY`, `echo 29 > n`},
	{`lanjobs run --detach --set idempotency_key=$KEY -- du -s data $(cat flags)`, `echo -k > flags`},
	{`lanjobs run --detach --set idempotency_key=$KEY -- sh work.sh`, `echo : other > work.sh`},
	{`lanjobs run --detach --set idempotency_key=$KEY --each 'data/*' -- wc`, `echo 3 > data/c`},
	{`seq $(cat n) | lanjobs run --detach --set idempotency_key=$KEY --lines - -- echo`, `echo 29 > n`},
	{`lanjobs submit job.yaml --key $KEY --set env.N=$(cat n)`, `echo 29 > n`},
	{`lanjobs submit job.yaml --key $KEY`, `echo 'timeout: 1h' >> job.yaml`},
}

func TestProcKeysSurviveAnUpgrade(t *testing.T) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{"clip.mov": "video", "scene.blend": "scene", "n": "28", "flags": "", "work.sh": ":", "data/a": "1", "data/b": "22",
		"job.yaml": "name: j\nrun: echo\n"} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	harness.EachCommit(t, harness.Mixing(t), func(t *testing.T, commit string) {
		l := harness.NewLab(t)
		today := l.Exe
		l.Exe = harness.Release(t, commit).Exe
		l.Found("a")
		dirs, jobs := make([]string, len(keyedLines)), make([]string, len(keyedLines))
		submit := func(i int, before string) (string, string, int) {
			return finish(l, dirs[i], fmt.Sprintf("KEY=k%d; %s; %s", i, before, keyedLines[i].line))
		}
		for i, c := range keyedLines {
			dirs[i] = t.TempDir()
			if err := os.CopyFS(dirs[i], files); err != nil {
				t.Fatal(err)
			}
			job, said, code := submit(i, ":")
			if code != exit.Done {
				t.Fatalf("%s\nhas the exit code %d with the release: %s", c.line, code, said)
			}
			jobs[i] = job
		}

		a := l.Node("a")
		a.Kill(syscall.SIGTERM)
		a.Wait()
		l.Exe = today
		a.Restart()
		l.WaitFor(harness.Patience, "the node leads", func() bool { return l.Status(a).Health == "healthy" })

		for i, c := range keyedLines {
			if job, said, code := submit(i, ":"); job != jobs[i] || code != exit.Done {
				t.Errorf("%s\ngave %q, and after the upgrade %q with exit code %d: %s", c.line, jobs[i], job, code, said)
			}
			if _, said, code := submit(i, c.change); code != exit.Conflict {
				t.Errorf("%s\nhas the exit code %d after %s: %s", c.line, code, c.change, said)
			}
		}
	})
}

// A script can finish although the kernel kills a program for lack of memory: by itself if that program is not its own, or else with on_oom.
func TestProcScriptsOutliveAKillForMemory(t *testing.T) {
	t.Parallel()
	systemtest.NeedPrograms(t, "perl")
	const big = `sh -c "echo 1000 > /proc/self/oom_score_adj; exec dd if=/dev/zero of=/dev/null bs=900M count=1"`
	const fallback = `lanjobs run --set retry.attempts=1 $FLAGS -- sh -c '` + big + ` 2>/dev/null || echo frugal' | tail -n 1`
	// The task has a large child, which ends just after the kernel has killed another program.
	const bystander = `(until [ -e began ]; do sleep 0.1; done; $ENTER ` + big + `; touch gone) &
lanjobs run -- sh -c 'perl -e "\$x = 1 x 3e7; select undef, undef, undef, 1; open F, q(>began); select undef, undef, undef, 0.1 until -e q(gone)"; echo sent >> mails' && tail -n 1 mails`
	l := harness.NewLab(t)
	memory, err := l.LimitMemory(filepath.Base(l.Dir), 400)
	if err != nil {
		t.Skipf("needs a control group with a memory limit: %v", err)
	}
	l.Add("a", fmt.Sprint("127.0.0.1:", l.Port)).Wrap = memory.Enter()
	l.Start()
	enter := "enter() { " + strings.Join(task.Map(memory.Enter(), harness.ShellQuote), " ") + ` "$@"; }; ENTER=enter; `
	for _, c := range []struct {
		script, prints string
		code           int
	}{{enter + bystander, "sent\n", exit.Done}, {fallback, "frugal\n", exit.Bad}, {"FLAGS='--set on_oom=continue'; " + fallback, "frugal\n", exit.Done}} {
		printed, said, code := finish(l, t.TempDir(), c.script)
		if code != c.code || code == exit.Done && printed != c.prints {
			t.Errorf("%s\nprinted %q with exit code %d, want %q and %d: %s", c.script, printed, code, c.prints, c.code, said)
		}
	}
}

func TestProcADetachedJobSaysWhatTiesItToItsMachine(t *testing.T) {
	t.Parallel()
	m := machinesApart(t)
	folder := func(notes string) fstest.MapFS {
		// A task ends only after b has run one.
		work := fmt.Sprintf(`[ $LANJOBS_NODE != b ] || touch %[1]s; until [ -e %[1]s ]; do sleep 0.1; done`, m.Gate("b"))
		return fstest.MapFS{"work.sh": {Data: []byte(work)}, "notes.txt": {Data: []byte(notes)}}
	}
	const line = `seq 6 | lanjobs run --workdir . --detach --lines - -- sh work.sh {}`

	dir := m.folder(t, folder("buy milk"), folder("same"))
	job, said, _ := finish(m.Lab, dir, line)
	_, free, hasAdvice := strings.Cut(said, string(report.UseOwnCopies)+": ")
	if !strings.Contains(said, "notes.txt") || !hasAdvice {
		t.Fatalf("run names no file, or no command: %s", said)
	}
	if _, said, code := finish(m.Lab, dir, strings.SplitN(free, "\n", 2)[0]); code != exit.Done {
		t.Fatalf("%s\nhas the exit code %d: %s", free, code, said)
	}
	m.Ends(m.Node("a"), strings.TrimSpace(job), task.JobSucceeded, harness.Patience)

	if _, said, _ := finish(m.Lab, m.folder(t, folder("same"), folder("same")), line); strings.Contains(said, "sleeps") {
		t.Errorf("with the same files, run says: %s", said)
	}
}

//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest"
)

// writeOnLaptop writes the program on-laptop into a folder. It runs a command through a login, and shows it ./laptop in place of the
// current folder.
func writeOnLaptop(l *harness.Lab, bin string) {
	p := login(l, "laptop", "operator", l.Nodes[0], l.Nodes[0])
	script := fmt.Sprintf(`#!/bin/sh
unset LANJOBS_DATA_DIR
export XDG_CONFIG_HOME=%[1]s/config XDG_DATA_HOME=%[1]s/data LANJOBS_NODES_DIR=%[1]s
[ "$(id -u)" = 0 ] || user=--map-root-user
exec unshare $user --mount sh -ec 'mount --bind laptop "$PWD"; cd "$PWD"; exec "$@"' sh "$@"
`, p.dir)
	if err := os.WriteFile(filepath.Join(bin, "on-laptop"), []byte(script), 0o755); err != nil {
		l.T.Fatal(err)
	}
}

// scriptCase is a script for bash, what it prints, and a part of its standard error.
type scriptCase struct{ script, prints, says string }

// checkScripts runs each script in a new folder, all at the same time.
func checkScripts(l *harness.Lab, prelude string, cases []scriptCase) {
	var running []*typed
	for _, c := range cases {
		running = append(running, typeLine(l, l.Nodes[0], l.T.TempDir(), prelude+c.script))
	}
	for i, c := range cases {
		got := running[i]
		if err := got.Wait(); err != nil || got.out.String() != c.prints || !strings.Contains(got.diag.String(), c.says) {
			l.T.Errorf("%s\nprinted %q, want %q and the message %q: %v\n%s", c.script, &got.out, c.prints, c.says, err, &got.diag)
		}
	}
}

func TestProcAWordThatMayBeNoPathCancelsNoJob(t *testing.T) {
	t.Parallel()
	systemtest.NeedPrograms(t, "unshare")
	for _, machines := range []string{"a", "a b"} {
		t.Run(machines, func(t *testing.T) {
			t.Parallel()
			l := harness.NewLab(t)
			l.Found(strings.Fields(machines)...)
			writeOnLaptop(l, l.Dir)
			const note, refusal = "differ least", "does not have the same"
			checkScripts(l, `mkdir laptop; run() { `+l.Dir+`/on-laptop lanjobs run --workdir . "$@"; }; `, []scriptCase{
				{`touch laptop/x; run -- sh -c 'echo a.b | cut -d . -f 1'`, "a\n", note},
				{`mkdir mnt laptop/mnt; touch mnt/video; run --workdir $PWD/mnt -- find . -type f`, "./video\n", note},
				{`mkdir mnt laptop/mnt; touch mnt/video; run -- ls $PWD/mnt`, "video\n", note},
				{`touch laptop/{test,a.txt,b.py}; run -- echo test a.txt '*.py'`, "test a.txt *.py\n", note},
				{`echo 1 > log; echo 2 > laptop/log; run --shards 3 -k -- echo log`, "log\nlog\nlog\n", note},
				{`echo 1 > log; echo 2 > laptop/log; lanjobs logs -f $(run --detach -- echo log)`, "log\n", ""},
				{`mkdir laptop/2; seq 3 | run --lines - -k -- echo`, "1\n2\n3\n", ""},
				{`echo : old > w; echo : new > laptop/w; run -- sh w; echo $?`, "1\n", refusal},
				{`echo old > a.txt; echo new > laptop/a.txt; run -- grep . a.txt; echo $?`, "1\n", refusal},
				{`touch laptop/x; run -- cat ./x; echo $?`, "1\n", refusal},
			})
		})
	}
}

func TestProcRetryOfASubmittedJobHasTheJobsExitCode(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("a")
	const prelude = `echo "name: j$$" > j.yaml; cat >> j.yaml <<'END'
retry: {attempts: 1}
results: [a, b]
run: test $LANJOBS_ATTEMPT -ge 2; echo new | tee a > b
END
retry() { lanjobs $1 j.yaml $2 >&2; lanjobs retry j$$ --wait >&2; echo $?; }; `
	checkScripts(l, prelude, []scriptCase{
		{`echo old > a; retry submit --wait; cat a b; lanjobs get j$$ --force >&2; cat a`, "0\nold\nnew\nnew\n", "a: a different file"},
		{`mkdir a; retry submit --wait; cat b`, "0\nnew\n", "--into"},
		{`retry submit --wait; cat a; lanjobs show j$$ -o json | grep '"fetched"' || echo kept`, "0\nnew\nkept\n", ""},
		{`echo old > a; retry run; cat a`, "7\nold\n", "a: a different file"},
		{`echo old > a; retry run --upload; cat a`, "7\nold\n", "a: a different file"},
		{`echo old > a; lanjobs get $(lanjobs run --detach j.yaml) --wait >&2; lanjobs retry j$$ --wait >&2; echo $?; cat a`, "7\nold\n", "a: a different file"},
		{`lanjobs get $(lanjobs run --detach j.yaml) --wait >&2; lanjobs retry j$$ --update --set timeout=1h --wait 2>&1 | grep -c ': timeout has changed'
echo old > a; lanjobs retry j$$ --all --yes --wait >&2; echo $?`, "1\n7\n", "a: a different file"},
	})
}

func TestProcAnOldCopyLeavesTheWorkToOthers(t *testing.T) {
	t.Parallel()
	m := machinesApart(t)
	writeOnLaptop(m.Lab, m.Dir)
	project := func(rate string) fstest.MapFS {
		return fstest.MapFS{"main.sh": {Data: []byte(". ./lib")}, "lib": {Data: []byte("echo " + rate + "\n")}}
	}
	onLaptop := "mkdir laptop; cp lib laptop; " + m.Dir + "/on-laptop "
	for _, line := range []string{
		"seq 6 | lanjobs run --workdir . --lines - -k -- sh main.sh",
		// No machine has the same ".", and lib must choose anyway.
		"lanjobs logs -f $(" + onLaptop + "lanjobs run --workdir . --detach --shards 6 -- grep . lib)",
	} {
		c := typeLine(m.Lab, m.Nodes[0], m.folder(t, project("new"), project("old")), line)
		if err := c.Wait(); err != nil || strings.Count(c.out.String(), "new") != 6 {
			t.Errorf("%s\nprinted %q: %v\n%s", line, &c.out, err, &c.diag)
		}
	}
}

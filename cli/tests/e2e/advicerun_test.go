//go:build e2e && linux

package e2e

import (
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/cli/terminal/report"
)

const (
	emptyResults = twoInputs + `mkdir out; touch out/a.txt; cp "in/it's b.txt" out; `
	staysEmpty   = eachInput + `--sync -- cp {} out/{/} && test ! -s out/a.txt`
	marking      = `lanjobs run --force --each a --results {} `
	ownPython    = `mkdir -p env/bin; printf '#!/bin/sh\necho mine\n' > env/bin/python3; chmod +x env/bin/python3; `
)

// runScenes are the scenes for notes and refusals of run and submit. Those that need no machine are in cli/tests/commands/advicerun_test.go.
func runScenes() []adviceScene {
	return []adviceScene{
		{kind: report.WriteList, name: "no dashes", line: `lanjobs run -k echo got {} ::: one 't wo'`, goal: `grep -q 'got t wo' printed`},
		{kind: report.WriteList, name: "a table", answer: "n\n", line: `lanjobs run -k -- echo got ::: a b ::: 1 2`, goal: `grep -q 'got b 1' printed`},
		{kind: report.LongList, answer: "n\n", setup: `mkdir in; touch in/{1..60}.a in/other.a`, pipe: `echo in/7.a`,
			line: `lanjobs run --results '{}.b' -- cp {} {}.b ::: in/[1-9]*.a < /dev/tty`, goal: `test -e in/7.a.b`},
		{kind: report.MeantProgram, name: "a script, with a flag that run has too", setup: `printf '#!/bin/sh\necho "got $1"\n' > x.sh; chmod +x x.sh`,
			line: `lanjobs run x.sh -v`, goal: `grep -q 'got -v' printed`},
		{kind: report.EachInput, setup: twoInputs + `printf '%s\n' 'name: cat' 'params: {input: {type: file}}' 'run: cat "$LANJOBS_PARAM_INPUT"' > cat.yaml`,
			line: `lanjobs run cat.yaml in/*`, goal: `cat in/* | cmp - printed`},
		{kind: report.OutputAlone, line: `lanjobs run --shards 2 --workdir '' -- echo x > data`, goal: `printf 'x\nx\n' | cmp - data`},
		{kind: report.UseOwnPython, name: "the program", setup: ownPython, exports: `export VIRTUAL_ENV=$PWD/env`,
			line: `lanjobs run --on a -- python3 -V`, goal: `grep -q mine printed`},
		{kind: report.UseOwnPython, name: "a script", setup: ownPython, exports: `export VIRTUAL_ENV=$PWD/env`,
			line: `lanjobs run --on a -- sh -c 'python3 -V'`, goal: `grep -q mine printed`},
		{kind: report.UploadFirst, setup: twoInputs, line: eachInput + `--detach -- cp {} out/{/} 2> said; cat said`, goal: `grep -q 'may now sleep' said`},
		{kind: report.ChangeTimes, answer: "n\n", setup: `mkdir there; cd there; lanjobs run --name stays --schedule 300d -- touch ran`,
			line: `lanjobs run --name stays --schedule '0 0 1 6 *' -- touch ran`,
			goal: `lanjobs schedule show stays --file | grep -F '0 0 1 6 *' && lanjobs schedule trigger stays --wait && test -e there/ran`},
		{kind: report.RemoveReplaced, name: "the same command", setup: `lanjobs run --name before --schedule 300d -- echo twice`,
			line: `lanjobs run --name after --schedule 200d -- echo twice`, goal: `! lanjobs schedule show before && lanjobs schedule show after`},
		{kind: report.RedoDoubtful, name: "a pattern", setup: emptyResults, line: eachInput + `--sync --skip-existing -- cp {} out/{/}`, goal: bothCopied},
		{kind: report.RedoDoubtful, name: "a pipe", setup: emptyResults, pipe: `ls in/*`,
			line: `lanjobs run --sync --skip-existing --each - --results 'out/{/}' -- cp {} out/{/}`, goal: bothCopied},
		{kind: report.AcceptDoubtful, name: "a file", setup: emptyResults, line: eachInput + `--sync --skip-existing -- cp {} out/{/}`, goal: staysEmpty},
		{kind: report.AcceptDoubtful, name: "a folder", setup: emptyResults + `for n in $(seq 30); do echo $n > in/$n.txt; touch out/$n.txt; done`,
			line: eachInput + `--sync --skip-existing -- cp {} out/{/}`, goal: staysEmpty},
		{kind: report.CountAsDone, setup: twoInputs + `cp -r in out`, line: eachInput + `--sync -- false`, goal: eachInput + `--sync -- false`},
		{kind: report.PassAgain, name: "--sync", setup: `echo a > a; ` + marking + `--sync -- sh -c 'echo 1 >> a'`,
			line: marking + `--sync -- sh -c 'echo 2 >> a'`, goal: `grep -q 2 a`},
		{kind: report.PassAgain, name: "retry", setup: `echo a > a; ` + marking + `--name twice -- sh -c 'echo 1 >> a'`,
			line: `lanjobs retry twice --all --yes --wait --force`, goal: `[ $(grep -c 1 a) = 2 ]`},
		{kind: report.PassAgain, name: "get", setup: `echo a > a; ` + marking + `--name later -- sh -c 'echo 1 >> a'; lanjobs retry later --all --yes; lanjobs wait later`,
			line: `lanjobs get later --force`, goal: `[ $(grep -c 1 a) = 2 ]`},
		{kind: report.ListDoubtful, setup: `mkdir in out; for n in $(seq 30); do echo $n > in/$n.txt; touch out/$n.txt; done; cp in/1.txt out`,
			line: eachInput + `--sync --skip-existing -- cp {} out/{/}`, goal: `[ $(grep -c '^in doubt' printed) = 29 ]`},
	}
}

func TestProcAdviceOfRunReachesTheGoal(t *testing.T) {
	t.Parallel()
	shared := machinesApart(t)
	newUser := func(t *testing.T) adviceUser { return adviceUser{t, shared.Lab, shared.folder(t, fstest.MapFS{}, nil)} }
	for _, scene := range runScenes() {
		t.Run(string(scene.kind)+"/"+scene.name, func(t *testing.T) {
			t.Parallel()
			newUser(t).follow(scene)
		})
	}
	t.Run("a mistyped result is told once", func(t *testing.T) {
		t.Parallel()
		user := newUser(t)
		user.must(twoInputs)
		for _, flag := range []string{"", "--sync"} {
			shown, _ := user.types(`lanjobs run ` + flag + ` --each 'in/*.txt' --results '{.}.text' -- cp {} {.}.out`)
			if strings.Count(shown, "failed: in/") != 1 || strings.Count(shown, ".text") != 1 || !strings.Contains(shown, "b.txt") {
				t.Errorf("run %s:\n%s", flag, shown)
			}
		}
	})
	t.Run("a file that is newly left out is named", func(t *testing.T) {
		t.Parallel()
		user := newUser(t)
		const line = eachInput + `--sync -- cp {} out/{/}`
		user.must(twoInputs + `touch in/A.TXT; ` + line)
		if shown, _ := user.types(line); strings.Contains(shown, "case") {
			t.Errorf("an old file is explained again:\n%s", shown)
		}
		if shown, _ := user.types(`touch in/B.TXT; ` + line); !strings.Contains(shown, "case") || !strings.Contains(shown, "in/B.TXT") {
			t.Errorf("the new file is not explained:\n%s", shown)
		}
	})
}

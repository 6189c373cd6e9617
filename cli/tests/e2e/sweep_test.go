//go:build e2e && linux

package e2e

import (
	"encoding/csv"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
)

// TestProcSweepGuide types the lines of docs/guides/sweeps.md. The second machine lacks the folder.
func TestProcSweepGuide(t *testing.T) {
	t.Parallel()
	systemtest.NeedPrograms(t, "python3")
	blocks := map[string][]string{}
	for _, block := range regexp.MustCompile("(?s)```(\\w+)\n(.*?)```").FindAllStringSubmatch(repo.ReadText(t, repo.Root, "docs/guides/sweeps.md"), -1) {
		blocks[block[1]] = append(blocks[block[1]], block[2])
	}
	summaries := []string{"4 rows up to date (4 made now).", "6 rows up to date (2 made now).", "6 rows up to date."}
	if len(blocks["sh"]) != len(summaries) {
		t.Fatalf("the guide has %d blocks to type", len(blocks["sh"]))
	}
	m := machinesApart(t)
	dir := m.folder(t, fstest.MapFS{"fit.py": {Data: []byte(blocks["python"][0])}}, nil)
	var last *typed
	for i, lines := range blocks["sh"] {
		last = typeLine(m.Lab, m.Node("a"), dir, lines)
		if err := last.Wait(); err != nil || !strings.HasSuffix(last.diag.String(), summaries[i]+"\n") {
			t.Fatalf("%s: %v\n%s", lines, err, &last.diag)
		}
	}
	table, err := csv.NewReader(strings.NewReader(repo.ReadText(t, dir, "answers.csv"))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	var fromTable string
	for _, row := range table[1:] {
		fromTable += fmt.Sprintf("{%q: %s}\n", table[0][len(row)-1], row[len(row)-1])
	}
	if want := blocks["text"][0]; last.out.String() != want || fromTable != want {
		t.Errorf("-k has printed:\n%sThe table has:\n%s", &last.out, fromTable)
	}
}

// The laws for rows are tested in package syncer. These scripts prove that lines, jobs and their output fit to them.
func TestProcRows(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port)).Wrap = []string{"sh", "-c", `exec "$@" --slots 16`, "sh"}
	l.Start()
	// A task that runs $count is counted by the next call of ran.
	const prepare = `set +o pipefail; mkdir work; log=$PWD/log; : > $log; cd work; printf 'x,y\n1,a\n2,b\n' > grid.csv
		count="echo >> $log"; ran() { echo ran $(wc -l < $log); : > $log; }
		`
	for name, test := range map[string]struct{ script, want string }{
		"edited list": {`line() { lanjobs run --sync --here --name edited -k --csv "$1" -- sh -c "$count; echo {x}{y}; echo e{x} >&2" 2>&1 | grep -v '^lanjobs\|^[0-9][0-9]:' | xargs; ran; }
			line grid.csv; lanjobs rm --yes edited > /dev/null
			printf '\xef\xbb\xbfy;x\r\nb;2\r\nc;3\r\nb;2\r\n' > grid.csv; line grid.csv
			printf 'x\ty\n1\ta\n2\tb\n' > other.tsv; line other.tsv
			printf 'x,y,z\n1,a,0\n' > grid.csv; line grid.csv`,
			"1a e1 2b e2\nran 2\n2b e2 3c e3 2b e2\nran 2\n1a e1 2b e2\nran 0\n1a e1\nran 1\n"},
		"whole row": {`line() { lanjobs run --sync --here -k --csv grid.csv --header -- echo {}; }
			line; printf 'y,x\na,1\n' > grid.csv; line; lanjobs run --sync --here --csv grid.csv --header -- echo {#}; echo $?`,
			"1,a\n2,b\na,1\n2\n"},
		"failed row": {`line() { lanjobs run --sync --here -o json --lines - -- sh -c "$count; printf '\377'; [ {} = a ]" | grep -o '"state":"[a-z]*"\|"stdout_base64":"[^"]*"' | xargs; }
			printf 'a\nb\n' | line; ran; printf 'a\nb\n' | line > /dev/null; ran; echo b | lanjobs run --sync --here --lines - -- false; echo $?`,
			"state:succeeded stdout_base64:/w== state:failed stdout_base64:/w==\nran 2\nran 1\n1\n"},
		"whole folder": {`echo "$count; mkdir -p out; echo \$1 > out/\$1; echo \$1 > \$1.log" > fit.sh
			line() { lanjobs run --sync --csv grid.csv --files . --results 'out/{x}' --reports '{x}.log' -o csv -- sh fit.sh {x}; }
			line > one.csv 2> said; ran; echo 3,c >> grid.csv; line | tee two.csv > /dev/null; ran
			cp two.csv copy.csv; rm out/2; line | grep -c '"out/'; ran; echo >> fit.sh; line > /dev/null; ran`,
			"ran 2\nran 1\n3\nran 1\nran 3\n"},
		"own files": {`echo 1 > a; echo 2 > b; line() { lanjobs run --sync -k --csv grid.csv "$@" -- sh -c "$count; cat {y}" | xargs; ran; }
			line --files {y}; echo 3 > b; line --files {y}; line --here; echo 4 > a; line --here; rm b; line --files {y}`,
			"1 2\nran 2\n1 3\nran 1\n1 3\nran 2\n4 3\nran 1\n4\nran 1\n"},
		"files that are only compared": {`mkdir lib; echo 1 | tee lib/rate a.cfg b.cfg > /dev/null
			line() { lanjobs run --sync --here -k --csv grid.csv "$@" -- sh -c "$count; cat \$(echo lib)/rate | sed s/^/{x}:/" | xargs; ran; }
			set -- --files . ; line "$@"; line "$@"; echo 3,c >> grid.csv; line "$@"; echo 2 > lib/new; echo 5 > lib/rate; line "$@"
			touch c.cfg; set -- --name own --files {y}.cfg; line "$@" > /dev/null; echo 2 > b.cfg; line "$@"`,
			"1:1 2:1\nran 2\n1:1 2:1\nran 0\n1:1 2:1 3:1\nran 1\n1:5 2:5 3:5\nran 3\n1:5 2:5 3:5\nran 1\n"},
		"own file matches the results": {`line() { echo a.txt | lanjobs run --sync --lines - --files {} --results '*.txt' -- cp {} copy.txt; cat copy.txt; }
			echo 1 > a.txt; line; echo 22 > a.txt; line`,
			"1\n22\n"},
		"own files of files": {`echo 1 | tee a.in b.in a.cfg b.cfg > /dev/null
			line() { lanjobs run --sync --each '*.in' --files {.}.cfg --results {.}.out -- sh -c "$count; cat {} {.}.cfg > {.}.out"; ran; }
			line; echo 2 > b.cfg; line; cat b.out`,
			"ran 2\nran 1\n1\n2\n"},
		"single command": {`echo "$count; cp input \$1; cat input" > make.sh; echo 1 > input; line() { lanjobs run --sync --here -- sh make.sh output input; ran; }
			line; line; echo 2 > input; line; cp -r ../work ../moved; cd ../moved; line`,
			"1\nran 1\n1\nran 0\n2\nran 1\n2\nran 0\n"},
		// lanjobs looks at the shared file before it prints a row. The next two scripts put the second row's write after and around that look.
		"outputs of a plain run": {`echo "$count; until [ \$1 = 1 -o -s $log.printed ]; do sleep 0.05; done; echo \$1 | tee \$2; echo same > \$3" > fit.sh
			line() { lanjobs run "$@" -k --csv grid.csv -- sh fit.sh {x} {x}.out all.out > $log.printed; ran; }
			line; for run in 1 2 3; do line --sync --here; done`,
			"ran 2\nran 2\nran 2\nran 0\n"},
		"shared output is empty when a row ends": {`echo same > all.out; echo "$count; echo \$1; case \$1 in
				1) until [ -e \$2 -a ! -s \$2 ]; do sleep 0.05; done;;
				2) { until [ -s $log.printed ]; do sleep 0.05; done; echo same; } > \$2;; esac" > fit.sh
			line() { lanjobs run --sync --here -k --csv grid.csv -- sh fit.sh {x} all.out 2>&1 > $log.printed | grep -o 'note: all.out changed'; ran; }
			line; line; line; rm all.out; line; line`,
			strings.Repeat("note: all.out changed\nran 2\n", 3) + "ran 2\nran 0\n"},
		// In any order, rows run again exactly if the run before has said so, and has failed.
		"shared output in any order": {`echo same > all.out; echo "$count; echo same > \$2" > fit.sh; announced=1; for run in 1 2 3 4; do
			lanjobs run --sync --here --csv grid.csv -- sh fit.sh {x} all.out 2> $log.said; code=$?; [ $(ran | grep -vc 'ran 0') = $announced ] && echo right
			announced=$(grep -c 'note: all.out changed' $log.said); [ $code = $announced ] || echo exit $code; done; cat all.out`,
			strings.Repeat("right\n", 4) + "same\n"},
		"plain run, and one more row": {`echo "$count; echo \$1 > \$1.out" > fit.sh; set -- --csv grid.csv --files . --results {x}.out -- sh fit.sh {x}
			lanjobs run "$@"; ran; echo 3,c >> grid.csv; lanjobs run --sync "$@"; ran`,
			"ran 2\nran 1\n"},
		"result is optimised in place": {`echo 1 > a.in; for run in 1 2; do
			lanjobs run --sync --each '*.in' --results {.}.out -- sh -c "$count; cp {} {.}.out"
			lanjobs run --sync --force --each '*.out' --results {} -- sh -c "$count; echo 2 >> {}"; ran; done`,
			"ran 2\nran 0\n"},
		"input is a result": {`echo 1 > data; set -- --files data --results data -- sh -c 'echo 2 >> data'
			lanjobs run --sync "$@"; echo $?; lanjobs run --sync --force "$@"; cat data; ls -A | grep -c replaced; true`,
			"1\n1\n2\n1\n"},
		"named folder": {`echo "$count; mkdir -p \$1" > make.sh; line() { lanjobs run --sync --here -- sh make.sh inbox; ran; }
			line; line; touch inbox/new; line; line`,
			"ran 1\nran 0\nran 1\nran 1\n"},
		"nothing to gain in place": {`echo 1 > a.in; touch -d yesterday a.in; for run in 1 2; do
			lanjobs run --sync --force --each '*.in' --results {} -- sh -c "$count; touch {}"; ran; done`,
			"ran 1\nran 0\n"},
		"typo and undo": {`line() { echo "$count; $1" > fit.sh; lanjobs run --sync --here -k --csv grid.csv -- sh fit.sh {x} | xargs; ran; }
			line 'echo $1'; line 'exit 1'; line 'echo $1'`,
			"1 2\nran 2\n\nran 2\n1 2\nran 0\n"},
		"report of a removed row": {`line() { lanjobs run --sync --csv grid.csv --reports 'log/{x}' -- touch log/{x} 2>&1 | grep -o 'old reports.*'; }
			line; printf 'x,y\n1,a\n' > grid.csv; line`,
			"old reports, of items that the list no longer has: log/2\n"},
		"name is used again": {`for flag in --force --sync; do for text in 1 2; do echo $text$flag > in.jpg
			lanjobs run $flag --files in.jpg --results small$flag -- cp in.jpg small$flag; done; done; cat .lanjobs-replaced/*/small*`,
			"1--force\n1--sync\n"},
		"shared folder and own file": {`mkdir set; (cd set; seq 20 | xargs touch); echo 1 | tee a b > /dev/null; printf 'dir,y\nset,a\nset,b\n' > grid.csv
			line() { lanjobs run --sync --csv grid.csv --files {dir} --files {y} --workdir '' -- sh -c "$count" sh {y}; ran; }
			line; touch set/1; line; echo 2 > b; line; echo 2 > set/7; line`,
			"ran 2\nran 0\nran 1\nran 2\n"},
		"two sweeps": {`echo "$count; echo one" > one.sh; echo "$count; echo two" > two.sh
			for script in one two one two; do lanjobs run --sync --here -k --csv grid.csv --header -- sh $script.sh; done | xargs; ran`,
			"one one two two one one two two\nran 4\n"},
		"large output": {`line() { lanjobs run --sync --here -k --csv grid.csv -- sh -c "$count; seq {x} 2000000" | cksum; }
			want=$({ seq 1 2000000; seq 2 2000000; } | cksum); [ "$(line)" = "$want" ] && [ "$(line)" = "$want" ] && ran`,
			"ran 2\n"},
		"interrupted": {`set -- run --sync --here -k --csv grid.csv -- sh -c "$count; [ {x} = 1 ] || until [ -e $log.go ]; do sleep 0.05; done; echo {y}"
			env lanjobs "$@" > first & until [ -s first ]; do sleep 0.05; done; kill $!; wait; touch $log.go; lanjobs "$@"; ran`,
			"a\nb\nran 2\n"},
		"schedule": {`echo 1 > input; lanjobs run --name nightly --schedule 300d --sync --here -- sh -c "$count; cat input" 2>&1 | grep -o 'change of input'
			for text in 1 1 2; do echo $text > input; lanjobs schedule trigger nightly --wait > /dev/null; ran; done`,
			"change of input\nran 1\nran 0\nran 1\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := typeLine(l, l.Nodes[0], t.TempDir(), prepare+test.script)
			if err := c.Wait(); err != nil || c.out.String() != test.want {
				t.Errorf("printed %q, want %q: %v\n%s", &c.out, test.want, err, &c.diag)
			}
		})
	}
}

func TestProcAnswersOfAnotherCopyAreNotRecorded(t *testing.T) {
	t.Parallel()
	m := machinesApart(t)
	script := func(text string) fstest.MapFS {
		return fstest.MapFS{"fit.sh": {Data: []byte(". ./lib.sh")}, "lib.sh": {Data: []byte("echo " + text)}}
	}
	for theirs, want := range map[string]string{"old": "old\nnew\n", "new": "new\nnew\n"} {
		c := typeLine(m.Lab, m.Node("a"), m.folder(t, script("new"), script(theirs)), "lanjobs run --sync --on b -- sh fit.sh; lanjobs run --sync --on a -- sh fit.sh")
		err := c.Wait()
		isRecorded := strings.Contains(c.diag.String(), "1 command up to date.")
		if err != nil || c.out.String() != want || isRecorded != (theirs == "new") {
			t.Errorf("b has the %s script: printed %q: %v\n%s", theirs, &c.out, err, &c.diag)
		}
	}
}

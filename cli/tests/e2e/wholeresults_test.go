//go:build e2e && linux

package e2e

import (
	"fmt"
	"testing"

	"lanjobs/cli/tests/harness"
)

func TestProcWholeResults(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port)).Wrap = []string{"sh", "-c", `exec "$@" --slots 8`, "sh"}
	l.Start()
	const prepare = `set +o pipefail; mkdir in; echo a > in/a; echo b > in/b; touch -t 202001010000 in/*
		empty() { find "$@" -type d -empty | sort | xargs; }
		`
	for name, test := range map[string]struct{ script, want string }{
		"sync makes a missing folder again without a task": {`sync() { lanjobs run -q --name again --sync --files . --each in/a --results 'out/{/}' -- sh -c "mkdir -p out; mkdir out/{/} out/{/}/refs; cp {} out/{/}; echo >> $PWD/../ran"; echo $?; }
			sync; empty out; rmdir out/a/refs; mkdir in/new; sync; empty out; wc -l < ../ran
			echo more >> in/a; touch -t 202101010000 in/a; sync; wc -l < ../ran`,
			"0\nout/a/refs\n0\nout/a/refs\n1\n0\n2\n"},
		"later stages and written files": {`printf '%s\n' 'name: stages' 'stages:' '- {name: a, results: [d], run: "mkdir -p d/e; echo 1 > d/f"}' \
				'- {name: b, files: {from: a}, run: "test -d d/e; mkdir -p w/e; echo 1 > w/f"}' > job.yaml
			lanjobs run -q job.yaml; echo $?; lanjobs get -q stages > /dev/null; empty written/b`,
			"0\nwritten/b/0/w/e\n"},
		"batch": {`mkdir -p data/{a,b}/tmp; touch data/{a,b}/f; printf '%s\n' 'name: batch' 'shards: {items: [a, b], size: 2}' 'files: ["data/{}"]' \
				'results: ["out/${LANJOBS_ITEM}"]' 'run: while i=$(lanjobs task next); do test -d data/$i/tmp; mkdir -p out/$i/e; echo 1 > out/$i/f; done' > job.yaml
			lanjobs run -q job.yaml; echo $?; empty out`,
			"0\nout/a/e out/b/e\n"},
		"a sent folder has its empty subfolders": {`mkdir in/build
			lanjobs run -q --files in -- mkdir in/build 2> /dev/null; echo $?; lanjobs run -q --files in -- mkdir -p in/build; echo $?`,
			"1\n0\n"},
		"a link that a result folder would lose": {`ln -s missing in/link
			copy() { lanjobs run --each in/ --results "$1" -- "${@:2}" 2> said; echo $?; }
			copy out cp -a {} out; grep -q 'out/link is a broken link.*tar' said && echo told; copy in.tar tar cf in.tar {}
			ln -sf a in/link; copy out cp -a {} out; grep -c 'copies of their targets: out/link' said`,
			"1\ntold\n0\n0\n1\n"},
		"a folder of results is no item": {`copy() { lanjobs run "$1" --each '*/' --results '{/}.out' -- cp -a {} {/}.out 2> said; echo $?; }
			copy --sync; copy --sync; grep -c 'left out: in.out' said; copy --force; grep -c 'left out: in.out' said; ls -d in*`,
			"0\n0\n1\n0\n1\nin\nin.out\n"},
		"too many results": {`many() { lanjobs run "$@" --each in/a --results 'out/{/}' -- sh -c 'mkdir out/{/}; cd out/{/}; seq 5001 | xargs touch' 2> said; echo $?; }
			many --sync; grep -c '^lanjobs: in/a failed.*--here' said; many --name many; { cat said; lanjobs show many; lanjobs show many --dead; } | grep 'lanjobs retry\|--failed' || true`,
			"1\n1\n1\n"},
		"a target that is up to date": {`mkdir out; echo old > out/a
			build() { echo a | lanjobs run --files . --lines - "$1" 'out/{}' -- true {} 2> said; echo $?; }
			build --results; grep -q 'did not write out/a.*--optional-results' said && echo told; build --optional-results`,
			"1\ntold\n0\n"},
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

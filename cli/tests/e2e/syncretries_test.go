//go:build e2e && linux

package e2e

import (
	"fmt"
	"testing"

	"lanjobs/cli/tests/harness"
)

// Package syncer tests what a retry does to the record of --sync. These scripts prove that the ledger, the output and the receipts fit to it.
func TestProcSyncFollowsRetries(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port)).Wrap = []string{"sh", "-c", `exec "$@" --slots 16`, "sh"}
	l.Start()
	// The task of item X waits while ../hold-X exists, fails while ../fail-X exists, and otherwise prints the file ../version.
	const prepare = `set +o pipefail; top=$PWD; mkdir work; echo first > version; cd work; printf 'x\na\nb\n' > grid.csv
		echo "echo \$1 >> $top/ran; while [ -e $top/hold-\$1 ]; do sleep 0.05; done; [ ! -e $top/fail-\$1 ] && echo \$1-\${MODE:-\$(cat $top/version)}" > t.sh
		ran() { sort ../ran | xargs; }
		reach() { until lanjobs show "$1" --shards 2> /dev/null | grep -q "$2"; do sleep 0.05; done; }
		again() { lanjobs retry "$@" --all --yes > /dev/null; }
		answers() { grep -o '[ab]-[a-z]*' "$@" | xargs; }
		`
	for name, test := range map[string]struct{ script, want string }{
		"row that is retried during its run": {`touch ../fail-a ../hold-b
			lanjobs run --name during --sync --csv grid.csv --files t.sh -o csv -- sh t.sh {x} > ../table &
			reach during/main/0 failed; rm ../fail-a; lanjobs retry during/main/0 > /dev/null; reach during/main/0 succeeded
			rm ../hold-b; wait $!; answers ../table; ran`,
			"a-first b-first\na a b\n"},
		"row that is printed already": {`touch ../hold-b; line() { lanjobs run --name printed --sync --csv grid.csv --files t.sh -k -- sh t.sh {x}; }
			line > ../out & until [ -s ../out ]; do sleep 0.05; done
			echo later > ../version; again printed/main/0; reach printed/main/0 succeeded
			rm ../hold-b; wait $! || echo $?; line | answers; ran`,
			"1\na-later b-later\na a b\n"},
		"row beside a retry that hangs": {`line() { lanjobs run --name beside --sync --csv grid.csv --files t.sh --results {x}.out -- sh -c 'sh t.sh {x} | tee {x}.out'; }
			line > /dev/null; echo later > ../version; touch ../hold-a; again beside; reach beside/main/1 succeeded
			line; answers -h *.out; rm ../hold-a; lanjobs wait beside > /dev/null; line; answers -h *.out; ran`,
			"b-later\na-first b-later\na-later\na-later b-later\na a b b\n"},
		"more time is no draft": {`line() { lanjobs run --name updated --sync --set timeout=1h --csv grid.csv --files . -o csv -- sh t.sh {x} | answers; }
			line; echo later > ../version; again updated/main/0 --update --set timeout=2h; lanjobs wait updated > /dev/null; line; ran
			again updated/main/1 --update --set env.MODE=draft; lanjobs wait updated > /dev/null; line`,
			"a-first b-first\na-later b-first\na a b\na-later b-later\n"},
		"file whose input was swapped": {`echo final | tee a > b; line() { lanjobs run --name swapped --sync --each '[ab]' --files t.sh --results {}.out -- sh -c '{ cat {}; sh t.sh {}; } > {}.out'; }
			line; echo later > ../version; mv b ../b; echo draft > b; again swapped; lanjobs wait swapped > /dev/null; mv ../b b
			line; cat *.out | xargs; ran`,
			"final a-later final b-later\na a b b b\n"},
		"file that a later job has made again": {`echo 1 | tee a > b
			line() { lanjobs run --name older --sync --each '[ab]' --files t.sh --results {}.out -- sh -c 'sh t.sh {} > {}.out' > /dev/null; }
			advice() { grep -c 'get .* --force' ../said; }
			line; first=$(lanjobs show older -o name); echo later > ../version; echo 22 > b; line
			again $first/main/0 --wait 2> ../said || echo $?; advice; lanjobs get $first 2> ../said || echo $?; advice
			line; answers -h *.out
			again $first/main/0 --wait --force 2> ../said; cat .lanjobs-replaced/*/b.out | grep -c b-later; answers -h *.out; line; answers -h *.out`,
			"7\n1\n7\n1\na-later b-later\n1\na-later b-first\na-later b-later\n"},
		"file of --sync that is older than the job": {`echo 1 > a; line() { lanjobs run --name newer "$@" --each a --files t.sh --results a.out -- sh -c 'sh t.sh a > a.out'; }
			line --sync > /dev/null; echo later > ../version; line --detach > /dev/null
			lanjobs get newer --wait 2> ../said || echo $?; grep -c 'get .* --force' ../said`,
			"7\n1\n"},
		"file that retry has delivered in place": {`echo 1 | tee a > b; touch ../fail-b
			line() { lanjobs run --name place --sync --force --each '[ab]' --files t.sh --results {} -- sh -c 'sh t.sh {} >> {}'; }
			line || echo $?; rm ../fail-b; lanjobs retry place --wait --force > /dev/null; lanjobs rm --yes place > /dev/null; line; cat a b | xargs`,
			"1\n1 a-first 1 b-first\n"},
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

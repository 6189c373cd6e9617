//go:build e2e && linux

package e2e

import (
	"fmt"
	"testing"

	"lanjobs/cli/tests/harness"
)

// The law of --sync is tested in package syncer. These scripts prove that lines, jobs and deliveries fit to it.
func TestProcFolders(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port)).Wrap = []string{"sh", "-c", `exec "$@" --slots 16`, "sh"}
	l.Start()
	// A task that runs $hold says that it has begun, and waits for the file go.
	const prepare = `set +o pipefail; mkdir in; echo a > in/a.txt; echo b > in/b.txt
		hold="touch $PWD/began; until [ -e $PWD/go ]; do sleep 0.05; done"
		await() { until [ -e "$1" ]; do sleep 0.05; done; }
		`
	for name, test := range map[string]struct{ script, want string }{
		"typed": {`line() { lanjobs run --name typed --sync --into there --each 'in/*' --results 'out/*' "$@" -- sh -c 'grep -v bad {} > out/{/}'; }
			echo bad > in/c.txt; echo odd > 'in/-x [1] {a,b}.txt'; echo 1 > "$(printf 'in/\377')"
			line; echo $?; rm in/c.txt "$(printf 'in/\377')"; echo new > in/a.txt
			line --dry-run | grep -v '^#'; line; cat there/out/a.txt there/out/-x*
			line --dry-run --set env.A=1 | grep -c 'command'; line --dry-run --set timeout=5m | grep -c '^run'
			mv in away; line 2>&1 | grep -c mounted; mkdir in; line 2>&1 | grep -c mounted`,
			"1\nrun in/a.txt: it has changed\nnew\nodd\n3\n0\n1\n1\n"},
		"job file": {`mkdir job; echo 1 > job/head; printf '%s\n' 'name: file' 'params: {from: {type: folder}}' 'files: [head]' 'shards: {files: ["${LANJOBS_PARAM_FROM}/*"]}' \
				'results: ["out/*"]' 'run: mkdir -p out; cat head "$LANJOBS_ITEM" > "out/$LANJOBS_ITEM_NAME"' > job/job.yaml
			line() { lanjobs run --sync --upload "$@" job/job.yaml in; }
			mkdir out; echo adopted > out/b.txt; line; echo $?; cat out/a.txt; line --skip-existing; line; echo $?; cat out/b.txt
			line --dry-run | grep -c '^run'; echo 2 > job/head; line --dry-run | grep -c '^run'`,
			"1\n1\na\n0\nadopted\n0\n2\n"},
		"whole folder": {`line() { lanjobs run --sync --local --files . --each 'in/*.txt' --results '{.}-small.txt' "$@" -- cp {} {.}-small.txt; }
			line; line --dry-run | grep -c '^run'; ls in | wc -l`,
			"0\n4\n"},
		"folder of the item, in place": {`line() { lanjobs run -q --name beside --sync --force --each "$PWD/in/*.txt" --files '{//}' --results {} "$@" -- sh -c 'echo more >> {}'; }
			line; echo c > in/c.txt; line; cat in/* | grep -c more
			echo 1 > in/notes; line 2>&1 | grep -c -e --second-pass; cat in/a.txt; line --second-pass; cat in/a.txt`,
			"3\n1\na\nmore\na\nmore\nmore\n"},
		"in place, without the record": {`line() { lanjobs run --name lost --sync --force --each 'in/*' --results {} "$@" -- sh -c 'echo more >> {}'; echo $?; }
			line; rm -r .lanjobs-sync; line; line --skip-existing; line; cat in/a.txt`,
			"0\n1\n0\n0\na\nmore\n"},
		"changes during the run": {`echo 1 | tee in/a.cfg > in/b.cfg
			lanjobs run -q --name late --sync --each 'in/*.txt' --files {.}.cfg --results {.}-small.txt -- sh -c "$hold; cp {} {.}-small.txt" 2> said &
			await began; echo c > in/c.txt; echo 22 > in/a.cfg; touch go; wait $!; echo $?; grep -o 'in/[^ ]* \(waits\|changed\)' said`,
			"1\nin/c.txt waits\nin/a.cfg changed\n"},
		"folder that arrives during the run": {`mkdir in/old; echo 1 > in/old/file
			lanjobs run -q --name folders --sync --each 'in/*/' --results '{/}.tar' -- sh -c "$hold; tar cf {/}.tar {}" 2> said &
			await began; mkdir in/new; touch go; wait $!; echo $?; grep -o 'in/[^ ]* waits\|[0-9]* waiting' said`,
			"1\nin/new waits\n1 waiting\n"},
		"input that arrives during the run": {`mkdir lib; echo 1 > lib/old; echo 1 | tee in/a.1.cfg > in/b.1.cfg
			line() { lanjobs run -q --name input --sync --each 'in/*.txt' --files lib --files '{.}.*.cfg' --results 'out/{/}' -- sh -c "$hold; cp {} out/"; }
			line 2> said & await began; echo 2 | tee lib/new > in/a.2.cfg; touch go; wait $!; echo $?; grep -o 'in/a.2.cfg, lib/new changed' said; line; echo $?`,
			"1\nin/a.2.cfg, lib/new changed\n0\n"},
		"compared input that arrives during the run": {`line() { lanjobs run -q --name compared --sync --here --files in -- sh -c "$hold"; }
			line 2> said & await began; echo c > in/c.txt; touch go; wait $!; echo $?; grep -o 'in/c.txt changed' said; line; echo $?`,
			"1\nin/c.txt changed\n0\n"},
		"input of a job file that arrives during the run": {`mkdir lib; echo 1 > lib/old
			printf '%s\n' 'name: arrival' 'files: [lib]' 'shards: {files: ["in/*"]}' 'results: ["out/*"]' "run: $hold; mkdir -p out; cp \$LANJOBS_ITEM out/" > job.yaml
			lanjobs run -q --sync job.yaml 2> said & await began; echo 2 > lib/new; touch go; wait $!; echo $?; grep -o 'lib/new changed' said`,
			"1\nlib/new changed\n"},
		"failed folder that chmod repairs": {`mkdir in/p; echo true > in/p/build
			lanjobs run --name repaired --schedule 300d --sync --each 'in/*/' --results '{/}.log' -- sh -c '{}/build && echo built > {/}.log' > /dev/null
			lanjobs schedule trigger repaired --wait > /dev/null; echo $?; chmod +x in/p/build
			lanjobs run --name repaired --dry-run --sync --each 'in/*/' --results '{/}.log' -- sh -c '{}/build && echo built > {/}.log' | grep -o 'for 1 folder\|it has changed'`,
			"1\nfor 1 folder\nit has changed\n"},
		"typed with a follower": {`printf '%s\n' 'name: mover' 'schedule: {after: moving}' "run: mv $PWD/in $PWD/gone" > mover.yaml; lanjobs submit mover.yaml > /dev/null
			lanjobs run -q --name moving --sync --each 'in/*' --results 'out/{/}' -- cp {} out/{/} 2> said; echo $?; lanjobs ls | grep -c ^mover
			$(grep -o 'lanjobs schedule trigger.*' said) --wait > /dev/null; cat gone/a.txt out/a.txt`,
			"0\n0\na\na\n"},
		"follower of a scheduled job file": {`printf '%s\n' 'name: copier' 'shards: {files: ["in/*"]}' 'results: ["out/*"]' 'run: mkdir -p out; cp "$LANJOBS_ITEM" out' > job.yaml
			follow() { printf '%s\n' 'name: sweeper' "schedule: {after: $1}" "run: mv $PWD/in $PWD/gone" > sweeper.yaml; lanjobs submit sweeper.yaml > /dev/null; }
			schedule=$(lanjobs run --sync --schedule 300d job.yaml); follow copier
			lanjobs schedule trigger $schedule --wait > /dev/null; echo $?; lanjobs logs $schedule 2>&1 | grep -c "after: $schedule"; ls | grep -c gone
			follow $schedule; lanjobs schedule trigger $schedule --wait > /dev/null; await gone; cat out/a.txt`,
			"1\n1\n0\na\n"},
		"follower gets the newest job": {`line() { lanjobs run -q --name newest --sync --each in/a.txt --results 'out/{/}' -- cp {} out/{/}; }; line
			printf '%s\n' 'name: publish' 'schedule: {after: newest}' "run: echo \$LANJOBS_AFTER_JOB_ID > $PWD/id" > publish.yaml; lanjobs submit publish.yaml > /dev/null
			echo newer > in/a.txt; line; lanjobs schedule trigger publish --wait > /dev/null
			lanjobs get "$(cat id)" --into byid > /dev/null; lanjobs get newest --into byname > /dev/null; cat byid/out/a.txt byname/out/a.txt`,
			"newer\nnewer\n"},
		"bytecode is not compared": {`for i in 1 2; do
				lanjobs run -q --name bytecode --sync --here --files in -- sh -c 'mkdir -p in/__pycache__; echo >> in/__pycache__/m.pyc'; echo $?
			done; wc -l < in/__pycache__/m.pyc`,
			"0\n0\n1\n"},
		"input that the command writes": {`lanjobs run -q --name writer --sync --here --files in -- sh -c 'echo > in/log' 2>&1 | grep -c 'write it elsewhere'`,
			"1\n"},
		"way back to the originals": {`for mark in 1 2; do
				lanjobs run -q --name back --sync --force --each in/a.txt --results {} -- sh -c "echo $mark >> {}" 2>&1 | grep -c 'oldest dated folder'
			done; cat .lanjobs-replaced/*/in/a.txt`,
			"0\n1\na\n"},
		"schedule with a follower": {`mkdir out; echo half > out/a.txt; set -- --name watched --sync --each 'in/*' --results 'out/{/}' -- cp {} out/{/}
			printf '%s\n' 'name: follower' 'schedule: {after: watched}' "run: touch $PWD/followed" > follower.yaml
			trigger() { lanjobs schedule trigger watched --wait > /dev/null; echo $?; }
			lanjobs run --schedule 300d "$@" > /dev/null; lanjobs submit follower.yaml > /dev/null
			trigger; cat out/b.txt; lanjobs run --skip-existing "$@"; ls | grep -c followed; trigger; await followed`,
			"1\nb\n0\n0\n"},
		"folder of the item, with results": {`line() { lanjobs run --name swept --sync --each 'in/*.txt' --files '{//}' --results '{.}-*' "$@" -- sh -c 'for p in $(cat {}); do echo > {.}-$p; done'; }
			echo 1 2 > in/a.txt; line; line --dry-run | grep -c '^run'; line; line --dry-run | grep -c '^run'
			echo 1 > in/a.txt; line 2>&1 | grep -c 'note: .* made again: in/a-2\.'`,
			"2\n0\n1\n"},
		"log in the folder": {`for files in . '{//}'; do mkdir logged; cd logged; echo a > a.txt
				for i in 1 2; do lanjobs run --name logged --sync --force --files "$files" --each '*.txt' --results {} -- sh -c 'echo more >> {}' >> log 2>&1; done
			grep -c more a.txt; cd ..; rm -r logged; done`,
			"1\n1\n"},
		"folder of a row": {`for i in 1 2; do echo in | lanjobs run --name row --sync --lines - --files {} --results {}/all -- sh -c "echo >> $PWD/ran; cat {}/*.txt > {}/all"; echo $?; done; wc -l < ran`,
			"0\n0\n1\n"},
		"input that is a result": {`echo 1 > in/a.log; for i in 1 2; do
				lanjobs run -q --name own --sync --force --each in/a.txt --files '{.}.log' --results '{.}.log' --results {.}.out -- sh -c 'echo more | tee {.}.out >> {.}.log' 2>&1 | grep -c 'second pass'
			done; cat in/a.log`,
			"0\n1\n1\nmore\n"},
		"optional result in place": {`line() { lanjobs run --name optional --sync --force --each 'in/*.txt' --files '{//}' --results {.}.out --optional-results {} "$@" -- sh -c 'echo more | tee {.}.out >> {}'; }
			line; line --dry-run | grep -c '^run'; cat in/a.txt`,
			"0\na\nmore\n"},
		"interrupted": {`set -- run --name again --sync --force --each 'in/*' --results {} -- sh -c "grep -q a {} || { $hold; }; echo more >> {}"
			env lanjobs "$@" 2> said & until grep -q more in/a.txt; do sleep 0.05; done; kill $!; wait
			grep -c 'from this machine\|keep it awake' said; touch go; lanjobs "$@"; cat in/*; lanjobs ls | grep -c ^again`,
			"1\na\nmore\nb\nmore\n1\n"},
		"results are no items": {`for i in 1 2; do lanjobs run --skip-existing --each 'in/*.txt' --results '{.}-small.txt' -- cp {} {.}-small.txt; done; ls in | wc -l`,
			"4\n"},
		"changed source": {`lanjobs run --name changed --each in/a.txt --results 'out/*' -- sh -c "$hold; cp {} out/" 2> said &
			await began; echo better > in/a.txt; touch go; wait; grep -c 'a.txt has changed' said`,
			"1\n"},
		"changed in place": {`lanjobs run --name place --force --each in/a.txt --results {} -- sh -c "$hold; echo more >> {}" &
			await began; echo better > in/a.txt; touch go; wait $! || echo refused; lanjobs get place --force || cat in/a.txt`,
			"refused\nbetter\n"},
		"name used again": {`line() { lanjobs run --name reuse --sync --each 'in/*' --results 'out/{/}' "$@" -- cp {} out/{/}; }
			line; rm in/a.txt; echo second > in/a.txt; line 2>&1 | grep -c 'keeps 1 file (2 B)'; cat out/a.txt out/.lanjobs-replaced/*/a.txt
			for time in 6m soon; do line --keep-replaced $time 2>/dev/null; echo $?; done
			echo third > in/a.txt; line --keep-replaced 0; ls -A out`,
			"1\nsecond\na\n2\n2\n.lanjobs-sync\na.txt\nb.txt\n"},
		"moved": {`line() { lanjobs run --name moved --sync --each "$1/*" --results "$2/{/}" -- sh -c "echo >> $PWD/ran; cp {} $2/{/}"; }
			line in out; cp -r in copy; mkdir disk; mv out disk/text; line copy disk/text; echo $?; wc -l < ran`,
			"0\n2\n"},
		"touched in its job": {`lanjobs run --name touched --sync --each in/a.txt --results 'out/{/}' -- sh -c "$hold; cp {} out/{/}" &
			await began; chmod 600 in/a.txt; ln in/a.txt link; touch go; wait; cat out/a.txt`,
			"a\n"},
		"touched in place": {`lanjobs run --name backup --detach --each 'in/*' --results {} -- sh -c 'echo more >> {}' > /dev/null; lanjobs logs backup --follow > /dev/null
			cp -al in links; lanjobs get backup --force > /dev/null; cat in/a.txt .lanjobs-replaced/*/in/a.txt`,
			"a\nmore\na\n"},
		"blocked result": {`line() { lanjobs run --name blocked --sync --force --each 'in/*' --results 'out/{/}' -- sh -c "echo >> $PWD/ran; cp {} out/{/}"; }
			mkdir -p out/a.txt; echo mine > out/a.txt/notes; line; echo $?; line; echo $?; rm -r out/a.txt; line; cat out/*; wc -l < ran`,
			"1\n1\na\nb\n2\n"},
		"twin": {`line() { lanjobs run --name twin --skip-existing --each 'in/*' --results 'out/{/}' -- sh -c "grep -q a {} || { $hold; }; cp {} out/"; }
			line & await out/a.txt; line 2> said & until [ $(lanjobs ls | grep -c ^twin) = 2 ]; do sleep 0.05; done
			touch go; wait; grep -c 'same job is still' said`,
			"1\n"},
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

//go:build e2e && linux

package e2e

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"lanjobs/cli/terminal/report"
	"lanjobs/cli/tests/harness"
)

// adviceScene is a user who gets a next step, and follows it. Each of its scripts runs in bash, in the same new folder on the machine a.
type adviceScene struct {
	kind    report.StepKind
	name    string
	setup   string
	exports string // begins the line and the pasted step
	pipe    string // the command whose output the line reads
	line    string // provokes the step
	answer  string // typed at the terminal, if the line asks a question
	between string // what the user does before pasting
	goal    string // must succeed afterwards. The file printed has the standard output of the pasted step
	// confirms says that the pasted step asks a question, which the user answers with y.
	confirms bool
	// isAlone gives the scene a cluster of its own, because it changes a machine.
	isAlone bool
}

const (
	twoInputs  = `mkdir in; seq 2 > in/a.txt; seq 3 > "in/it's b.txt"; `
	twoFolders = `mkdir -p seq/one 'seq/t wo'; seq 2 > seq/one/1.txt; seq 3 > 'seq/t wo/1.txt'; `
	eachInput  = `lanjobs run --each 'in/*.txt' --results 'out/{/}' `
	bothCopied = `cmp in/a.txt out/a.txt && cmp "in/it's b.txt" "out/it's b.txt"`
	joinFolder = ` --results 'out/{/}.txt' -- sh -c 'cat {}/*.txt > out/{/}.txt'`
	bothJoined = `cmp seq/one/1.txt out/one.txt && cmp 'seq/t wo/1.txt' 'out/t wo.txt'`
	copyScript = `printf '#!/bin/sh\ncp "$1" "$2"\n' > copy.sh; `
	oldResults = twoInputs + `mkdir out; echo mine > out/a.txt; echo mine > "out/it's b.txt"; `
	twoOptions = `printf '%s\n' '--rate 1 --name "a b"' '--rate 2 --name c' > options; printf '#!/bin/sh\n[ $# = 4 ] && echo "got $2 $4"\n' > fit; chmod +x fit; `
	bothSplit  = `grep -q 'got 1 a b' printed && grep -q 'got 2 c' printed`
)

// adviceScenes has at least one scene for each report.StepKind. TestEveryKindOfAdviceHasAScene in cli/tests/rules checks that.
func adviceScenes() []adviceScene {
	return []adviceScene{
		{kind: report.SendFiles, name: "a program", setup: twoInputs + copyScript + `chmod +x copy.sh`,
			line: eachInput + `-- ./copy.sh {} out/{/}`, goal: bothCopied},
		{kind: report.SendFiles, name: "a program that is not executable, with --sync", setup: twoInputs + copyScript,
			line: eachInput + `--sync -- ./copy.sh {} out/{/}`, goal: bothCopied},
		{kind: report.SendFiles, name: "a script without a first line, and a list from a pipe", setup: twoInputs + `echo 'cp "$1" "$2"' > copy.sh`,
			pipe: `ls in/*`, line: `lanjobs run --each - --results 'out/{/}' -- ./copy.sh {} out/{/}`, goal: bothCopied},
		{kind: report.SendFiles, name: "arguments", setup: twoInputs + `echo . > 'any [1]'; echo 'grep -f "$1" "$2" > "$3"' > pick.sh`,
			line: eachInput + `-- sh pick.sh 'any [1]' {} out/{/}`, goal: bothCopied},
		{kind: report.SendFolder, name: "the only machine lacks the files", setup: twoInputs,
			line: `lanjobs run --on b --each 'in/*.txt' -k -- cat {}`, goal: `cat in/* | cmp - printed`},
		{kind: report.SendFolder, name: "reports", setup: `echo fine > data`,
			line: `lanjobs run --reports log -- sh -c 'cat d[a]ta > log'`, goal: `cmp data log`},
		{kind: report.SendFolder, name: "all machines", setup: `echo fine > data`,
			line: `lanjobs run --all -- cat data`, goal: `[ $(grep -c fine printed) = 2 ]`},
		{kind: report.SendItems, name: "folders", setup: twoFolders, pipe: `ls -d seq/*`, line: `lanjobs run --lines -` + joinFolder, goal: bothJoined},
		{kind: report.SendItems, name: "cells", setup: twoInputs + `(echo file; ls in/*) > table.csv`,
			line: `lanjobs run --csv table.csv --results 'out/{file/}' -- cp {file} out/{file/}`, goal: bothCopied},
		{kind: report.RunAnywhere, name: "another machine is idle", pipe: `seq 6`, line: `lanjobs run --lines - -k -- sh -c 'sleep 0.3; echo $LANJOBS_NODE' {}`,
			goal: `grep -qx b printed`},
		{kind: report.RunAnywhere, name: "no machine shares the folder", line: `lanjobs run --require node=b -- printenv LANJOBS_NODE`, goal: `grep -qx b printed`},
		{kind: report.PassVariables, name: "a variable", setup: twoInputs, exports: `export suffix=.sorted`,
			line: `lanjobs run --each 'in/*.txt' -- sh -c 'sort {} -o {}$suffix'`, goal: `test -s in/a.txt.sorted`},
		{kind: report.PassVariables, name: "functions, and a variable of one", setup: twoInputs,
			exports: `keep() { cp "$1" "${1%.txt}$suffix"; }; work() { keep "$1"; }; export -f keep work; export suffix=.kept`,
			line:    `lanjobs run --each 'in/*.txt' -- bash -c 'work {}'`, goal: `cmp in/a.txt in/a.kept`},
		{kind: report.UseOwnPath, setup: `mkdir bin; printf '#!/bin/sh\necho "got $1"\n' > bin/own-tool; chmod +x bin/own-tool; seq 2 > list`,
			exports: `PATH=$PWD/bin:$PATH`, line: `lanjobs run --lines list --on a -- own-tool {}`, goal: `grep -q 'got 2' printed`},
		{kind: report.RunBesideItems, setup: twoInputs + `mkdir other`,
			line: `cd other; lanjobs run --each "$OLDPWD/in/*.txt" --results '{.}.copy' -- cp {} {.}.copy`, goal: `cmp in/a.txt in/a.copy`},
		{kind: report.ItemsAsText, pipe: `seq 2`, line: `lanjobs run --each - -k -- echo got {}`, goal: `grep -q 'got 2' printed`},
		{kind: report.WriteList, answer: "n\n", name: "words", line: `lanjobs run -k -- echo got {} ::: one 't wo'`, goal: `grep -q 'got t wo' printed`},
		{kind: report.WriteList, answer: "n\n", name: "a file", setup: `seq 2 > list`, line: `lanjobs run -k -- echo got {} :::: list`, goal: `grep -q 'got 2' printed`},
		{kind: report.WriteList, answer: "n\n", name: "files", setup: twoInputs, line: `lanjobs run --results 'out/{/}' -- cp {} out/{/} ::: in/*.txt`, goal: bothCopied},
		{kind: report.SplitLines, name: "a command", setup: twoOptions, line: `lanjobs run --lines options -- ./fit`, goal: bothSplit},
		{kind: report.SplitLines, name: "a script", setup: twoOptions,
			line: `lanjobs run --lines options -- sh -c './fit {} > fit{#}.txt && cat fit{#}.txt'`, goal: bothSplit},

		{kind: report.ReplaceFiles, name: "run", setup: oldResults, line: eachInput + `-- cp {} out/{/}`,
			goal: bothCopied + ` && grep -rq mine .lanjobs-replaced`},
		{kind: report.ReplaceFiles, name: "get, of one task into a folder", setup: twoInputs + `mkdir -p 'my copy/out'; echo mine > 'my copy/out/a.txt'; ` +
			eachInput + `--detach -- cp {} out/{/} > id`, line: `lanjobs get $(cat id)/main/0 --wait --into 'my copy'`,
			goal: `cmp in/a.txt 'my copy/out/a.txt' && [ $(ls 'my copy/out' | wc -l) = 1 ]`},
		{kind: report.ReplaceFiles, name: "in place, after a repair of the input", setup: repairedInput("repaired", "--results {}", "{}"),
			line: `lanjobs get repaired --wait`, goal: `grep -q done in/b.txt && grep -q mended in/b.txt`},
		{kind: report.ReplaceFiles, name: "in place, after a repair of an item of a batch", setup: repairedInput("batched", "--size 2 --results {}", "{+}"),
			line: `lanjobs get batched --wait`, goal: `grep -q done in/b.txt && grep -q mended in/b.txt`},
		{kind: report.RunAndReplace, name: "no node", setup: oldResults, line: eachInput + `--local -- cp {} out/{/}`, goal: bothCopied},
		{kind: report.RunAndReplace, name: "a link out of the folder", setup: oldResults + `mv out "$PWD-out"; ln -s "$PWD-out" out`,
			line: eachInput + `-- cp {} out/{/}`, goal: bothCopied},
		{kind: report.FetchElsewhere, name: "a folder in the way", setup: twoInputs + `mkdir -p out/a.txt`,
			line: eachInput + `-- cp {} out/{/}`, goal: `cmp in/a.txt results-*/out/a.txt`},
		{kind: report.FetchElsewhere, name: "a file in the way", setup: twoInputs + eachInput + `--detach -- cp {} out/{/} > id; touch out`,
			line: `lanjobs get $(cat id) --wait`, goal: `cmp in/a.txt results-*/out/a.txt`},
		{kind: report.FetchLater, setup: twoInputs, line: interrupted(`lanjobs run --each 'in/*.txt' --results 'out/{/}' --into new -- ` + gatedCopy),
			between: openGate, goal: `cmp in/a.txt new/out/a.txt`},
		{kind: report.FetchRest, setup: twoInputs + eachInput + `--detach -- ` + gatedCopy + ` > id`, line: `lanjobs get $(cat id) --into new`,
			between: openGate, goal: `cmp in/a.txt new/out/a.txt`},
		{kind: report.FetchFailed, line: `lanjobs run -v --results half -- sh -c 'echo some > half; exit 1'`, goal: `grep -q some failed/main/0/half`},
		{kind: report.FetchWritten, line: `lanjobs run --workdir= -- sh -c 'echo trained > model'`, goal: `grep -q trained written/main/0/model`},
		{kind: report.FetchLater, name: "a run of a schedule", isAlone: true, setup: `echo '{name: making, schedule: {every: 100d}, run: echo made > r, results: [r]}' > job.yaml; lanjobs submit job.yaml`,
			line: `lanjobs schedule trigger making --wait`, goal: `grep -q made r`},
		{kind: report.FetchLater, name: "submit", setup: `echo '{name: waited, run: echo made > r, results: [r]}' > job.yaml`,
			line: `lanjobs submit job.yaml --wait`, goal: `grep -q made r`},
		{kind: report.EndAlert, setup: `printf '%s\n' 'name: mended' 'retry: {attempts: 1}' 'run: test "$A"' > job.yaml; lanjobs submit job.yaml; ` +
			eventually(`lanjobs alerts | grep -q mended`) + `; echo 'env: {A: b}' >> job.yaml`,
			line: `lanjobs submit job.yaml --wait`, goal: `lanjobs alerts | grep mended | grep -q acknowledged`},
		{kind: report.FetchSaved, line: `lanjobs get trained --into new`, goal: `grep -q saved new/checkpoint/main/0/model`,
			setup: `printf '%s\n' 'name: trained' 'retry: {attempts: 1}' 'checkpoint_files: [model]' 'run: echo saved > model; lanjobs task checkpoint; false' > job.yaml; ` +
				`lanjobs submit job.yaml --wait || :`},
		{kind: report.FetchStage, setup: twoStages("unkept"), line: `lanjobs get unkept --into new`, goal: `grep -q made new/r`},
		{kind: report.OtherTable, setup: twoStages("staged"), line: `lanjobs show staged -o csv`, goal: `grep -q prepared printed`},
		{kind: report.FetchLastGood, setup: `for code in 0 1; do lanjobs run --name good --results r -- sh -c "echo $code > r; exit $code" || :; done`,
			line: `lanjobs get good --into new`, goal: `grep -q 0 new/r`},

		{kind: report.ShowTask, name: "items", pipe: `seq 2`, line: `lanjobs run --lines - --here -- sh -c '[ {} = 1 ] || exit 7'`, goal: `grep -q 'exit 7' printed`},
		{kind: report.ShowTask, name: "one command", line: `lanjobs run --here -- sh -c 'exit 7'`, goal: `grep -q 'exit 7' printed`},
		{kind: report.ListAll, pipe: `seq 7`, line: `lanjobs run --lines - --here -- sh -c 'exit {}'`, goal: `[ $(grep -c 'exit [1-7]' printed) = 7 ]`},
		{kind: report.ListFailures, name: "no task has failed", setup: nowhere, line: `lanjobs run -v job.yaml`, goal: `grep -q 'second.*machine' printed`},
		{kind: report.ListFailures, name: "nearly all items fail", line: failingList("failing") + `; cat said`, goal: `grep -q broken printed`},
		{kind: report.Stop, name: "nearly all items fail", line: failingList("doomed") + `; cat said`, goal: `lanjobs show doomed | grep -q cancel`},
		{kind: report.ReadLog, pipe: `seq 2`, line: `lanjobs run --lines - --here -- sh -c 'echo "bad {}"; [ {} = 1 ]'`, goal: `grep -q 'bad 2' printed`},
		{kind: report.ReadLog, name: "the first attempt, while the job waits", setup: failsOnce("patient", "1h"),
			line: `lanjobs submit job.yaml --wait 2> said & ` + eventually(`grep -q See: said`) + `; lanjobs cancel patient; wait; cat said`, goal: `grep -q broken printed`},
		{kind: report.ReadLog, name: "show, after a later success", setup: failsOnce("healed", "100ms") + `; lanjobs submit job.yaml --wait`,
			line: `lanjobs show healed`, goal: `grep -q broken printed`},
		{kind: report.ReadLog, name: "logs, after a later success", setup: failsOnce("silent", "100ms") + `; lanjobs submit job.yaml --wait`,
			line: `lanjobs logs silent`, goal: `grep -q broken printed`},
		{kind: report.ReadLog, name: "a scheduled line", isAlone: true, setup: twoInputs + eachInput + `--name looped --schedule 100d -- sh -c 'echo broken {}; exit 1'`,
			line: `lanjobs schedule trigger looped --wait`, goal: `grep -q broken printed && ! grep -q retry printed`},
		{kind: report.AskWhy, line: `lanjobs run --detach --require never=true -- true`, goal: `grep -q never printed`},
		{kind: report.AskWhy, name: "get, after a failure", setup: failedJob, line: `lanjobs get $(cat id) --wait`, goal: `grep -q 'exit 3' printed`},
		{kind: report.ReadPrinted, setup: failedJob + `; lanjobs logs $(cat id) -f || :`, line: `lanjobs get $(cat id) --failed`, goal: `grep -q broken printed`},
		{kind: report.ShowState, name: "submit", setup: `echo '{name: stated, run: "true"}' > job.yaml`, line: `lanjobs submit -v job.yaml`, goal: `grep -q '^stated ' printed`},
		{kind: report.ListFailures, line: `lanjobs run -v --here -- sh -c 'echo broken; exit 3'`, goal: `grep -q broken printed`},
		{kind: report.TryAgain, line: `lanjobs run -v --here -- mv fixed done`, between: `touch fixed`, goal: eventually(`test -e done`)},
		{kind: report.TryCorrected, setup: badScript, line: `lanjobs run -v --on a --files work.sh -- sh work.sh "$PWD"`,
			between: goodScript, goal: eventually(`test -e done`)},
		{kind: report.UseCorrection, setup: badScript + `; lanjobs run --name fixme --on a --files work.sh -- sh work.sh "$PWD" || ` + goodScript,
			line: `lanjobs retry fixme --wait`, between: `:`, goal: eventually(`test -e done`)},
		{kind: report.NeedsLonger, line: `lanjobs run --name brief --here --set timeout=5s -- sh -c '[ $LANJOBS_ATTEMPT = 2 ] || sleep 600'`, goal: succeeds("brief")},
		{kind: report.GiveMoreTime, setup: `echo 'touch "$1/begun"; sleep 600' > work.sh; ` +
			`lanjobs run --detach --name slow --on a --set timeout=5m --files work.sh -- sh work.sh "$PWD"; ` + eventually(`test -e begun`) + `; echo : >> work.sh`,
			line: `lanjobs retry slow --update --set timeout=1h`, isAlone: true,
			goal: `grep -q 'is updated' printed && lanjobs retry slow --update 2>&1 | grep -q 'nothing to retry' && lanjobs cancel slow --wait`},
		{kind: report.FetchPrevious, setup: `echo '{name: frames, shards: 2, run: "echo $LANJOBS_ATTEMPT > f$LANJOBS_SHARD", results: ["f*"]}' > job.yaml; lanjobs submit job.yaml --wait`,
			line: `lanjobs retry frames/main/1`, goal: `grep -qx 1 previous/main/1/f1 && ! test -e previous/main/0`},
		{kind: report.MayCorrect, setup: badScript + `; lanjobs run --name moved --on a --files work.sh -- sh work.sh "$PWD" || rm work.sh`,
			line: `lanjobs retry moved --wait`, between: goodScript, goal: eventually(`test -e done`)},
		{kind: report.MayCorrect, name: "a job file that lacks its script", setup: `echo true > work.sh; echo '{name: lacking, retry: {attempts: 1}, run: sh work.sh}' > job.yaml`,
			line: `lanjobs submit job.yaml --wait`, between: `sed -i 's/run:/files: [work.sh], run:/' job.yaml`, goal: succeeds("lacking")},
		{kind: report.FollowNew, setup: `echo '{name: hello, run: echo hello there}' > job.yaml`, line: `lanjobs submit job.yaml`, goal: `grep -q 'hello there' printed`},
		{kind: report.Follow, line: interrupted(`lanjobs run --shards 2 --workdir '' -- sh -c "` + gate + `; echo passed"`), between: openGate, goal: `grep -q passed printed`},
		{kind: report.Stop, line: interrupted(`lanjobs run --name stopped --shards 2 --workdir '' -- sh -c "` + gate + `"`), goal: `lanjobs show stopped | grep -q cancel`},
		{kind: report.StopTwin, setup: `lanjobs run --name twin --require never=true --detach -- true > id`,
			line: `lanjobs run --name twin --require never=true --yes -- true 2> said & ` + eventually(`grep -q other said`) + `; kill $!; cat said`, goal: isCancelled},
		{kind: report.PrintTable, setup: `printf 'six\nseven\n' > list`, line: interrupted(`lanjobs run --name table --lines list -o csv -- sh -c "` + gate + `"`),
			between: openGate + `; lanjobs logs table -f`, goal: `grep -q seven printed`},
		{kind: report.PrintInOrder, name: "a task was repeated",
			line: `lanjobs run --here --set retry.attempts=2 --set retry.initial=100ms -- sh -c 'echo once; mkdir tried && exit 1; :' > out`, goal: `echo once | cmp - printed`},
		{kind: report.PrintInOrder, name: "a task was retried after its turn", line: retriedLate, goal: `printf 'fixed\nlast\n' | cmp - printed`},
		{kind: report.PrintInOrder, name: "retry", setup: `touch 1; seq 2 | lanjobs run --name ordered --here --lines - -k -- ls {} || touch 2`,
			line: `lanjobs retry ordered --wait`, goal: `seq 2 | cmp - printed`},
		{kind: report.RemakeOutput, name: "a table", isAlone: true, confirms: true, setup: lostOutput, line: `lanjobs show lost -o csv`,
			goal: `lanjobs wait lost && lanjobs show lost -o csv | grep -c answer | grep -qx 3 && wc -l < ran | grep -qx 5`},
		{kind: report.RemakeOutput, name: "ordered output", isAlone: true, confirms: true, setup: lostOutput, line: `lanjobs logs lost -k > out`,
			goal: `lanjobs wait lost && lanjobs logs lost -k | grep -c answer | grep -qx 3 && wc -l < ran | grep -qx 5`},
		{kind: report.RemakeOutput, name: "at a terminal", isAlone: true, confirms: true, setup: lostOutput, line: `lanjobs logs lost -k`,
			goal: `lanjobs wait lost && wc -l < ran | grep -qx 5`},
		{kind: report.RemakeOutput, name: "a table with a failed task", isAlone: true, confirms: true, setup: lostAndFailed, line: `lanjobs show lost -o csv`,
			goal: `lanjobs wait lost && lanjobs show lost -o csv | grep -c answer | grep -qx 3 && wc -l < ran | grep -qx 5`},
		{kind: report.RemakeOutput, name: "records with a failed task", isAlone: true, confirms: true, setup: lostAndFailed, line: `lanjobs logs lost -o json > out`,
			goal: `lanjobs wait lost && lanjobs logs lost -o json > out && wc -l < ran | grep -qx 5`},
		{kind: report.RemakeOutput, name: "ordered output after a failed task", isAlone: true, confirms: true, setup: lostAndFailed, line: `lanjobs logs lost -k > out`,
			goal: `lanjobs wait lost && lanjobs logs lost -k | grep -c answer | grep -qx 3 && wc -l < ran | grep -qx 5`},
		{kind: report.RemakeOutput, name: "the failed task is not selected", isAlone: true, confirms: true, setup: lostAndFailed, line: `lanjobs logs lost/main/1-2 -k > out`,
			goal: `! lanjobs wait lost && lanjobs logs lost/main/1-2 -k | grep -c answer | grep -qx 2 && wc -l < ran | grep -qx 4`},

		{kind: report.ChangeJob, name: "a value", setup: failedFile("valued"), line: `lanjobs retry valued code=0`, goal: succeeds("valued")},
		{kind: report.ChangeJob, name: "a key", setup: failedFile("keyed"), line: `lanjobs retry keyed --set run=true`, goal: succeeds("keyed")},
		{kind: report.MeantCorrection, setup: failedFile("corrected") + `; sed -i 's/exit/echo/' job.yaml`, line: `lanjobs retry corrected job.yaml`, goal: succeeds("corrected")},
		{kind: report.PrintJobFile, setup: failedFile("lost") + `; mv job.yaml kept`, line: `lanjobs retry lost --update`, goal: `cmp kept printed`},
		{kind: report.ChangeSchedule, isAlone: true, setup: failingSchedule("mended", `exit $((LANJOBS_PARAM_CODE + MORE))`), line: `lanjobs retry mended --update job.yaml code=0 --set env.MORE=0`,
			goal: `lanjobs schedule trigger mended --wait`},
		{kind: report.StopHanging, isAlone: true, setup: failingSchedule("hanging", `[ $LANJOBS_PARAM_CODE = 1 ] || sleep 600; test -e '$GATE'`) + `; lanjobs schedule trigger hanging code=2; ` + openGate,
			line: `lanjobs retry $(cat id)`, between: `:`, goal: succeeds("$(cat id)")},

		{kind: report.RunNow, isAlone: true, line: `lanjobs run -v --name yearly --schedule '0 0 1 6 *' -- touch ran`, goal: `test -e ran`},
		{kind: report.FetchRun, isAlone: true, setup: `printf '%s\n' 'name: yearly' 'schedule: {every: 300d}' 'run: echo made > r' 'results: [r]' > job.yaml`,
			line: `lanjobs submit job.yaml`, between: `lanjobs schedule trigger yearly --wait`, goal: `grep -q made r`},
		{kind: report.RemoveSchedule, isAlone: true, line: `lanjobs run -v --name yearly --schedule '0 0 1 6 *' -- true`, goal: `! lanjobs schedule show yearly`},
		{kind: report.ForceEachRun, name: "at the submit", isAlone: true, exports: addsForce, line: stamping,
			between: `lanjobs schedule trigger stamp --wait`, goal: `lanjobs schedule trigger stamp --wait`},
		{kind: report.ForceEachRun, name: "after a failure", isAlone: true, exports: addsForce, setup: stamping + `; lanjobs schedule trigger stamp --wait`,
			line: `lanjobs schedule trigger stamp --wait`, goal: `lanjobs schedule trigger stamp --wait`},

		{kind: report.MeantOneJob, setup: startSleeper, line: `lanjobs status $(cat id)`, goal: `grep -q pending printed`},
		{kind: report.MeantLine, line: `lanjobs run echo hello there`, goal: `grep -q 'hello there' printed`},
		{kind: report.MeantProgram, line: `lanjobs run uname`, goal: `grep -q Linux printed`},
		{kind: report.MeantSubmit, setup: `printf '{name: first, run: "true"}\n---\n{name: second, run: "true"}\n' > two.yaml`,
			line: `lanjobs run two.yaml`, goal: `lanjobs show second | grep -q succeeded`},
		{kind: report.MeantJob, name: "kill", setup: startSleeper, line: `lanjobs kill -9 $(cat id)`, goal: isCancelled},
		{kind: report.MeantJob, name: "stop", setup: startSleeper, line: `lanjobs stop $(cat id)`, goal: isCancelled},
		{kind: report.MeantCommand, name: "alone", line: `lanjobs yield`, goal: `grep -q -e --for printed`},
		{kind: report.MeantCommand, name: "with operands", isAlone: true, line: `lanjobs yield a --for 2h`, goal: `lanjobs node show a | grep -q yield`},
		{kind: report.MeantMachine, name: "pause", isAlone: true, line: `lanjobs pause a`, goal: `lanjobs node ls | grep -q drain`},
		{kind: report.MeantMachine, name: "resume", isAlone: true, setup: `lanjobs node drain a`, line: `lanjobs resume a`, goal: `lanjobs node ls | grep -q ready`},
	}
}

// The sleeper waits for a label that no machine has, so it takes no slot.
const (
	startSleeper = `lanjobs run --detach --require never=true -- sleep 600 > id`
	isCancelled  = `lanjobs show $(cat id) | grep -q cancelled`
)

// lostOutput runs three tasks, and deletes the logs of two. The logs are long, because short ones share a file.
const lostOutput = `seq 3 | lanjobs run --name lost --here --lines - -- sh -c 'echo >> ran; seq 50000; echo answer-{}' > /dev/null; ` +
	`grep -rlZ 'answer-[13]' "$LANJOBS_DATA_DIR"/*/log | xargs -0 rm`

// lostAndFailed runs three tasks. The first fails once, and the log of the last is deleted.
const lostAndFailed = `seq 3 | lanjobs run --name lost --here --lines - -- ` +
	`sh -c 'echo >> ran; [ {} != 1 ] || ! mkdir tried || exit 3; seq 50000; echo answer-{}' > /dev/null || :; ` +
	`grep -rlZ answer-3 "$LANJOBS_DATA_DIR"/*/log | xargs -0 rm`

// failedJob submits a job that fails, and leaves no result.
const failedJob = `lanjobs run --detach --results none -- sh -c 'echo broken; exit 3' > id`

// failsOnce writes a job file whose first attempt fails. The second one begins after a pause.
func failsOnce(name, pause string) string {
	return `echo '{name: ` + name + `, retry: {initial: ` + pause + `, max: 1h}, run: "[ $LANJOBS_ATTEMPT = 2 ] || { echo broken; exit 3; }"}' > job.yaml`
}

// repairedInput retries a job that changes its files in place, after a repair of the file on which it has failed.
func repairedInput(name, flags, items string) string {
	return `mkdir in; echo mended > in/a.txt; echo broken > in/b.txt; ` +
		`lanjobs run --name ` + name + ` --force --each 'in/*' ` + flags + ` -- sh -c 'for f; do grep mended $f || exit; echo done >> $f; done' sh ` + items + ` || ` +
		`echo mended > in/b.txt; lanjobs retry ` + name + ` --update`
}

// stamping schedules a line whose result differs each time. addsForce sets an editor that corrects it.
const (
	stamping  = `lanjobs run --name stamp --schedule 100d --results stamp -- sh -c 'echo $LANJOBS_JOB_ID > stamp'`
	addsForce = `printf '#!/bin/sh\nsed -i "s/--results/--force --keep-replaced 30d &/" "$1"\n' > editor; chmod +x editor; export VISUAL=$PWD/editor`
)

// nowhere is a job whose second stage fails without a task, because no machine fits it.
const nowhere = `echo '{name: nowhere, stages: [{name: first, run: "true"}, {name: second, broadcast: true, placement: {require: [never]}, run: "true"}]}' > job.yaml`

// failedFile runs a job file whose task exits with the value of its parameter.
func failedFile(name string) string {
	return `echo '{name: ` + name + `, params: {code: {default: "1"}}, retry: {attempts: 1}, run: exit $LANJOBS_PARAM_CODE}' > job.yaml; lanjobs run job.yaml || :`
}

// succeeds returns a script that waits for the end of a job, and fails if the job does.
func succeeds(job string) string {
	return `lanjobs logs ` + job + ` -f && lanjobs show ` + job + ` -o json | grep -m1 '"state"' | grep -q succeeded`
}

// twoStages runs a job whose first stage makes a file for the second.
func twoStages(name string) string {
	return `echo '{name: ` + name + `, stages: [{name: first, run: echo made > r; echo prepared, results: [r]}, ` +
		`{name: second, files: {from: first}, run: cat r}]}' > job.yaml; lanjobs submit job.yaml --wait`
}

// failingSchedule submits a schedule, and triggers a run that fails.
func failingSchedule(name, script string) string {
	return `echo '{name: ` + name + `, schedule: {every: 100d}, params: {code: {default: "1"}}, env: {MORE: "1"}, retry: {attempts: 1}, run: "` + script + `"}' > job.yaml; ` +
		`lanjobs submit job.yaml; lanjobs schedule trigger ` + name + ` --wait > id || :`
}

// failingList returns a script that pauses a job once the file said warns that nearly all items fail. The last item keeps the job from ending.
func failingList(name string) string {
	return `seq 300 | lanjobs run --name ` + name + ` --on b --workdir '' --lines - --size 150 -- sh -c '[ "$*" != 300 ] || exec lanjobs task defer 1h; echo broken; exit 1' sh {+} > out 2> said & ` +
		eventually(`grep -q 'stop it' said`) + `; lanjobs pause ` + name + `; kill $!; wait`
}

// retriedLate is a run with -k whose first task succeeds in a retry, after its first output was printed.
var retriedLate = `seq 2 | lanjobs run --name late --on b --workdir '' --lines - -k -- ` +
	`sh -c "if [ {} = 2 ]; then ` + gate + `; echo last; elif [ -e $GATE-fixed ]; then echo fixed; touch $GATE; else echo broken; exit 1; fi" > out & ` +
	eventually(`grep -q broken out`) + `; touch $GATE-fixed; lanjobs retry late; wait`

// A task waits at the gate until the scene opens it. The gate is outside the disk of a, so that all machines see it.
const (
	gate       = `until [ -e $GATE ]; do sleep 0.1; done`
	gatedCopy  = `sh -c "` + gate + `; cp {} out/{/}"`
	openGate   = `touch $GATE`
	badScript  = `echo 'exit 1' > work.sh`
	goodScript = `echo 'touch "$1/done"' > work.sh`
)

// eventually returns a script that ends when a condition holds. The time limit of each script makes it fail otherwise.
func eventually(condition string) string { return "until " + condition + "; do sleep 0.1; done" }

// interrupted returns a script that presses Ctrl-C once a line has logged the first progress of its job.
func interrupted(line string) string {
	isWaiting := "grep -qE '^[0-9:]{8} ' said"
	return "set -m; " + line + " 2> said & " + eventually(isWaiting) + "; kill -INT $!; wait; cat said"
}

func TestProcAdviceReachesTheGoal(t *testing.T) {
	t.Parallel()
	shared := machinesApart(t)
	for _, scene := range adviceScenes() {
		t.Run(string(scene.kind)+"/"+scene.name, func(t *testing.T) {
			t.Parallel()
			user := adviceUser{t, shared.Lab, shared.folder(t, fstest.MapFS{}, nil)}
			if scene.isAlone {
				user.lab = harness.NewLab(t)
				user.lab.Found("a")
			}
			user.follow(scene)
		})
	}
}

// adviceUser types lines at a terminal of 80 columns.
type adviceUser struct {
	t   *testing.T
	lab *harness.Lab
	dir string
}

func (u adviceUser) follow(scene adviceScene) {
	u.must(scene.setup)
	shown, _ := u.typesAndAnswers(scene.exports+"\n"+piped(scene.pipe, scene.line), scene.answer)
	if scene.between == "" { // otherwise the goal may wait for what happens in between
		if _, err := u.types(scene.goal); err == nil {
			u.t.Fatalf("the goal is reached without the advice:\n%s", shown)
		}
	}
	step := u.stepIn(shown, scene)
	u.t.Logf("$ %s\n%s$ %s", scene.line, shown, step)
	u.must(scene.between)
	pasted, answer := "{ "+step+"\n} > printed", ""
	if scene.confirms {
		pasted, answer = step, "y\n"
	}
	after, err := u.typesAndAnswers(scene.exports+"\n"+pasted, answer)
	if err != nil {
		u.t.Fatalf("the pasted step ends with %v:\n%s", err, after)
	}
	if said, err := u.types(scene.goal); err != nil {
		printed, _ := os.ReadFile(filepath.Join(u.dir, "printed")) // only for the message
		u.t.Fatalf("the goal is not reached: %s\n%s%s%s", scene.goal, after, printed, said)
	}
}

func piped(source, line string) string {
	if source == "" {
		return line
	}
	return source + " | " + line
}

// stepIn returns the line that the advice on a screen tells the user to type.
func (u adviceUser) stepIn(shown string, scene adviceScene) string {
	for _, use := range []report.Use{report.AsLine, report.AsFlags, report.BehindPipe, report.BehindNames} {
		words := strings.ReplaceAll(regexp.QuoteMeta(string(scene.kind)+string(use)+":"), " ", `\s+`)
		found := regexp.MustCompile(words + `\s+(.+?)(?: · |\n)`).FindStringSubmatch(shown)
		switch {
		case found == nil:
		case use == report.AsLine:
			return found[1]
		case use == report.AsFlags:
			return piped(scene.pipe, withFlags(scene.line, found[1]))
		default:
			return piped(scene.pipe, found[1])
		}
	}
	u.t.Fatalf("%s\ndoes not say %q:\n%s", scene.line, scene.kind, shown)
	return ""
}

// withFlags adds flags to the first command of lanjobs in a line.
func withFlags(line, flags string) string {
	command := regexp.MustCompile(`lanjobs \w+`).FindString(line)
	return strings.Replace(line, command, command+" "+flags, 1)
}

func (u adviceUser) must(script string) {
	u.t.Helper()
	if shown, err := u.types("set -e\n" + script); err != nil {
		u.t.Fatalf("%s: %v\n%s", script, err, shown)
	}
}

// types runs a script, and returns what stays on the terminal.
func (u adviceUser) types(script string) (string, error) {
	return u.typesAndAnswers(script, "")
}

func (u adviceUser) typesAndAnswers(script, answer string) (string, error) {
	ctx, cancel := context.WithTimeout(u.t.Context(), harness.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-c", "stty cols 80 rows 50\n"+script)
	cmd.Dir = u.dir
	cmd.Env = append(os.Environ(), "LANJOBS_DATA_DIR="+u.lab.Nodes[0].Dir, "NO_COLOR=1", "TERM=xterm", "LANG=C.UTF-8",
		"GATE="+filepath.Join(u.lab.Dir, "gate-"+filepath.Base(u.dir)),
		"PATH="+filepath.Dir(u.lab.Exe)+":"+os.Getenv("PATH"))
	screen, terminal, err := openPseudoTerminal()
	if err != nil {
		u.t.Fatal(err)
	}
	defer screen.Close()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, terminal, terminal
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := errors.Join(cmd.Start(), terminal.Close()); err != nil {
		u.t.Fatal(err)
	}
	var shown strings.Builder
	reader := bufio.NewReader(io.TeeReader(screen, &shown))
	for answer != "" && !strings.Contains(shown.String(), "[y/N]") {
		if _, err := reader.ReadByte(); err != nil {
			break
		}
	}
	if answer != "" {
		_, _ = io.WriteString(screen, answer) // it fails if the script has ended without a question
	}
	_, _ = io.Copy(io.Discard, reader) // it ends with an error when the last program has closed the terminal
	return remainsOf(shown.String()), cmd.Wait()
}

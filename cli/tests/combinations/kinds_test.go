//go:build e2e && linux

package combinations

import (
	"regexp"
	"strings"
)

// kind is a way to run a list of items and to get their results. Its lines are arguments of lanjobs. In them, JOB stands for the id of the
// job, and KEYS for the flags that set its timeout, lease, attempts and folder.
type kind struct {
	name   string
	stages string // of job.yaml; see play.stages
	setup  string // runs before line
	line   string // waits for the job, and delivers
	again  string // delivers once more. It is empty for --sync, whose user repeats line.

	files     string // the pattern of the files that have the results
	prints    bool   // standard output has the results
	atEnd     bool   // no result arrives before the job ends
	batchSize int    // 0 without batches
	oneByOne  bool   // a batch takes its items with lanjobs task next
	inPlace   bool
	folders   bool // each item is a folder, and so is its result
	shared    bool // the tasks work in the user's folder
	noResults bool // the job names no results, so only get fetches its files
}

const (
	run       = "run --name work -j 3 KEYS "
	eachFile  = run + "--files task.sh --each 'in/*.txt' "
	eachRow   = run + "--files task.sh --csv rows.csv --header "
	toFile    = "--results 'out/{/.}.txt' -- sh task.sh file {}"
	eachDir   = run + "--files task.sh --each 'in/*/' "
	toDir     = "--results 'out/{/}' -- sh task.sh tree {}"
	toStdout  = "-- sh task.sh print {}"
	runFile   = "run job.yaml KEYS"
	get       = "get JOB --wait"
	outFolder = "out/*.txt"
)

const (
	mainStage = `
- name: main
  parallelism: 3
  files: [task.sh]`
	oneFileEach = `
  shards: {files: ["in/*.txt"]}
  results: ["out/${LANJOBS_ITEM_STEM}.txt"]`
	mapStage = mainStage + oneFileEach + `
  run: sh task.sh file "$LANJOBS_ITEM"`
	checkpointStage = mainStage + oneFileEach + `
  checkpoint_files: [out]
  run: sh task.sh resume "$LANJOBS_ITEM"`
	nextStage = mainStage + `
  shards: {files: ["in/*.txt"], size: 2}
  results: ["out/*.txt"]
  run: sh task.sh next`
	// The script ends at once, so an action finds only its work. Nobody sees the exit code of that work, which fails by leaving no result.
	backgroundStage = mainStage + oneFileEach + `
  stop_grace: GRACE
  run: (sh task.sh file "$LANJOBS_ITEM" || rm -r out) & WAIT`
	// A stop makes the script exit with 0, and leaves a file that must not be delivered.
	trapStage = mainStage + oneFileEach + `
  stop_grace: GRACE
  run: trap 'exit 0' TERM; sh task.sh file "$LANJOBS_ITEM"`
	cleanupStage = `
- name: clean
  when: always
  run: echo clean`
	joinStage = `
- name: join
  files: {from: main}
  results: [all.txt]
  run: cat out/*.txt > all.txt`
	mapThenCopy = mapStage + `
- name: copy
  shards: {from: main}
  results: ["end/*.txt"]
  run: mkdir end; cp "$LANJOBS_ITEM" end`
	listThenMap = `
- name: list
  files: [list]
  run: lanjobs task output items "$(cat list)"` + mainStage + `
  shards: {from: list.items}
  results: ["out/${LANJOBS_ITEM_STEM}.txt"]
  run: sh task.sh file "$LANJOBS_ITEM"`
)

var kinds = []kind{
	{name: "each", line: eachFile + toFile, again: get, files: outFolder},
	{name: "keep", line: eachFile + "-k " + toStdout, again: "logs JOB -k", prints: true},
	{name: "json", line: eachFile + "-o json " + toStdout, again: "logs JOB -o json", prints: true},
	{name: "csv", line: eachRow + "-o csv " + toStdout, again: "show JOB -o csv", prints: true, atEnd: true},
	{name: "pipe", line: run + "--files task.sh --pipe --block 7 -- sh -c 'sh task.sh print $(cat)' < list", again: "logs JOB -k", prints: true},
	{name: "batch", line: eachFile + "--size 2 --results 'out/{/.}.txt' -- sh task.sh file {+}", again: get, files: outFolder, batchSize: 2},
	{name: "batch-keep", line: eachFile + "--size 2 -k -- sh task.sh print {+}", again: "logs JOB -k", prints: true, batchSize: 2},
	{name: "inplace", line: eachFile + "--force --optional-results {} -- sh task.sh append {}", again: get + " --force", files: "in/*.txt", inPlace: true},
	{name: "folders", line: eachDir + toDir, again: get, files: "out/*/*.txt", folders: true},
	{name: "shared", line: run + "--each 'in/*.txt' -- sh task.sh shared {}", again: "wait JOB", files: outFolder, shared: true},

	{name: "file", stages: mapStage, line: runFile, again: get, files: outFolder},
	{name: "submit", stages: mapStage, setup: "submit job.yaml KEYS", line: "get work --wait", again: get, files: outFolder},
	{name: "join", stages: mapStage + joinStage, line: runFile, again: get, files: "all.txt", atEnd: true},
	{name: "feeds", stages: mapThenCopy, line: runFile, again: get, files: "end/*.txt", atEnd: true},
	{name: "from", stages: listThenMap, line: runFile, again: get, files: outFolder},
	{name: "checkpoint", stages: checkpointStage, line: runFile, again: get, files: outFolder},
	{name: "next", stages: nextStage, line: runFile, again: get, files: outFolder, batchSize: 2, oneByOne: true},

	{name: "written", line: eachFile + "-- sh task.sh file {}", again: get, files: "written/main/*/" + outFolder, atEnd: true, noResults: true},
	{name: "background", stages: backgroundStage, line: runFile, again: get, files: outFolder},
	{name: "trap", stages: trapStage, line: runFile, again: get, files: outFolder},
	{name: "cleanup", stages: mapStage + cleanupStage + joinStage, line: runFile, again: get, files: "all.txt", atEnd: true},

	{name: "sync", line: eachFile + "--sync " + toFile, files: outFolder},
	{name: "sync-file", stages: mapStage, line: runFile + " --sync", files: outFolder},
	{name: "sync-checkpoint", stages: checkpointStage, line: runFile + " --sync", files: outFolder},
	{name: "sync-inplace", line: eachFile + "--sync --force --results {} -- sh task.sh append {}", files: "in/*.txt", inPlace: true},
	{name: "sync-folders", line: eachDir + "--sync " + toDir, files: "out/*/*.txt", folders: true},
	{name: "sync-csv", line: eachRow + "--sync -o csv " + toStdout, prints: true, atEnd: true},
	{name: "sync-keep", line: eachRow + "--sync -k " + toStdout, prints: true},
	{name: "sync-models", line: eachRow + "--sync -o csv --results 'out/{x}.txt' -- sh task.sh file {x}", files: outFolder, prints: true},
	{name: "sync-shared", line: run + "--csv rows.csv --header --sync -o csv " + toStdout, prints: true, atEnd: true, shared: true},
	{name: "schedule", setup: eachFile + "--schedule '0 3 29 2 *' --sync " + toFile, line: "schedule trigger work --wait", files: outFolder},
}

func (k kind) isSync() bool { return k.again == "" }

var (
	fetchesFiles = regexp.MustCompile(`^(run|schedule|get) |^retry .*--wait`)
	printsTable  = regexp.MustCompile(`^run |^show .*-o csv|^logs .*-o json| -k\b`)
)

// deliversFiles reports whether a line promises, by its exit code 0, that the folder has the results.
func (k kind) deliversFiles(line string) bool {
	if k.shared && strings.HasPrefix(line, "wait ") {
		return k.files != ""
	}
	if k.noResults {
		return strings.HasPrefix(line, "get ")
	}
	return k.files != "" && fetchesFiles.MatchString(line)
}

// deliversTable reports whether a line promises, by its exit code 0, that it has printed the results.
func (k kind) deliversTable(line string) bool { return k.prints && printsTable.MatchString(line) }

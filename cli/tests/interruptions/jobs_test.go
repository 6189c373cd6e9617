package interruptions

import (
	"slices"
	"strings"
	"testing"
)

// job is an example, and what the test needs to play it.
type job struct {
	name    string
	place   place
	promise promise
	line    string   // what the user types, if the example is a job file and lanjobs run job.yaml is not enough
	fetch   string   // what the user types after a success, to get the files of a job without results
	edits   []string // pairs of a text in the example and of what replaces it
	watched []string // real programs that get a moment before and after each call
	// inTurn runs one task at a time. Otherwise an idle machine may take over items or numbers, and the tasks differ from run to run.
	inTurn bool
	// oneAttempt keeps a command's single attempt also when the interruption makes it fail.
	oneAttempt bool
	exitCode   int // of the undisturbed run
}

// read returns the job's example with its edits, and with moments around each call of a helper.
func (j job) read(t *testing.T, all []example) example {
	t.Helper()
	e := j.place.find(t, all)
	e.text = strings.ReplaceAll(e.text, "lanjobs task ", "watched lanjobs task ")
	for edit := range slices.Chunk(j.edits, 2) {
		if !strings.Contains(e.text, edit[0]) {
			t.Fatalf("the job %s in %s lacks the text %q, which jobs_test.go replaces", j.name, e.file, edit[0])
		}
		e.text = strings.ReplaceAll(e.text, edit[0], edit[1])
	}
	return e
}

// userFolder is how a job file names the user's folder.
const userFolder = "${HOME}/folder"

// own returns a job of testdata/programs.txtar.
func own(file string, p promise) job {
	name, _, _ := strings.Cut(file, ".")
	return job{name: name, place: place{file: file}, promise: p}
}

// ownJobs are written so that an interruption easily changes their results.
var ownJobs = []job{
	own("append-with-files.yaml", equal),
	own("append-without-files.yaml", equal),
	own("append-here.sh", equalOrRepeatNamed),
	own("append.sh", equal),
	own("outputs-with-files.yaml", equal),
	own("outputs-without-files.yaml", equal),
	own("skip-here.sh", equalOrRepeatNamed),
	own("skip-with-files.yaml", equal),
	own("skip-without-files.yaml", equal),
	own("skip.sh", equal),
	own("refuse-here.sh", equalOrRepeatNamed),
	own("refuse-with-files.yaml", equal),
	own("refuse-and-refill.yaml", equal),
	own("change-here.sh", equalOrRepeatNamed),
	own("change-with-files.yaml", equal),
	own("change.sh", equal),
	{name: "change-batch-here", place: place{file: "change-batch-here.sh"}, promise: equalOrRepeatNamed, inTurn: true, oneAttempt: true, exitCode: 1},
	own("close-at-sigterm.sh", equal),
	// A moment in the trap would hold the task until it is killed.
	{name: "save-at-sigterm", place: place{file: "save-at-sigterm.yaml"}, promise: equalOrCheckpointNamed,
		edits: []string{"watched lanjobs task checkpoint --at-stop", "lanjobs task checkpoint --at-stop"}},
	{name: "trap-goes-on", place: place{file: "trap-goes-on.yaml"}, promise: equal, edits: []string{"watched lanjobs", "lanjobs"}},
	{name: "written", place: place{file: "written.sh"}, promise: equal, fetch: "lanjobs get copy"},
	{name: "written-with-files", place: place{file: "written-with-files.yaml"}, promise: equal, fetch: "lanjobs get train"},
	own("background-awaited.yaml", equal),
	own("cleanup-then-report.yaml", equal),
	{name: "cleanup-after-failure", place: place{file: "cleanup-after-failure.yaml"}, promise: equal, exitCode: 1},
	own("unaware-in-place.yaml", equal),
	own("unaware-rename.yaml", equal),
	own("unaware-sigterm.yaml", equal),
	own("unaware-sqlite.yaml", equal),
}

// withoutHistory cuts the columns machine, seconds and note out of a table. They describe the run.
var withoutHistory = []string{"> answers.csv", "> ../table.csv; cut -d, -f1-3,6,7,9- ../table.csv > answers.csv"}

// exampleJobs are those of the manual and of testdata/jobs.
var exampleJobs = []job{
	{name: "readme", place: place{"README.md", "name: compress"}, watched: []string{"gzip"}, line: "lanjobs submit job.yaml; lanjobs get compress --wait"},
	{name: "tutorial", place: place{"tutorial.md", "run --each"}, watched: []string{"gzip"}},
	{name: "batch", place: place{"batches.md", "whisper {+}"}, inTurn: true},
	{name: "batch-next", place: place{"batches.md", "name: transcribe"}, inTurn: true},
	{name: "checkpoints", place: place{"checkpoints.md", "name: steps"}},
	{name: "training", place: place{"checkpoints.md", "name: train"}, // the system's Python has the system's numpy
		edits: []string{"shell: python3\n", "", "run: |\n", "run: |\n  #!/usr/bin/python3\n",
			"first, 30", "first, 6", "200_000", "1000", `["lanjobs", `, `["watched", "lanjobs", `}},
	{name: "files", place: place{"files.md", "convert.py"}},
	{name: "files-folder", place: place{"files.md", "unzip"}},
	{name: "files-of-rows", place: place{"files.md", "minimap2"}},
	{name: "files-of-stages", place: place{"files.md", "name: count"}, watched: []string{"wc", "cat"}},
	{name: "files-saved-early", place: place{"files.md", "name: render"}, edits: []string{"1-250, size: 10", "1-6, size: 3"}},
	{name: "gpus", place: place{"gpus.md", "whisper"}, edits: []string{"--gpu 1 ", "", " --output_format txt", ""}},
	{name: "http-api", place: place{"http-api.md", "name: score"}},
	{name: "stages", place: place{"job-files.md", "name: build"}},
	{name: "service", place: place{"job-files.md", "name: backup"}, promise: equalOrRepeatNamed, watched: []string{"tar"},
		edits: []string{"/srv/wiki", userFolder + "/wiki"}},
	{name: "stdin", place: place{"pipes.md", "--stdin"}},
	{name: "pipe", place: place{"pipes.md", "--pipe -- gzip"}, watched: []string{"gzip"}},
	{name: "table", place: place{"pipes.md", "answers.csv"}, edits: withoutHistory},
	{name: "recipe", place: place{"recipes.md", "name: report"}, line: "lanjobs run job.yaml in/a.csv 2026-11"},
	{name: "transcode", place: place{"run.md", "ffmpeg"}},
	{name: "redirect-here", place: place{"run.md", "uniq -c"}, promise: equalOrRepeatNamed, watched: []string{"uniq"}},
	{name: "script-here", place: place{"run.md", "./encode.sh"}, promise: equalOrRepeatNamed, edits: []string{"--set resources.memory=1Gi ", ""}},
	{name: "gzip-here", place: place{"run.md", "-- gzip"}, promise: equalOrRepeatNamed, watched: []string{"gzip"}},
	{name: "redirect", place: place{"run.md", ".sorted"}, watched: []string{"sort"}},
	{name: "rsync-here", place: place{"schedules.md", "rsync"}, promise: equalOrRepeatNamed, watched: []string{"rsync"},
		edits: []string{"--schedule '0 3 * * *' ", "", "/mnt/backup", "backup"}},
	{name: "inbox", place: place{"schedules.md", "name: inbox"}, promise: equalOrRepeatNamed, edits: []string{"/mnt/inbox", userFolder}},
	{name: "share", place: place{"shared-folders.md", "--here"}, promise: equalOrRepeatNamed, watched: []string{"gzip"}},
	{name: "share-library", place: place{"shared-folders.md", "name: library"}, promise: equalOrRepeatNamed, edits: []string{"${MEDIA}", userFolder}},
	{name: "share-inbox", place: place{"shared-folders.md", "name: inbox"}, promise: equalOrRepeatNamed, watched: []string{"mv"},
		edits: []string{"${MEDIA}", userFolder}},
	{name: "sweep", place: place{"sweeps.md", "answers.csv"}, edits: append([]string{"resources.cpu=1", "resources.cpu=0.1"}, withoutHistory...)},
	{name: "sync", place: place{"sync.md", "lanjobs run --sync --each"}},
	{name: "sync-in-place", place: place{"sync.md", "jpegoptim"}},
	{name: "reports", place: place{"tests.md", "pytest"}},

	{name: "batch-python", place: place{file: "batch-python.yaml"}, inTurn: true, edits: []string{`["lanjobs", `, `["watched", "lanjobs", `}},
	{name: "checkpoint-python", place: place{file: "checkpoint-python.yaml"}, edits: []string{"n += 1", `n += 1; os.system("moment")`}},
	{name: "checkpoint-sh", place: place{file: "checkpoint-sh.yaml"}, edits: []string{"curl -fsS", "watched curl -fsS"}},
	{name: "each-file", place: place{file: "each-file.yaml"}, edits: []string{`"*.yaml"`, `"*.log"`}},
	{name: "nightly-backup", place: place{file: "nightly-backup.yaml"}, watched: []string{"tar"},
		edits: []string{"/srv/data", `"` + userFolder + `/Documents"`, "/srv/backup", `"` + userFolder + `/backup"`, "[/srv]", "[/tmp]", "$(date -u +%F)", "2026-11-05",
			"--need 10s", "--need 1s"}}, // the short lease has less
	{name: "range", place: place{file: "range.yaml"}, inTurn: true,
		edits: []string{"1-120000, size: 30000, weights: [1, 2, 3, 4]", "1-12000, size: 6000", "11301", "1438"}},
}

// excuses names the examples that are not played.
var excuses = []struct {
	reason string
	places []place
}{
	{"it makes no files", []place{
		{file: "count.yaml"}, {"README.md", "--schedule"}, {"alerts.md", "task progress"}, {"alerts.md", "name: notify"},
		{"shards.md", "name: greet"}, {"shards.md", "name: sums"}, {"shards.md", "name: welcome"},
		{"environment.md", "printenv MODE"}, {"environment.md", "nice sh -c"}, {"environment.md", "printenv OMP_NUM"}, {"environment.md", "printenv OMP_SCHEDULE"}, {"environment.md", "ssh"}, {"gpus.md", "vllm"},
		{"http-api.md", "name: announce"}, {"job-files.md", "name: hello"}, {"machines.md", "hostname"}, {"queues.md", "sleep"}, {"team.md", "sleep"},
		{"run.md", "seq 100"}, {"run.md", "basename"}, {"run.md", "wc -l"}, {"run.md", "cut -d"}, {"run.md", "echo {+}"}, {"run.md", "{model}"},
		{"run.md", "{seed}"}, {"run.md", "uname"}, {"run.md", "exit 3"},
		{"other-tools.md", "--each"}, {"other-tools.md", "TASK_ID=3"}, {"other-tools.md", "--lines -"},
		{"schedules.md", "name: nightly"}, {"schedules.md", "name: report"}, {"schedules.md", "name: billing"},
		{"setup-scripts.md", "name: sweep"}, {"setup-scripts.md", "--setup-files"}, {"sweeps.md", " -k "}, {"sync.md", "--dry-run"},
		{"tasks.md", "name: greet"}, {"upgrade.md", "name: update"},
		{file: "after-import.yaml"}, {file: "broadcast.yaml"}, {file: "checkpoint-go.yaml"}, {file: "hello.yaml"}, {file: "lines.yaml"},
		{file: "sources.yaml"},
	}},
	{"a job that is played does the same", []place{
		{"README.md", "--each"}, {"README.md", "name: visitors"},
		{"tutorial.md", "--on nas"}, {"tutorial.md", "--schedule"}, {"schedules.md", "tesseract"}, {"tasks.md", "task next"}, {"tests.md", "go test"},
	}},
	{"the name of its file has the fence, so no two runs are equal", []place{{"shards.md", "make_part"}}},
	{"its archives hold the dates of the files, so no two runs are equal", []place{{"files.md", "tar czf"}}},
	{"it needs a container", []place{{"containers.md", "sweep.py"}, {"containers.md", "name: transcribe"}, {"tasks.md", "name: encode"}, {file: "image.yaml"}}},
	{"another tool owns its retries; TestNetGuideWithQuickTools interrupts it", []place{
		{"other-tools.md", "make -s -j20"}, {"other-tools.md", "LC_ALL=C"}, {"other-tools.md", "{threads}"}, {"other-tools.md", "xargs"},
		{"other-tools.md", "--termseq"}, {"other-tools.md", "lease.ttl"},
	}},
	{"TestRealPrograms plays it", []place{{"checkpoints.md", "gmx mdrun"}, {file: "povray.yaml"}}},
	{"it needs Windows", []place{{file: "windows.yaml"}, {file: "sources-windows.yaml"}}},
	{"it needs Blender or ffmpeg; the recipe's own tests in cli/tests/e2e compare its frames", []place{
		{"README.md", "holiday.mov"},
		{"blender.md", "scene.blend"}, {"blender.md", "010.blend"},
		{"video.md", "holiday.mov"}, {"video.md", "resolution=1080\n"}, {"video.md", "--schedule"},
	}},
}

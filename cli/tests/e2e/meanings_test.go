//go:build e2e && linux

package e2e

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"golang.org/x/sync/errgroup"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// A line keeps its meaning: it prints the same, leaves the same files and has the same exit code as with each release. What differs on
// purpose stands in testdata/compat/lines/differences.txt. LANJOBS_FIRST_SEED and LANJOBS_SEEDS choose other generated lines.
func TestProcLinesKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	commits := harness.Releases(t)
	generated, usualSeeds := generatedLines(commits)
	const sampleStep = 3
	lines := sampleLines(append(linesOfReleases(t, commits), generated...), sampleStep)
	compareWithReleases(t, commits, lines, usualSeeds && tier.PlaysSlow())
}

// A line that some release has broken is tried with every change, and not only in a sample.
func TestProcRepairedLinesStayRight(t *testing.T) {
	t.Parallel()
	commits := harness.Releases(t)
	wasNeverBroken := func(line shellLine) bool { return !strings.HasSuffix(line.text, "# repaired") }
	lines := slices.DeleteFunc(linesOfReleases(t, commits), wasNeverBroken)
	if len(lines) == 0 {
		t.Fatal("no line is marked as repaired")
	}
	compareWithReleases(t, commits, lines, false)
}

// sampleLines returns one line in step below the tier slow, and otherwise all.
func sampleLines(all []shellLine, step int) (lines []shellLine) {
	for i, line := range all {
		if tier.PlaysSlow() || i%step == 0 {
			lines = append(lines, line)
		}
	}
	return lines
}

// compareWithReleases runs lines with each release and with today's program. allLines means that they include all listed differences.
func compareWithReleases(t *testing.T, commits []string, lines []shellLine, allLines bool) {
	systemtest.NeedPrograms(t, "bash", "jq", "perl", "/usr/bin/python3", "flock", "unshare")
	listed := readDifferences(t)

	exe, err := harness.Binary()
	if err != nil {
		t.Fatal(err)
	}
	today := resultsOf(t, todaysName, exe, lines)
	found := map[string]*lineDifference{}
	for i, commit := range commits {
		if !tier.PlaysSlow() && commit != harness.Newest(t) {
			forgetRelease(listed, commit)
			continue
		}
		known := slices.DeleteFunc(slices.Clone(lines), func(line shellLine) bool { return line.since > i || line.waitsUnseen == commit })
		same, added := 0, 0
		for text, was := range resultsOf(t, commit, harness.Release(t, commit).Exe, known) {
			switch now := today[text]; {
			case was.waits:
			case was.String() == now.String():
				same++
			case was.refused() && now.code == exit.Done:
				added++
			default:
				if found[text] == nil {
					found[text] = &lineDifference{today: now.String(), details: fmt.Sprintf("today said: %.600q\n", now.stderr)}
				}
				found[text].releases = append(found[text].releases, commit)
				found[text].details += fmt.Sprintf("%s gave: %s\n%s said: %.300q\n", commit, was, commit, was.stderr)
			}
		}
		t.Logf("%s: of %d lines, %d give the same result, and %d were refused and work today", commit, len(known), same, added)
	}
	compareDifferences(t, found, listed, allLines)

	// Lines that fail with every program would be equal too.
	failing := slices.DeleteFunc(slices.Clone(lines), func(line shellLine) bool { return today[line.text].code == exit.Done })
	if t.Logf("%d of %d lines fail today", len(failing), len(lines)); len(failing) > len(lines)/4 {
		t.Error("too many lines fail, so they prove little")
	}
	for _, line := range failing {
		alwaysWaited := today[line.text].waits && !line.ends // a release that has gone on is a difference
		if line.succeeds && !alwaysWaited {
			t.Errorf("%s\nfails today: %s\n%s", line.text, today[line.text], today[line.text].stderr)
		}
	}
}

// shellLine is a line for bash, and the folder in which it is typed.
type shellLine struct {
	text     string
	files    fstest.MapFS
	since    int  // the index of the first release that has its flags and keys
	succeeds bool // its exit code must be 0

	atTerminal  bool   // its standard input and error are a terminal at which nobody types
	ends        bool   // it must not wait for an answer there
	waitsUnseen string // a release that is left out, because its question does not reach the terminal and only a long wait would show it
}

// limit returns after how long a line counts as hanging. At a terminal, that also shows a wait for an answer. Other lines run up to 400
// attempts one after another, which takes minutes beside the other tests.
func (line shellLine) limit() time.Duration {
	if line.atTerminal {
		return harness.Patience
	}
	return 5 * harness.Patience
}

// lineResult is what a line has done.
type lineResult struct {
	code           int
	waits          bool // it was killed while it waited at its terminal
	stdout, stderr string
	changes        []string // the files that are new, changed or gone
}

// String returns all that a program may rely on. Standard error is for people, and may be reworded.
func (r lineResult) String() string {
	if r.waits {
		return "waits at its terminal"
	}
	return strings.Join(append([]string{fmt.Sprintf("exit %d", r.code), fmt.Sprintf("prints %q", r.stdout)}, r.changes...), ", ")
}

func (r lineResult) refused() bool {
	return r.code == exit.BadUsage && r.stdout == "" && len(r.changes) == 0
}

// standIns replace the programs that the docs name, so that no line needs them or the network.
var standIns = map[string]string{
	"ffmpeg":  `while [ "$1" != -i ]; do shift; done; tr a-z A-Z < "$2" > "$3"`,
	"whisper": `for f; do name=${f##*/}; wc -c < "$f" > "${name%.*}.txt"; done`,
	"curl":    `printf 'curl'; printf ' <%s>' "$@"; echo`,
	"pg_dump": `printf 'dump of %s\0\377\r\n' "$1"`,
	"ssh":     `while [ "${1#-}" != "$1" ]; do shift 2; done; shift; exec sh -c "$*"`, // as ssh does, it joins its words for a shell
}

// todaysName stands for today's program, where a release has its commit.
const todaysName = "today"

// resultsOf runs lines with a program and one node of it. The results have the text of their line as the key.
func resultsOf(t *testing.T, name, exe string, lines []shellLine) map[string]lineResult {
	results := make([]lineResult, len(lines))
	ran := t.Run(name, func(t *testing.T) { // the node ends with it
		l := harness.NewLab(t)
		l.Exe = exe
		env := serveWithStandIns(l)
		serveForLogin(t, l)
		run := func(i int) {
			result, err := resultOf(l, lines[i], filepath.Join(l.Dir, fmt.Sprint("line", i)), env)
			if err != nil {
				t.Error(err)
			}
			results[i] = result
		}

		isRelease := name != todaysName
		var retrying []int
		var group errgroup.Group
		group.SetLimit(6)
		for i, line := range lines {
			if isRelease && line.retriesQuickly() {
				retrying = append(retrying, i)
				continue
			}
			group.Go(func() error {
				run(i)
				return nil
			})
		}
		_ = group.Wait() // each line has reported its own error

		holdFirstAttempts(l)
		for _, i := range retrying {
			run(i)
		}
	})
	if !ran {
		t.FailNow()
	}
	byText := map[string]lineResult{}
	for i, line := range lines {
		byText[line.text] = results[i]
	}
	return byText
}

// serveWithStandIns starts the node nas, which has no network, and returns the environment of a user of it.
func serveWithStandIns(l *harness.Lab) []string {
	bin, home := filepath.Join(l.Dir, "bin"), filepath.Join(l.Dir, "home")
	programs := fstest.MapFS{"home/in-home.txt": {Data: []byte("at home\n")}}
	for name, script := range standIns {
		programs["bin/"+name] = &fstest.MapFile{Data: []byte("#!/bin/sh\n" + script + "\n"), Mode: 0o755}
	}
	if err := errors.Join(os.CopyFS(l.Dir, programs), os.Symlink(l.Exe, filepath.Join(bin, "lanjobs"))); err != nil {
		l.T.Fatal(err)
	}
	env := []string{"PATH=" + bin + ":/usr/bin:/bin", "HOME=" + home, "TMPDIR=" + l.Dir, "LANG=C.UTF-8", "TZ=UTC", "LANJOBS_NODES_DIR=" + l.Dir}
	n := l.Add("nas", "")
	n.Wrap = append([]string{"env", "-i"}, env...)
	n.Spawn("serve", "--node-name", n.Name, "--label", "disk=big", "--slots", "8")
	l.WaitFor(harness.Patience, "the node leads", func() bool { return l.Status(n).Health == "healthy" })
	if path := l.Must(n, "run", "--", "sh", "-c", "command -v ssh"); filepath.Dir(path) != bin {
		l.T.Fatalf("tasks would run %s, and not its stand-in", path)
	}
	return append(env, "LANJOBS_DATA_DIR="+n.Dir)
}

// serveForLogin starts a second cluster of one machine, and adds the program on-laptop, which uses that cluster.
func serveForLogin(t *testing.T, l *harness.Lab) {
	other := harness.NewLab(t)
	other.Exe = l.Exe
	other.Found("server")
	writeOnLaptop(other, filepath.Join(l.Dir, "bin"))
}

// resultOf runs a line in a new folder. In the result, that folder is called /FOLDER and the folder of the lab /LAB.
func resultOf(l *harness.Lab, line shellLine, dir string, env []string) (lineResult, error) {
	if err := os.CopyFS(dir, line.files); err != nil {
		return lineResult{}, err
	}
	ctx, cancel := context.WithTimeout(l.T.Context(), line.limit())
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", line.text)
	var stdout strings.Builder
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.WaitDelay = dir, env, &stdout, harness.Patience/10
	run := runWithoutTerminal
	if line.atTerminal {
		run = runAtTerminal
	}
	stderr, asks, err := run(cmd)
	readsTerminal := line.atTerminal && ctx.Err() != nil
	isStopped := line.atTerminal && cmd.ProcessState.ExitCode() == 128+int(syscall.SIGTTIN) // as wait reports a job that reads in the background
	if asks || readsTerminal || isStopped {
		return lineResult{code: -1, waits: true, stderr: stderr}, nil
	}
	if cmd.ProcessState == nil || ctx.Err() != nil {
		return lineResult{}, fmt.Errorf("%s with %s: %w\n%s", line.text, l.Exe, err, stderr)
	}
	neutral := strings.NewReplacer(dir, "/FOLDER", l.Dir, "/LAB").Replace
	changes, err := changesIn(dir, line.files)
	for i := range changes {
		changes[i] = neutral(changes[i])
	}
	return lineResult{code: cmd.ProcessState.ExitCode(), stdout: neutral(inShardOrder(stdout.String())), stderr: stderr, changes: changes}, err
}

// runWithoutTerminal runs a command with an empty input, as under cron, and returns its standard error. waits is always false.
func runWithoutTerminal(cmd *exec.Cmd) (stderr string, waits bool, err error) {
	var said strings.Builder
	cmd.Stderr = &said
	err = cmd.Run()
	return said.String(), false, err
}

// ownFolders are not compared, because no program may rely on what lanjobs keeps there. A record of --sync has job ids and dates, which
// differ in every run; the tests in cli/tests/compat read the frozen ones. A replaced file is one that earlier releases destroyed, so
// keeping it takes nothing from a line.
var ownFolders = []string{".lanjobs-sync", ".lanjobs-replaced"}

// changesIn describes how the files in a folder differ from those that it had.
func changesIn(dir string, had fstest.MapFS) (changes []string, err error) {
	gone := maps.Clone(had)
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains(ownFolders, d.Name()) {
			return fs.SkipDir
		}
		if d.IsDir() {
			return nil
		}
		name := strings.TrimPrefix(path, dir+"/")
		delete(gone, name)
		data, err := os.ReadFile(path)
		if before := had[name]; before == nil || string(before.Data) != string(data) {
			changes = append(changes, fmt.Sprintf("writes %q: %q", name, data))
		}
		return err
	})
	for _, name := range slices.Sorted(maps.Keys(gone)) {
		changes = append(changes, fmt.Sprintf("removes %q", name))
	}
	return changes, err
}

var shardPrefix = regexp.MustCompile(`^[a-z0-9-]+/\d+ \| `)

// inShardOrder sorts neighbouring lines that begin with their shard, because shards print at the same time. Each shard's lines keep their order.
func inShardOrder(output string) string {
	lines := slices.Collect(strings.Lines(output))
	for start := 0; start < len(lines); start++ {
		end := start
		for end < len(lines) && shardPrefix.MatchString(lines[end]) {
			end++
		}
		slices.SortStableFunc(lines[start:end], func(a, b string) int { return strings.Compare(shardPrefix.FindString(a), shardPrefix.FindString(b)) })
		start = end
	}
	return strings.Join(lines, "")
}

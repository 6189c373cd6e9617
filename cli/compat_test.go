//go:build unix

package cli_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"lanjobs/task/legacy"
)

// These tests hold the two promises of docs/UPGRADE.md against what earlier versions wrote (testdata/compat/CONTENTS.md). They only read
// those files, so -update cannot make them pass.

const (
	compatDir        = "../testdata/compat"
	frozenMachine    = "frozen" // the machine id in the frozen data folders
	frozenPassphrase = "frozen passphrase"
	frozenAddress    = "127.0.0.1:17420" // where the frozen node listened
)

// releases returns the commits of all releases, the oldest first.
func releases(t *testing.T) (commits []string) {
	for line := range strings.Lines(readText(t, compatDir, "releases.txt")) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			commits = append(commits, line)
		}
	}
	if len(commits) == 0 {
		t.Fatal("releases.txt names no release")
	}
	return commits
}

// eachCommit runs a test for each commit, side by side.
func eachCommit(t *testing.T, commits []string, test func(t *testing.T, commit string)) {
	t.Parallel()
	for _, commit := range commits {
		t.Run(commit, func(t *testing.T) {
			t.Parallel()
			test(t, commit)
		})
	}
}

func readText(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatalf("%v (the files of a new release are written by: make freeze)", err)
	}
	return string(data)
}

func decodeJSON(t *testing.T, text string) (v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v in %q", err, text)
	}
	return v
}

// desk is a user's machine on which one version of lanjobs works on one data folder.
type desk struct {
	t            *testing.T
	exe          string
	home, listen string
	byLogin      bool   // the user has no node
	cwd          string // where commands run, if not in home
}

func newDesk(t *testing.T, exe string) *desk {
	home, err := os.MkdirTemp("/tmp", "lj") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(home) })
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	d := &desk{t: t, exe: exe, home: home, listen: port.Addr().String()}
	if err := errors.Join(port.Close(), os.WriteFile(d.path("passphrase"), []byte(frozenPassphrase), 0o600)); err != nil {
		t.Fatal(err)
	}
	return d
}

func (d *desk) path(name string) string { return filepath.Join(d.home, name) }

func (d *desk) command(args ...string) *exec.Cmd {
	cmd := exec.Command(d.exe, args...)
	cmd.Dir = d.home
	if d.cwd != "" {
		cmd.Dir = d.cwd
	}
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + d.home, "XDG_CONFIG_HOME=" + d.path("config"), "TZ=UTC", "LANG=C.UTF-8",
		"LANJOBS_NODES_DIR=" + d.home, "LANJOBS_MACHINE_ID=" + frozenMachine}
	if !d.byLogin {
		cmd.Env = append(cmd.Env, "LANJOBS_DATA_DIR="+d.path("data"))
	}
	return cmd
}

// try runs a command, and returns its output and exit code.
func (d *desk) try(args ...string) (stdout, stderr string, code int) {
	var out, diag bytes.Buffer
	cmd := d.command(args...)
	cmd.Stdout, cmd.Stderr = &out, &diag
	if err := cmd.Run(); cmd.ProcessState == nil {
		d.t.Fatal(err)
	}
	return out.String(), diag.String(), cmd.ProcessState.ExitCode()
}

func (d *desk) must(args ...string) string {
	d.t.Helper()
	out, diag, code := d.try(args...)
	if code != 0 {
		d.t.Fatalf("lanjobs %s: exit %d\n%s%s", strings.Join(args, " "), code, out, diag)
	}
	return out
}

// await repeats a command until it succeeds and prints the words.
func (d *desk) await(words string, args ...string) {
	d.t.Helper()
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		out, diag, code := d.try(args...)
		if code == 0 && strings.Contains(out, words) {
			return
		}
		if time.Now().After(end) {
			log, _ := os.ReadFile(d.path("log"))
			d.t.Fatalf("lanjobs %s does not print %q: exit %d\n%s%s\nthe node's log:\n%s", strings.Join(args, " "), words, code, out, diag, log)
		}
	}
}

// serve starts a command that goes on as the node, and waits until the node works. stop ends it in order.
func (d *desk) serve(args ...string) (stop func()) {
	d.t.Helper()
	log, err := os.OpenFile(d.path("log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		d.t.Fatal(err)
	}
	defer log.Close()
	cmd := d.command(append(args, "--listen", d.listen)...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		d.t.Fatal(err)
	}
	stop = func() {
		if cmd.Process.Signal(syscall.SIGTERM) == nil {
			_ = cmd.Wait()
		}
	}
	d.t.Cleanup(stop)
	d.await(" ready ", "status")
	return stop
}

// unpack puts a frozen folder into the home folder, closed to other users as lanjobs made it.
func (d *desk) unpack(commit, archive, folder string) {
	d.t.Helper()
	files, err := zip.OpenReader(filepath.Join(compatDir, commit, archive))
	if err != nil {
		d.t.Fatalf("%v (the files of a new release are written by: make freeze)", err)
	}
	defer files.Close()
	err = os.CopyFS(d.path(folder), files)
	err = errors.Join(err, filepath.WalkDir(d.path(folder), func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return errors.Join(err, os.Chmod(path, 0o700))
		}
		return os.Chmod(path, 0o600)
	}))
	if err != nil {
		d.t.Fatal(err)
	}
}

// restore restores a frozen backup, and leaves its node running.
func (d *desk) restore(commit string, flags ...string) {
	backup, _ := filepath.Abs(filepath.Join(compatDir, commit, "home.backup"))
	d.must("backup", "show", backup, "--passphrase-file", "passphrase")
	d.serve(append([]string{"backup", "restore", backup, "--passphrase-file", "passphrase", "--keep-clients", "--node-name", "mini", "--foreground"}, flags...)...)
}

// changing lists the JSON fields whose values depend on when and where they are asked for, or are sentences for people. names.txt checks
// that they exist.
var changing = strings.Fields(`index term version level cluster_clock_ms since load addresses next limits cpus slots macs laptop os arch
	age_seconds seen_seconds left_seconds oldest_wait_seconds checkpoint_age_seconds note sentence when why alerts`)

// missing returns what an earlier answer has and today's lacks or says differently. Today's may have more fields.
func missing(was, is any, path string, skip []string) (out []string) {
	switch was := was.(type) {
	case map[string]any:
		is, _ := is.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(was)) {
			if !slices.Contains(skip, name) {
				out = append(out, missing(was[name], is[name], path+"."+name, skip)...)
			}
		}
	case []any:
		is, _ := is.([]any)
		if len(is) != len(was) {
			return []string{fmt.Sprintf("%s had %d entries and has %d", path, len(was), len(is))}
		}
		for i := range was {
			out = append(out, missing(was[i], is[i], fmt.Sprintf("%s[%d]", path, i), skip)...)
		}
	default:
		// A machine that is off shows as ready for its first seconds.
		off := func(state any) bool { return state == "ready" || state == "silent" }
		if !reflect.DeepEqual(was, is) && !(strings.HasSuffix(path, ".state") && off(was) && off(is)) {
			return []string{fmt.Sprintf("%s was %v and is %v", path, was, is)}
		}
	}
	return out
}

// answer returns what a command prints as JSON. Several values, one on each line, become a list.
func (d *desk) answer(command string) string {
	d.t.Helper()
	out := d.must(append(strings.Fields(command), "-o", "json")...)
	if json.Valid([]byte(out)) {
		return out
	}
	return "[" + strings.ReplaceAll(strings.TrimSpace(out), "\n", ",") + "]"
}

// sameAnswers asks what the frozen node was asked, except the commands in without.
func (d *desk) sameAnswers(commit string, skip []string, without ...string) {
	d.t.Helper()
	answers := decodeJSON(d.t, readText(d.t, compatDir, commit, "answers.json")).(map[string]any)
	for _, command := range slices.Sorted(maps.Keys(answers)) {
		if slices.Contains(without, command) {
			continue
		}
		is := decodeJSON(d.t, d.answer(command))
		for _, difference := range missing(answers[command], is, "", append(skip, changing...)) {
			d.t.Errorf("lanjobs %s: %s", command, difference)
		}
	}
}

// worksOn checks that the frozen work goes on: from its checkpoint, with its shard keys, and by its schedule.
func (d *desk) worksOn() {
	d.t.Helper()
	d.must("resume", "halfway")
	d.await("from step 7, with shared state kept", "logs", "halfway")
	d.await("succeeded", "show", "halfway")
	if err := os.WriteFile(d.path("again.yaml"), []byte("name: again\nshards: {items: [north, south]}\nshard_key: 'done-${LANJOBS_ITEM}'\nrun: exit 64\n"), 0o600); err != nil {
		d.t.Fatal(err)
	}
	d.must("run", "again.yaml") // it succeeds only if both shards are skipped
	d.must("schedule", "trigger", "nightly", "--wait")
}

// replacedByRestore are the commands whose answers a restore changes: the machine gets a new id, and tokens end.
var replacedByRestore = []string{"status", "node ls", "node show mini", "token ls", "events --job done"}

func TestDataFoldersOfReleasesOpenWhole(t *testing.T) {
	eachCommit(t, releases(t), func(t *testing.T, commit string) {
		for _, archive := range []string{"log.zip", "snapshot.zip"} {
			t.Run(archive, func(t *testing.T) {
				d := newDesk(t, "lanjobs")
				d.unpack(commit, archive, "data")
				d.serve("serve")
				d.sameAnswers(commit, nil)
				if out := d.must("logs", "done/first/0"); out != "working on north\n" {
					t.Errorf("the task's log is %q", out)
				}
				if d.must("get", "done/first/0"); readText(t, d.home, "north.txt") != "north\n" {
					t.Error("the result has changed")
				}
				d.worksOn()
			})
		}
		t.Run("run.zip", func(t *testing.T) {
			d := newDesk(t, "lanjobs")
			d.unpack(commit, "run.zip", "data-run")
			if _, diag, code := d.try("run", "--", "true"); code != 0 || strings.Contains(diag, "aside") {
				t.Errorf("exit %d: %s", code, diag)
			}
		})
	})
}

func TestBackupsAndLoginsOfReleasesOpenWhole(t *testing.T) {
	eachCommit(t, append(releases(t), legacy.Commit), func(t *testing.T, commit string) {
		d := newDesk(t, "lanjobs")
		d.restore(commit)
		without := replacedByRestore
		if commit == legacy.Commit { // it gave the reason of this attempt twice
			without = append(slices.Clip(without), "show halfway --attempts")
		}
		d.sameAnswers(commit, []string{"role"}, without...) // an absent machine has no role in the new Raft cluster yet
		specs := decodeJSON(t, readText(t, compatDir, commit, "specs.json")).(map[string]any)
		for name, command := range map[string]string{"failed": "show", "graph": "show", "done": "show", "nightly": "schedule show"} {
			for _, difference := range missing(specs["frozen-"+name+".yaml"], decodeJSON(t, d.answer(command+" "+name+" --file")), "", []string{"home"}) {
				t.Errorf("the job file of %s: %s", name, difference)
			}
		}
		if out := d.must("node", "show", "mini", "-o", "json"); !strings.Contains(out, "/srv/media") {
			t.Errorf("the restored machine has lost its label: %s", out)
		}
		d.worksOn()

		client := newDesk(t, "lanjobs")
		client.byLogin = true
		client.unpack(commit, "login.zip", "config")
		logins, _ := filepath.Glob(client.path("config/lanjobs/logins/*/*"))
		for _, file := range logins { // the node listens on another port now
			if err := os.WriteFile(file, []byte(strings.ReplaceAll(readText(t, file), frozenAddress, d.listen)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if client.must("queue", "pause", "video"); !strings.Contains(d.must("queue", "show", "video"), "paused") {
			t.Error("the login's command had no effect")
		}
	})
}

// changedDefaults lists the fields of a spec for which commit 901d0a1 had another default. The changelog names them.
var changedDefaults = []string{"timeout"}

func TestJobFilesOfReleasesMeanTheSame(t *testing.T) {
	eachCommit(t, append(releases(t), legacy.Commit), func(t *testing.T, commit string) {
		d, skip := newDesk(t, "lanjobs"), []string{"home"}
		if commit == legacy.Commit {
			skip = append(skip, changedDefaults...)
		}
		d.cwd = filepath.Join(compatDir, commit, "jobs")
		specs := decodeJSON(t, readText(t, compatDir, commit, "specs.json")).(map[string]any)
		for _, file := range slices.Sorted(maps.Keys(specs)) {
			for _, difference := range missing(specs[file], decodeJSON(t, d.must("submit", "--dry-run", "-o", "json", file)), "", skip) {
				t.Errorf("%s: %s", file, difference)
			}
		}
	})
}

// filesIn returns the content of every file in a folder.
func filesIn(t *testing.T, dir string) map[string]string {
	out := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			out[path] = readText(t, dir, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestLegacyFolderIsLeftUntouched(t *testing.T) {
	t.Parallel()
	d := newDesk(t, "lanjobs")
	d.unpack(legacy.Commit, "log.zip", "data")
	d.unpack(legacy.Commit, "run.zip", "data-run")
	before, run := filesIn(t, d.path("data")), filesIn(t, d.path("data-run"))
	job, _ := filepath.Abs(filepath.Join(compatDir, legacy.Commit, "jobs", "hello.yaml"))
	for _, command := range [][]string{{"serve"}, {"restart"}, {"restart", "--same-machine"}, {"submit", job}, {"init"}} {
		if _, diag, code := d.try(command...); code != 7 || !strings.Contains(diag, "backup save") || !strings.Contains(diag, "lanjobs backup restore") {
			t.Errorf("%s: exit %d: %s", command, code, diag)
		}
	}
	if out, _, code := d.try("doctor"); code != 1 || !strings.Contains(out, legacy.Commit) {
		t.Errorf("doctor: exit %d: %s", code, out)
	}
	if out := d.must("run", "--", "echo", "hello"); out != "hello\n" || !maps.Equal(run, filesIn(t, d.path("data-run/aside-1"))) {
		t.Errorf("run printed %q, or did not set its old folder aside", out)
	}
	if !maps.Equal(before, filesIn(t, d.path("data"))) {
		t.Error("the folder was changed")
	}
	d.restore(legacy.Commit, "--replace")
	if !maps.Equal(before, filesIn(t, d.path("data/aside-1"))) {
		t.Error("the restore did not keep the folder as it was")
	}
}

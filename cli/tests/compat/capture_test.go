//go:build e2e && linux

package compat

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/format/legacy"
)

// TestCapture lets each release that has no folder in testdata/compat write one. It never touches a folder that exists. `make freeze` runs it.
func TestCapture(t *testing.T) {
	if os.Getenv("LANJOBS_CAPTURE") == "" {
		t.Skip("run by: make freeze")
	}
	for _, commit := range append(harness.Releases(t), legacy.Commit) {
		final := filepath.Join(harness.CompatDir, commit)
		if _, err := os.Stat(final); err == nil {
			continue
		}
		f := &capturer{t: t, commit: commit, out: t.TempDir(), old: harness.Release(t, commit)}
		f.names()
		f.jobFiles()
		f.snapshots()
		f.cluster()
		f.syncFolders()
		f.workdirs()
		f.unfinished()
		f.carried()
		f.autosaved()
		f.steered()
		f.kept()
		f.check(os.CopyFS(final, os.DirFS(f.out)))
	}
}

// capturer writes the files of one commit, by running its program.
type capturer struct {
	t           *testing.T
	commit, out string
	old         harness.Build
}

func (f *capturer) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *capturer) write(name, text string) {
	f.check(os.WriteFile(filepath.Join(f.out, name), []byte(text+"\n"), 0o644))
}

func (f *capturer) writeJSON(name string, v map[string]json.RawMessage) {
	text, err := json.MarshalIndent(v, "", " ")
	f.check(err)
	f.write(name, string(text))
}

// pack writes the files of a folder into an archive.
func (f *capturer) pack(dir, name string) {
	file, err := os.Create(filepath.Join(f.out, name))
	f.check(err)
	archive := zip.NewWriter(file)
	f.check(errors.Join(archive.AddFS(withoutSockets{os.DirFS(dir)}), archive.Close(), file.Close()))
}

// withoutSockets hides the sockets and lock files of a data folder.
type withoutSockets struct{ fs.FS }

func (w withoutSockets) ReadDir(name string) ([]fs.DirEntry, error) {
	all, err := fs.ReadDir(w.FS, name)
	return slices.DeleteFunc(all, func(e fs.DirEntry) bool {
		return !e.IsDir() && !e.Type().IsRegular() || filepath.Ext(e.Name()) == ".lock"
	}), err
}

func (f *capturer) names() {
	if f.commit != legacy.Commit { // it has no description of its API, and its nodes do not work with today's
		f.write("names.txt", strings.Join(namesOf(harness.NewDesk(f.t, f.old.Exe), f.old.Source), "\n"))
		f.write("jsonfields.txt", strings.Join(jsonFieldsOf(f.t, f.old.Source), "\n"))
		f.write("messages.txt", strings.Join(messagesOf(f.t, f.old.Source), "\n"))
	}
}

// snapshots keeps the states of random histories that the tests of version 0.0.1 wrote. Those of releases are in the folders of their levels.
func (f *capturer) snapshots() {
	for format := 1; format <= 3 && f.commit == legacy.Commit; format++ {
		state := repo.ReadText(f.t, f.old.Source, fmt.Sprintf("testdata/compat/v%d/ledger.snapshot", format))
		f.check(os.WriteFile(filepath.Join(f.out, fmt.Sprintf("format%d.snapshot", format)), []byte(state), 0o644))
	}
}

// jobFiles keeps the commit's example jobs, and the spec that it made of each.
func (f *capturer) jobFiles() {
	d, specs := harness.NewDesk(f.t, f.old.Exe), map[string]json.RawMessage{}
	d.Cwd = filepath.Join(f.out, "jobs")
	f.check(os.CopyFS(d.Cwd, os.DirFS(filepath.Join(f.old.Source, "testdata", "jobs"))))
	for name, text := range f.jobs() {
		f.check(os.WriteFile(filepath.Join(d.Cwd, "frozen-"+name+".yaml"), []byte(text), 0o644))
	}
	files, err := fs.Glob(os.DirFS(d.Cwd), "*.yaml")
	f.check(err)
	for _, file := range files {
		specs[file] = json.RawMessage(d.Must("submit", "--dry-run", "-o", "json", file))
	}
	f.writeJSON("specs.json", specs)
}

// jobs returns the job files of the captured cluster, by name.
func (f *capturer) jobs() map[string]string {
	results, window, codes, missed := "    results: ['*.txt']\n", "key_window", "retry: {attempts: 2, initial: 0}\nexit_codes: {3: fail, 4: elsewhere}", "missed: all, missed_within: 6h"
	graph := "stages:\n  - {name: a, run: echo a}\n  - {name: b, needs: [], run: echo b}\n  - {name: c, needs: [a, b], run: echo c}\n"
	if f.commit == legacy.Commit {
		results, window, codes, missed = "", "idempotency_window", "retry: {attempts: 2, initial: 0, permanent_on: [3, 65], elsewhere_on: [4]}", "misfire: run_all, misfire_grace: 6h, run_all_max: 5"
		graph = "jobs:\n  a: {run: echo a}\n  b: {run: echo b}\n  c: {needs: [a, b], run: echo c}\n"
	}
	const here = "placement: {require: [node=mini]}\n"
	return map[string]string{
		"done": "name: done\nlabels: {team: video}\nidempotency_key: once\n" + window + ": 20d\n" + here + `stages:
  - name: first
    shards: {items: [north, south]}
    shard_key: 'done-${LANJOBS_ITEM}'
` + results + `    run: echo "working on $LANJOBS_ITEM"; echo "$LANJOBS_ITEM" > "$LANJOBS_ITEM.txt"; lanjobs task output parts "$LANJOBS_ITEM"
  - name: second
    shards: {from: first.parts}
    run: echo "$LANJOBS_ITEM"
  - name: count
    shards: {range: 0-99, size: 50}
    run: lanjobs task range
  - name: alarm
    when: failure
    run: echo failed
`,
		"skipped":  "name: skipped\nshards: {items: [north]}\nshard_key: 'done-${LANJOBS_ITEM}'\nrun: exit 64\n",
		"failed":   "name: failed\nshards: 3\n" + here + codes + "\nrun: echo broken >&2; exit $((LANJOBS_SHARD * 3 % 5))\n",
		"graph":    "name: graph\n" + here + graph,
		"everyone": "name: everyone\nbroadcast: true\nrun: echo \"$LANJOBS_NODE\"\n",
		"halfway": "name: halfway\nqueue: video\npriority: 70\n" + here + `run: |
  if [ -e "$LANJOBS_CHECKPOINT" ]; then echo "from step $(cat "$LANJOBS_CHECKPOINT"), with shared state $(lanjobs task state get note)"; exit 0; fi
  printf kept | lanjobs task state put note
  echo 7 | lanjobs task checkpoint
  echo saved
  sleep 600
`,
		"waiting":   "name: waiting\nplacement: {require: [gpu=true]}\nenv: {SECRET: hush}\nrun: echo never\n",
		"cancelled": "name: cancelled\nplacement: {require: [gpu=true]}\nrun: echo never\n",
		"nightly":   "name: nightly\nschedule: {cron: '0 3 * * *', timezone: Europe/Berlin, " + missed + "}\n" + here + "run: echo tonight\n",
	}
}

// capturedQuestions are the commands whose JSON answers are kept.
var capturedQuestions = []string{"status", "ls", "ls --dead", "node ls", "node show mini", "node show nas", "queue ls", "queue show video", "schedule ls",
	"schedule show nightly", "schedule show nightly --file", "token ls", "client ls", "events --job done"}

// cluster plays a day in a cluster of two machines, and keeps what is left of it.
func (f *capturer) cluster() {
	d, client := harness.NewDesk(f.t, f.old.Exe), harness.NewDesk(f.t, f.old.Exe)
	d.Listen = harness.CapturedAddress
	stop := d.Serve("init", "--name", "home", "--node-name", "mini", "--foreground")
	client.Must("login", d.Listen, "--token", strings.TrimSpace(d.Must("token", "create", "--role", "operator", "-q")))
	f.pack(client.Path("config"), "login.zip")
	f.work(d)
	stop()
	f.pack(d.Path("data"), "log.zip")

	stop = d.Serve("serve")
	d.Await(" silent ", "node", "ls")
	questions, answers := slices.Clone(capturedQuestions), map[string]json.RawMessage{}
	for name := range f.jobs() {
		questions = append(questions, "show "+name, "show "+name+" --shards", "show "+name+" --attempts", "show "+name+" --file")
	}
	for _, command := range questions {
		if f.commit == legacy.Commit && strings.HasSuffix(command, "--file") {
			continue // it has no such flag
		}
		answers[command] = json.RawMessage(answer(d, command))
	}
	f.writeJSON("answers.json", answers)
	d.Must("backup", "save", "--out", filepath.Join(f.out, "home.backup"), "--passphrase-file", "passphrase")
	client.Must("run", "--local", "--shards", "4", "--", "lanjobs", "task", "output", "name", "value")
	f.pack(client.Path("data-run"), "run.zip")
	if f.commit == legacy.Commit { // it takes no snapshot when it stops
		stop()
		return
	}

	for range 300 { // a node that stops takes a snapshot after this many entries
		d.Must("node", "label", "mini", "env.MEDIA=/srv/media")
	}
	stop()
	d.Serve("serve")() // entries after the snapshot
	if found, _ := filepath.Glob(d.Path("data/raft/snapshots/*/state.bin")); len(found) == 0 {
		f.t.Fatal("the node took no snapshot")
	}
	f.pack(d.Path("data"), "snapshot.zip")
}

// work submits the jobs, and brings each into the state in which it is captured.
func (f *capturer) work(d *harness.Desk) {
	nas := harness.NewDesk(f.t, f.old.Exe)
	stopNAS := nas.Serve("join", d.Listen, "--token", strings.TrimSpace(d.Must("token", "create", "-q")), "--node-name", "nas", "--foreground")
	d.Must("token", "create", "--ttl", "24h")
	d.Must("node", "label", "mini", "env.MEDIA=/srv/media")
	d.Must("node", "label", "nas", "disk=large")
	d.Must("queue", "set", "video", "--max", "2")
	file := func(name string) string { return filepath.Join(f.out, "jobs", "frozen-"+name+".yaml") }
	for _, name := range []string{"done", "skipped", "graph", "everyone"} {
		d.Must("submit", file(name), "--wait")
	}
	if _, diag, code := d.Try("submit", file("failed"), "--wait"); code != 1 {
		f.t.Fatalf("the job failed ends with %d: %s", code, diag)
	}
	d.Must("submit", file("halfway"), file("waiting"), file("cancelled"), file("nightly"))
	d.Must("cancel", "cancelled", "--reason", "not needed", "--wait")
	d.Must("schedule", "trigger", "nightly", "--wait")
	d.Must("schedule", "pause", "nightly")
	d.Await("saved", "logs", "halfway")
	d.Must("pause", "halfway")
	stopNAS()
	d.Await(" silent ", "node", "ls")
}

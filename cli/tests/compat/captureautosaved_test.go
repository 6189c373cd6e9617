//go:build e2e && linux

package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
)

// simulationJob writes a link, and a database whose only row is still in its journal. It never writes never.cpt, for which the job warns.
// Only an attempt that gets the checkpoint ends.
const simulationJob = `name: simulation
stages:
  - name: simulate
    checkpoint_files: [steps, latest, runs.db, never.cpt]
    checkpoint_every: 1s
    results: [found]
    run: |
      if [ -e latest ]; then
        mkdir found
        readlink latest > found/link
        cp latest/state runs.db runs.db-wal found
        exit
      fi
      mkdir -p steps/7
      echo 'step 7' > steps/7/state
      ln -s steps/7 latest
      sqlite3 runs.db 'pragma journal_mode=wal' '.dbconfig no_ckpt_on_close on' 'create table runs(note)' "insert into runs values('` + journalRow + `')"
      sleep 600
`

// linksJob lists two links once. Its second stage always fails for one of them, and tolerates that.
const linksJob = `name: links
stages:
  - name: list
    shards: {items: [monday]}
    shard_key: 'links-${LANJOBS_ITEM}'
    run: lanjobs task output links "$(printf 'alive\ndead')"
  - name: fetch
    shards: {from: list.links}
    retry: {attempts: 1}
    success: {at_least: 50%}
    run: |
      echo "fetching $LANJOBS_ITEM"
      [ "$LANJOBS_ITEM" = alive ]
`

// siteJob tolerates the failure of b, so it withholds the input that is named after b, and warns.
const siteJob = `name: site
files: [out]
shards: {items: [a, b]}
retry: {attempts: 1}
success: {at_least: 50%}
results: ['out/*']
run: test "$LANJOBS_ITEM" = a && echo new > out/a.html
`

// autosaved stores a data folder and the folder of its user, with a checkpoint that no task has asked for, and with tolerated failures.
func (f *capturer) autosaved() {
	if !slices.Contains(releasesFrom(f.t, firstWithAutosaved), f.commit) {
		return
	}
	d := harness.NewDesk(f.t, f.old.Exe)
	d.Cwd = f.t.TempDir()
	stop := d.Serve("init", "--name", "home", "--node-name", "mini", "--slots", "2", "--foreground")
	putFile(d, "simulation.yaml", simulationJob)
	d.Must("submit", "simulation.yaml")

	f.tolerateFailures(d)
	f.failBatch(d)
	putFile(d, "unwanted.yaml", "name: unwanted\nplacement: {require: [gpu=true]}\nrun: echo never\n")
	d.Must("submit", "unwanted.yaml")
	d.Must("cancel", "unwanted", "--wait")

	d.Await("has not saved never.cpt", "show", "simulation")
	d.Must("get", "simulation", "--checkpoint")
	d.Must("pause", "simulation")
	stop()

	stop = d.Serve("serve") // the task has stopped, so the answers no longer change
	answers := map[string]json.RawMessage{}
	for _, job := range []string{"simulation", "links", "site", "batch", "unwanted"} {
		for _, command := range []string{"show " + job, "show " + job + " --shards", "show " + job + " --file"} {
			answers[command] = json.RawMessage(answer(d, command))
		}
	}
	stop()
	f.writeJSON("autosaved.json", answers)
	f.packWithDates(d.Cwd, "autosaved.tar.gz")
	f.pack(d.Path("data"), "autosaved.zip")
}

// tolerateFailures runs the jobs with success.at_least. The dead link fails twice, so that both a key and a stage store its excuse.
func (f *capturer) tolerateFailures(d *harness.Desk) {
	putFile(d, "links.yaml", linksJob)
	d.Must("submit", "links.yaml", "--wait")
	d.Must("submit", "links.yaml", "--wait")

	f.check(os.Mkdir(filepath.Join(d.Cwd, "out"), 0o755))
	putFile(d, "out/a.html", "old\n")
	putFile(d, "out/small-b.png", "old\n")
	putFile(d, "site.yaml", siteJob)
	d.Must("submit", "site.yaml", "--wait")
}

// failBatch runs a batch that changes its two files and then fails, so that each of them gets a failed shard.
func (f *capturer) failBatch(d *harness.Desk) {
	putFile(d, "a.in", "")
	putFile(d, "b.in", "")
	const script = `echo stamped | tee -a "$@"; exit 1`
	_, diag, code := d.Try("run", "--name", "batch", "--each", "*.in", "--set", "shards.size=2", "--", "sh", "-c", script, "sh", "{+}")
	if code != exit.Bad {
		f.t.Fatalf("the batch ends with %d: %s", code, diag)
	}
}

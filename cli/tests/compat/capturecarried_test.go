//go:build e2e && linux

package compat

import (
	"slices"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
)

// trainingJob saves files and an output line with a checkpoint, changes a file, and then waits. Only an attempt that gets the checkpoint ends.
const trainingJob = "name: " + trainingName + `
stages:
  - name: train
    files: [small, large]
    checkpoint_files: [state]
    results: [model]
    run: |
      if [ -e "$LANJOBS_CHECKPOINT" ]; then
        cp -R state model
        cp "$LANJOBS_CHECKPOINT" model/step
        cp "$LANJOBS_OUTPUT" model/outputs
        exit
      fi
      mkdir state
      tr a-z A-Z < small > state/small
      tr a-z A-Z < large > state/large
      echo loss=3 >> "$LANJOBS_OUTPUT"
      echo 7 | lanjobs task checkpoint
      echo 'half a step' >> state/small
      echo saved
      sleep 600
`

// inboxJob lists two letters once. Its second stage fails for one of them, unless FIXED is set.
const inboxJob = `name: inbox
stages:
  - name: list
    shards: {items: [monday]}
    shard_key: 'inbox-${LANJOBS_ITEM}'
    run: lanjobs task output letters "$(printf 'easy\nhard')"
  - name: answer
    shards: {from: list.letters}
    retry: {attempts: 1}
    run: |
      echo "answering $LANJOBS_ITEM"
      [ "$LANJOBS_ITEM" = easy ] || [ -n "${FIXED:-}" ]
`

// carried stores a data folder and the folder of its user, with what the release carries over to a later attempt, job or run.
func (f *capturer) carried() {
	if !slices.Contains(releasesFrom(f.t, firstWithCarried), f.commit) {
		return
	}
	d := harness.NewDesk(f.t, f.old.Exe)
	d.Cwd = f.t.TempDir()
	stop := d.Serve("init", "--name", "home", "--node-name", "mini", "--slots", "2", "--foreground")
	d.Must("node", "promote", "mini", "--only")

	splitBook(d, "one\ntwo\nthree\n")
	splitBook(d, "one\ntwo\n")

	putFile(d, "inbox.yaml", inboxJob)
	if _, diag, code := d.Try("submit", "inbox.yaml", "--wait"); code != exit.Bad {
		f.t.Fatalf("the job inbox ends with %d: %s", code, diag)
	}

	putFile(d, "small", smallScene)
	putFile(d, "large", largeScene)
	putFile(d, "training.yaml", trainingJob)
	d.Must("submit", "training.yaml")
	d.Await("saved", "logs", trainingName)
	d.Must("pause", trainingName)
	stop()
	f.packWithDates(d.Cwd, "carried.tar.gz")
	f.pack(d.Path("data"), "carried.zip")
}

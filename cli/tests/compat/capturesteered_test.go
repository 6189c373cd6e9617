//go:build e2e && linux

package compat

import (
	"encoding/json"
	"slices"

	"lanjobs/cli/tests/harness"
)

// pagesJob writes one file for each item. The first attempt of b hangs after it has written its file.
const pagesJob = `name: pages
shards: {items: [a, b, c]}
timeout: 1h
results: ['${LANJOBS_ITEM}.txt']
run: |
  echo "attempt $LANJOBS_ATTEMPT" > "$LANJOBS_ITEM.txt"
  if [ "$LANJOBS_ITEM$LANJOBS_ATTEMPT" = b1 ]; then
    echo hanging
    sleep 600
  fi
`

// damagedJob fails for one of its two items.
const damagedJob = `name: damaged
stages:
  - {name: convert, shards: {items: [good, bad]}, retry: {attempts: 1}, run: 'test "$LANJOBS_ITEM" = good'}
  - {name: publish, run: echo published}
`

// onceJob waits for a machine with a label.
const onceJob = "name: once\non_stop: fail\nplacement: {require: [room=cellar]}\nrun: echo once\n"

// steered stores a data folder with jobs whose single tasks a user has cancelled, repeated or passed over.
func (f *capturer) steered() {
	if !slices.Contains(releasesFrom(f.t, firstWithSteered), f.commit) {
		return
	}
	d := harness.NewDesk(f.t, f.old.Exe)
	d.Cwd = f.t.TempDir()
	stop := d.Serve("init", "--name", "home", "--node-name", "mini", "--slots", "3", "--foreground")
	putFile(d, "pages.yaml", pagesJob)
	d.Must("submit", "pages.yaml")
	d.Await("hanging", "logs", "pages/main/1")
	d.Must("retry", "pages/main/1", "--dead", "--update", "--set", "timeout=2h")
	d.Must("cancel", "pages/main/1", "--wait")
	d.Await("failed", "ls", "--name", "pages", "--state", "failed")
	d.Must("retry", "pages/main/0", "--all", "--yes")
	d.Await("failed", "ls", "--name", "pages", "--state", "failed")

	putFile(d, "damaged.yaml", damagedJob)
	d.Must("submit", "damaged.yaml")
	d.Await("failed", "ls", "--name", "damaged", "--state", "failed")
	d.Must("retry", "damaged", "--update", "--set", "stages.convert.success.at_least=1")
	d.Await("partial", "ls", "--name", "damaged")

	putFile(d, "once.yaml", onceJob)
	d.Must("submit", "once.yaml")
	stop()

	stop = d.Serve("serve")
	answers := map[string]json.RawMessage{}
	for _, job := range []string{"pages", "damaged", "once"} {
		for _, command := range []string{"show " + job, "show " + job + " --shards", "show " + job + " --file"} {
			answers[command] = json.RawMessage(answer(d, command))
		}
	}
	stop()
	f.writeJSON("steered.json", answers)
	f.pack(d.Path("data"), "steered.zip")
}

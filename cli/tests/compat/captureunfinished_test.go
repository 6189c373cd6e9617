//go:build e2e && linux

package compat

import (
	"fmt"
	"slices"

	"lanjobs/cli/tests/harness"
)

// renderJob saves two results and a checkpoint, and then waits. Only an attempt that gets the checkpoint ends, and it copies what else it got.
const renderJob = `name: %s
files: [small, large]
results: ['frames/*']
run: |
  if [ -e "$LANJOBS_CHECKPOINT" ]; then
    cat "$LANJOBS_CHECKPOINT" frames/1 frames/2 > frames/3
    exit
  fi
  mkdir frames
  tr a-z A-Z < small > frames/1
  tr a-z A-Z < large > frames/2
  lanjobs task result frames/1 frames/2
  echo 'next: 3' | lanjobs task checkpoint
  echo saved
  sleep 600
`

// unfinished stops a node of the release in the middle of its work, and stores its data folder with the folder of its user.
func (f *capturer) unfinished() {
	if !slices.Contains(releasesFrom(f.t, firstWithUnfinished), f.commit) {
		return
	}
	d := harness.NewDesk(f.t, f.old.Exe)
	d.Cwd = f.t.TempDir()
	stop := d.Serve("init", "--name", "home", "--node-name", "mini", "--slots", "2", "--foreground")

	putFile(d, "report.txt", ownReport)
	runReport(d, "of the release")
	putFile(d, "result.txt", ownResult)
	d.Must("run", "--force", "--results", "result.txt", "--", "sh", "-c", "echo forced > result.txt")

	putFile(d, "small", smallScene)
	putFile(d, "large", largeScene)
	for _, job := range unfinishedJobs {
		putFile(d, "render.yaml", fmt.Sprintf(renderJob, job))
		d.Must("submit", "render.yaml")
		d.Await("saved", "logs", job)
	}
	d.Must("pause", pausedJob)
	stop()
	f.packWithDates(d.Cwd, "unfinished.tar.gz")
	f.pack(d.Path("data"), "unfinished.zip")
}

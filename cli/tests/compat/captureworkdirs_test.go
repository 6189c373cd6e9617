//go:build e2e && linux

package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
)

// workdirFiles are the files with which the captured jobs begin. ROOT stands for their folder.
var workdirFiles = map[string]string{
	"cron/crontab": `HOME=ROOT/cron
CRON_TZ=Europe/Berlin
GREETING = "good  night"
API_TOKEN=hush
30 3 */2 * mon echo "$GREETING $API_TOKEN 100\% $(cat)" >> notes%from the input
`,
	"wiki/backup.yaml": `name: backup
workdir: ROOT/wiki
retry: {attempts: 1}
stages:
  - {name: check, run: echo check >> steps}
  - {name: stop, run: echo stop >> steps}
  - {name: copy, run: echo copy >> steps; test -e disk}
  - {name: start, when: always, undoes: stop, run: echo start >> steps}
`,
	"job/apply.yaml": `name: apply
workdir: ROOT/shop
files: [price.sql]
run: cat price.sql
`,
	"suite/tests.yaml": `name: tests
shards: {items: [passes, fails]}
reports: ['junit/*.xml']
retry: {attempts: 1}
run: echo "$LANJOBS_ITEM" >> "$HOME/ran"; mkdir -p junit; echo "it $LANJOBS_ITEM" > "junit/$LANJOBS_ITEM.xml"; test "$LANJOBS_ITEM" = passes
`,
	"service/start.yaml": `name: service
workdir: ROOT/service
leave_running: true
run: echo started >> starts; sleep 600 & echo $! > pid
`,
	"job/price.sql": "price 10\n",
	"shop/stock":    "a file of the user\n",
}

// workdirs lets the release run jobs that work in folders of the user, and stores these folders with the data folder.
func (f *capturer) workdirs() {
	if !slices.Contains(releasesFrom(f.t, firstWithReplaced), f.commit) {
		return
	}
	d := harness.NewDesk(f.t, f.old.Exe)
	d.Cwd = claimWorkdirs(f.t, f.commit)
	for name, text := range workdirFiles {
		f.check(os.MkdirAll(filepath.Join(d.Cwd, filepath.Dir(name)), 0o755))
		putFile(d, name, strings.ReplaceAll(text, "ROOT", d.Cwd))
	}
	stop := d.Serve("init", "--name", "home", "--node-name", "mini", "--foreground")

	d.Must("schedule", "import", "cron/crontab")
	schedule := strings.TrimSpace(d.Must("schedule", "ls", "-o", "name"))
	d.Must("schedule", "trigger", schedule, "--wait")

	_, diag, code := d.Try("submit", "wiki/backup.yaml", "--wait")
	if code != exit.Bad {
		f.t.Fatalf("the backup without its disk ends with %d: %s", code, diag)
	}

	// The job replaces first a file that it has sent itself, and then one that the user has edited.
	d.Must("run", "job/apply.yaml")
	putFile(d, "job/price.sql", "price 20\n")
	d.Must("run", "job/apply.yaml")
	putFile(d, "shop/price.sql", "price 25, edited by hand\n")
	d.Must("run", "job/apply.yaml")

	questions := []string{"ls", "schedule ls", "schedule show " + schedule, "schedule show " + schedule + " --file",
		"show backup", "show backup --attempts", "show backup --file"}
	if slices.Contains(releasesFrom(f.t, firstWithRows), f.commit) {
		f.failTests(d)
		f.leaveServiceRunning(d)
		questions = append(questions, "show tests", "show tests --shards", "show tests --file", "show service", "show service --attempts", "show service --file")
	}

	answers := map[string]json.RawMessage{}
	for _, command := range questions {
		answers[command] = json.RawMessage(answer(d, command))
	}
	stop()
	f.writeJSON("workdirs.json", answers)
	f.packWithDates(d.Cwd, "workdirs.tar.gz")
	f.pack(d.Path("data"), "workdirs.zip")
}

// failTests runs a job with reports, of which one shard fails. Nobody fetches them.
func (f *capturer) failTests(d *harness.Desk) {
	_, diag, code := d.Try("submit", "suite/tests.yaml", "--wait")
	if code != exit.Bad {
		f.t.Fatalf("the tests end with %d: %s", code, diag)
	}
}

// leaveServiceRunning runs a job whose program is still alive when the data folder is packed.
func (f *capturer) leaveServiceRunning(d *harness.Desk) {
	d.Must("submit", "service/start.yaml", "--wait")
	pid := servicePID(d)
	f.t.Cleanup(func() { f.check(syscall.Kill(pid, syscall.SIGKILL)) })
}

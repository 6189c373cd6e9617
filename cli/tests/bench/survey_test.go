//go:build bench && linux

package bench

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"lanjobs/cli/tests/harness"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// use is one thing that users do. Its scripts are for bash, and have the functions of surveyFunctions. They run in a folder for each size
// of input, and $N is that size: 1 or 10.
type use struct {
	name          string
	given         string // makes the input; it runs once in a folder, however many uses have it
	before, after string // run around each round, and are not timed
	ours          string
	plain         string // the plain way. By default it prints, or downloads, a file with what ours has printed.
	hasOneSize    bool
}

const surveyFunctions = `set -e -o pipefail
api() { curl -fsS --unix-socket "$SOCKET" "http://node/v1/$1" "${@:2}"; }
page() { curl -fsS -b "$COOKIES" "$DASHBOARD/$1" "${@:2}"; }
small_files() { mkdir -p "$1"; seq "$2" | split -l 1 -a 5 -d - "$1/"; }
held_jobs() { seq -f $'---\nname: held%.0f\nqueue: held\ncommand: [x]' "$1"; }
each() { xargs -P "$SLOTS" "$@"; }
`

// The inputs that several uses share. The queue held is paused, so its jobs only wait.
const (
	givenList     = `seq $((N*100)) >list; lanjobs run --name list$N --lines list -- echo {}`
	givenLongList = `seq -f 'https://example.org/page/%.0f' $((N*10000)) >long`
	givenLog      = `seq -f 'line %.0f of a program that prints much' $((N*100000)) >log; lanjobs run --name log$N --set keep_output=512Mi -- cat log`
	givenResults  = `small_files made $((N*200)); tar cf made.tar made; lanjobs run --name results$N --files made.tar --results made --into first -- tar xf made.tar`
	givenFailures = `seq $((N*30)) >bad; ! lanjobs run --name bad$N --lines bad --set retry.attempts=1 -- false {}`
	givenTree     = `small_files tree/a $((N*200))`
	givenLarge    = `head -c $((N*10))M /dev/urandom >large`
	givenSynced   = `small_files in $((N*500)); mkdir out; cp -r in out/; ` + syncFiles + ` --skip-existing -- cp {} out/{}`
	givenBackup   = `echo 'a passphrase for the benchmark' >phrase; lanjobs init --listen "$LISTEN"; ` + startGuard + "; " + saveBackup + ` --out saved`

	syncFiles  = `lanjobs run --sync --each 'in/*' --results 'out/{}'`
	startGuard = `lanjobs run -- true` // a node that has restarted has no guard until then
	saveBackup = `lanjobs backup save --passphrase-file phrase --yes`
	holdList   = `lanjobs run --detach --name held --set queue=held --lines long -- echo {}`
	cancelHeld = `lanjobs ls --state pending -o name | xargs -r lanjobs cancel --yes`
)

var uses = []use{
	{name: "version", ours: `lanjobs version`, hasOneSize: true},
	{name: "help", ours: `lanjobs help all`, hasOneSize: true},
	{name: "run", ours: `lanjobs run -- true`, plain: `sh -c /bin/true`, hasOneSize: true},
	{name: "run-local", ours: `lanjobs run --local -- true`, plain: `sh -c /bin/true`, hasOneSize: true},
	{name: "run-attach", ours: `seq $((N*4)) | each -n1 lanjobs run --attach --here -- true`, plain: `seq $((N*4)) | each -n1 true`},
	{name: "run-lines", given: givenList, ours: `lanjobs run --lines list -k -- echo {}`, plain: `each -n1 echo <list`},
	{name: "run-table", given: `{ echo a,b; seq -f '%.0f,x' $((N*100)); } >table.csv`,
		ours: `lanjobs run --csv table.csv -o csv -- echo '{"sum": {a}}'`, plain: `each -n1 echo <table.csv`},
	{name: "run-batches", given: givenLongList, ours: `lanjobs run --lines long --size 1000 -k -- echo {+}`, plain: `each -n1000 echo <long`},
	{name: "run-output", given: givenLog, ours: `lanjobs run -- cat log`, plain: `cat log | cat`},
	{name: "run-stdin", given: givenLog, ours: `lanjobs run --stdin -- wc -l <log`, plain: `cat log | wc -l`},
	{name: "run-pipe", given: givenLog, ours: `lanjobs run --pipe -- cat <log`, plain: `split -C 10M --filter cat log | cat`},
	{name: "run-each", given: `small_files few $((N*20))`, before: `rm -rf copies; mkdir -p copies/few`,
		ours: `lanjobs run --each 'few/*' --results 'copies/{}' -- cp {} copies/{}`, plain: `ls few/* | each -I{} cp {} copies/{}`},
	{name: "run-files", given: givenTree, before: `rm -rf copy`, ours: `lanjobs run --files tree -- true`, plain: `cp -r tree copy`},
	{name: "run-folder", given: givenTree, before: `rm -f a.tar`,
		ours: `lanjobs run --each 'tree/*/' --results '{/}.tar' -- tar cf {/}.tar {}`, plain: `tar cf a.tar tree/a`},
	{name: "run-large", given: givenLarge, before: `rm -f large.out; date +%N >>large`,
		ours: `lanjobs run --files large --results large.out -- cp large large.out`, plain: `cp large large.out; sync large.out`},
	{name: "sync-unchanged", given: givenSynced, ours: syncFiles + ` -- cp {} out/{}`, plain: `rsync -an in out/`},
	{name: "sync-one", given: givenSynced, before: `echo >>in/00001`, ours: syncFiles + ` -- cp {} out/{}`, plain: `rsync -a in out/`},
	{name: "submit-jobs", given: `held_jobs $((N*20)) >jobs.yaml`,
		ours: `lanjobs submit jobs.yaml`, after: cancelHeld, plain: `cp jobs.yaml kept; sync kept`},
	{name: "submit-list", given: givenLongList, before: `date +%N >>long`, ours: holdList, after: cancelHeld, plain: `cp long kept; sync kept`},
	{name: "get", given: givenResults, before: `rm -rf got`, ours: `lanjobs get results$N --into got`, plain: `cp -r made got`},

	{name: "status", ours: `lanjobs status`, hasOneSize: true},
	{name: "ps", ours: `lanjobs ps -o wide`, hasOneSize: true},
	{name: "ls", ours: `lanjobs ls`, hasOneSize: true},
	{name: "ls-name", given: givenList, ours: `lanjobs ls --name list$N`, hasOneSize: true},
	{name: "ls-dead", given: givenFailures, ours: `lanjobs ls --dead`},
	{name: "show", given: givenList, ours: `lanjobs show list$N`},
	{name: "show-attempts", given: givenList, ours: `lanjobs show list$N --attempts`},
	{name: "show-csv", given: givenList, ours: `lanjobs show list$N -o csv`},
	{name: "show-why", given: givenLongList, before: holdList, ours: `lanjobs show held --why`, after: cancelHeld},
	{name: "logs", given: givenLog, ours: `lanjobs logs log$N`},
	{name: "logs-tail", given: givenLog, ours: `lanjobs logs log$N --tail 10`, plain: `tail log`},
	{name: "logs-grep", given: givenLog, ours: `lanjobs logs log$N --grep 'LINE 77777 '`, plain: `grep -i 'LINE 77777 ' log`},
	{name: "logs-list", given: givenList, ours: `lanjobs logs list$N`},
	{name: "logs-list-grep", given: givenList, ours: `lanjobs logs list$N --grep 77`, plain: `grep -i 77 list`},
	{name: "events-since", before: `date -u +%FT%TZ >now`, ours: `lanjobs events --since "$(<now)"`, hasOneSize: true},
	{name: "events-job", given: givenList, ours: `lanjobs events --job list$N`},
	{name: "wait", given: givenList, ours: `lanjobs wait list$N`},
	{name: "cancel", given: givenLongList, before: holdList, ours: `lanjobs cancel held --yes --wait`, after: cancelHeld},
	{name: "retry", given: givenFailures, ours: `! lanjobs retry bad$N --wait --yes`, plain: `! each -n1 false <bad`},
	{name: "retry-all", given: givenList, ours: `lanjobs retry list$N --all --wait --yes`, plain: `each -n1 echo <list`},
	{name: "rm", given: givenLongList, before: holdList + "; " + cancelHeld + "; cp long kept", ours: `lanjobs rm held --yes`, plain: `rm kept`},
	{name: "rm-many", before: `touch $(seq -f gone%.0f $((N*10))); held_jobs $((N*10)) | lanjobs submit - >ids; ` + cancelHeld,
		ours: `lanjobs rm --yes $(<ids)`, plain: `rm gone*`},
	{name: "rm-older", ours: `lanjobs rm --older-than 30d --yes`, hasOneSize: true},
	{name: "schedule-import", given: `seq -f '0 3 1 1 * echo %.0f' $((N*5)) >crontab`, ours: `lanjobs schedule import crontab`,
		after: `lanjobs schedule ls -o name | sed /^sensor$/d | xargs -r lanjobs schedule rm --yes`, plain: `cp crontab kept; sync kept`},
	{name: "schedule-ls", ours: `lanjobs schedule ls`, hasOneSize: true},
	{name: "schedule-show", ours: `lanjobs schedule show sensor`, hasOneSize: true},
	{name: "schedule-trigger", ours: `lanjobs schedule trigger sensor --wait`, plain: `sh -c /bin/true`, hasOneSize: true},
	{name: "node-show", ours: `lanjobs node show "$(lanjobs node ls -o name)"`, hasOneSize: true},
	{name: "queue-ls", ours: `lanjobs queue ls`, hasOneSize: true},
	{name: "alerts", ours: `lanjobs alerts ls`, hasOneSize: true},
	{name: "doctor", ours: `lanjobs doctor || test $? = 1`, hasOneSize: true},

	{name: "api-status", ours: `api status`, hasOneSize: true},
	{name: "api-metrics", ours: `api metrics`, hasOneSize: true},
	{name: "api-jobs", ours: `api 'jobs?limit=20'`, hasOneSize: true},
	{name: "api-job", given: givenList, ours: `api jobs/list$N`},
	{name: "api-items", given: givenList, ours: `api jobs/list$N/items`},
	{name: "api-timeline", given: givenList, ours: `api jobs/list$N/timeline`},
	{name: "api-output", given: givenLog, ours: `api jobs/log$N/output`},
	{name: "api-results.tar", given: givenResults, ours: `api jobs/results$N/results.tar`, plain: `tar c made`},
	{name: "api-submit", ours: `api jobs -H 'Content-Type: application/yaml' -d '{name: held, queue: held, command: [x]}'`, after: cancelHeld, hasOneSize: true},
	{name: "api-upload", given: givenResults, ours: `api jobs -F 'job={name: held, queue: held, files: [made], command: [x]}' -F tar=@made.tar`, after: cancelHeld,
		before: `rm -rf got; mkdir got`, plain: `tar xf made.tar -C got`},

	{name: "page-overview", ours: `page ''`, hasOneSize: true},
	{name: "page-jobs", ours: `page jobs`, hasOneSize: true},
	{name: "page-jobs-search", ours: `page 'jobs?q=list'`, hasOneSize: true},
	{name: "page-job", given: givenList, ours: `page jobs/list$N`},
	{name: "page-failed-job", given: givenFailures, ours: `page jobs/bad$N`},
	{name: "page-task", given: givenLog, ours: `page jobs/log$N/main/0`},
	{name: "page-output", given: givenList, ours: `page jobs/list$N/output`},
	{name: "page-search", given: givenLog, ours: `page "jobs/log$N/search?q=line+77777+"`, plain: `grep -i 'line 77777 ' log`},
	{name: "page-results", given: givenResults, ours: `page jobs/results$N/results`},
	{name: "page-zip", given: givenResults, ours: `page jobs/results$N/results/download`, plain: `zip -qr0 - made`},
	{name: "page-csv", given: givenList, ours: `page jobs/list$N/items/download`},
	{name: "page-upload", given: givenLarge, before: `date +%N >>large`, after: cancelHeld,
		ours: `page new -F 'job={name: held, queue: held, files: [large], command: [x]}' -F file=@large -w '%{redirect_url}' | grep /jobs/`, plain: `cp large kept; sync kept`},
	{name: "page-events", ours: `page events`, hasOneSize: true},
	{name: "page-schedules", ours: `page schedules`, hasOneSize: true},
	{name: "page-schedule", ours: `page schedules/sensor`, hasOneSize: true},
	{name: "page-queues", ours: `page queues`, hasOneSize: true},
	{name: "page-machines", ours: `page machines`, hasOneSize: true},
	{name: "page-alerts", ours: `page alerts`, hasOneSize: true},
	{name: "page-cluster", ours: `page cluster`, hasOneSize: true},
	{name: "page-new", ours: `page new`, hasOneSize: true},

	// These come last, because only a cluster has backups. The restored cluster gets its own network, so that it does not meet the original.
	{name: "backup-save", given: givenBackup, before: `rm -f kept`, ours: saveBackup + ` --out kept`, plain: `cp saved kept; sync kept`, hasOneSize: true},
	{name: "backup-restore", given: givenBackup, before: `rm -rf "$SPARE"`, plain: `cp saved kept; sync kept`, hasOneSize: true,
		ours: `unshare --net sh -c 'ip link set lo up; exec "$@"' sh \
			lanjobs backup restore saved --passphrase-file phrase --yes --data-dir "$SPARE" --listen 127.0.0.1 --foreground 2>&1 |
			{ grep -m1 registered; lanjobs stop --data-dir "$SPARE" & cat; }`},
}

const (
	surveySlots = 8
	runsOfMonth = 30 * 24 * 12 // of a schedule that runs every five minutes
	jobsOfMonth = 1000

	surveyRounds = 3
	enoughTime   = 150 * time.Millisecond // a script that has taken so long is not repeated
)

// TestSurvey prints the table of `make bench-survey`. It fails if a script fails, but never because of a time.
func TestSurvey(t *testing.T) {
	needAll(t, "bash", "curl", "rsync", "zip")
	chosen := chosenUses(t, os.Getenv("LANJOBS_BENCH_ROWS"))
	if !isolated(t) {
		return
	}
	b := newBench(t)
	fresh, old := newSurveyNode(b, "new"), newSurveyNode(b, "month")
	old.liveAMonth()
	small := max(1, int(benchScale(t)))

	fmt.Printf("`make bench-survey` on %s.\nA cell has the CPU time and the wall time in ms, and the CPU time as a multiple of the plain way's:\n", machine())
	printHead("use", "plain way", "new node", "10 times the input", "after a month", "10 times the input")
	for _, u := range chosen {
		cells := []string{u.name, u.plainName()}
		for _, node := range []*surveyNode{fresh, old} {
			large := ""
			cells = append(cells, node.cell(u, small))
			if !u.hasOneSize {
				large = node.cell(u, 10*small)
			}
			cells = append(cells, large)
		}
		fmt.Printf("| %s |\n", strings.Join(cells, " | "))
	}
}

// chosenUses returns the uses whose names begin with a word of a list. An empty list chooses all.
func chosenUses(t *testing.T, list string) (chosen []use) {
	for prefix := range strings.SplitSeq(list, ",") {
		matching := slices.DeleteFunc(slices.Clone(uses), func(u use) bool { return !strings.HasPrefix(u.name, prefix) })
		if len(matching) == 0 {
			t.Fatalf("no row begins with %q. The rows are in cli/tests/bench/survey_test.go", prefix)
		}
		chosen = append(chosen, matching...)
	}
	return chosen
}

// plainWay returns the script that a use is compared with.
func (u use) plainWay() string {
	if strings.HasPrefix(u.name, "api-") || strings.HasPrefix(u.name, "page-") {
		return cmp.Or(u.plain, `curl -fsS "$STATIC/$N/ours"`)
	}
	return cmp.Or(u.plain, `cat ours`)
}

// plainName returns the program that does the work of the plain way.
func (u use) plainName() string {
	if strings.Contains(u.plainWay(), "each ") {
		return "xargs"
	}
	return strings.Fields(u.plainWay())[0]
}

// surveyNode is a node without a cluster, with its dashboard.
type surveyNode struct {
	*benchNode
	dashboard *harness.Member
	dir       string // has a folder for each size of input
	env       []string
	isGiven   map[givenInput]bool
}

type givenInput struct {
	script string
	size   int
}

func newSurveyNode(b *bench, name string) *surveyNode {
	n := &surveyNode{benchNode: b.alone(surveySlots).nodes[0], dir: filepath.Join(b.dir, name), isGiven: map[givenInput]bool{}}
	b.check(os.MkdirAll(filepath.Join(n.dir, "bin"), 0o700))
	b.check(os.Symlink(b.exe, filepath.Join(n.dir, "bin", "lanjobs")))
	static := httptest.NewServer(http.FileServer(http.Dir(n.dir)))
	b.t.Cleanup(static.Close)
	origin, login := n.startDashboard()
	n.env = append(os.Environ(),
		"HOME="+n.dir,
		"PATH="+filepath.Join(n.dir, "bin")+":"+os.Getenv("PATH"),
		"LANJOBS_DATA_DIR="+n.Dir,
		"SPARE="+n.Dir+"-spare",
		"LISTEN=127.0.0.1:"+strconv.Itoa(n.Lab.Port),
		"SLOTS="+strconv.Itoa(surveySlots),
		"SOCKET="+transport.SocketPath(n.Dir),
		"STATIC="+static.URL,
		"DASHBOARD="+origin,
		"COOKIES="+filepath.Join(n.dir, "cookies"))
	n.script(`curl -fsS -c "$COOKIES" '`+login+`'
		lanjobs queue set held; lanjobs queue pause held
		echo '{name: sensor, schedule: {cron: 0 3 1 1 *, overlap: allow}, command: [echo, "21.5"]}' | lanjobs submit -
		lanjobs schedule trigger sensor --wait`, 0, "said")
	return n
}

// startDashboard returns the dashboard's address, and the link that logs a browser in.
func (n *surveyNode) startDashboard() (origin, login string) {
	n.dashboard = &harness.Member{Lab: n.Lab, Name: "ui", Dir: n.Dir, Log: n.Dir + "-ui.log", Wrap: []string{"env", "XDG_CONFIG_HOME=" + n.dir}}
	n.dashboard.Spawn("ui", "--print")
	var link []string
	n.b.until("the link of lanjobs ui", time.Minute, func() bool {
		link = regexp.MustCompile(`((http://[\d.:]+)/in\S+)\n`).FindStringSubmatch(n.dashboard.Text())
		return link != nil
	})
	return link[2], link[1]
}

// liveAMonth runs as many jobs as a month brings. To save time, they start no process.
func (n *surveyNode) liveAMonth() {
	flags := n.Flags
	n.restart(append(slices.Clip(flags), "--noop-runner"))
	n.b.manyJobs(&benchCluster{b: n.b, nodes: []*benchNode{n.benchNode}}, jobsOfMonth)
	n.b.load(n.benchNode, runsOfMonth, 1, surveySlots, func(int) {
		if _, err := n.api.Call(n.b.t.Context(), apitype.TriggerSchedule.At("sensor")); err != nil {
			n.b.t.Error(err)
		}
	})
	n.restart(flags)
	n.script(`lanjobs schedule trigger sensor --wait`, 0, "said")
}

func (n *surveyNode) restart(flags []string) {
	n.Kill(syscall.SIGTERM)
	n.Flags = flags
	n.start()
}

// cell times a use and its plain way with one size of input.
func (n *surveyNode) cell(u use, size int) string {
	if input := (givenInput{u.given, size}); !n.isGiven[input] {
		n.isGiven[input] = true
		n.script(u.given, size, "said")
	}
	ours := n.leastCost(u, size, func() cost {
		before := n.serversCPU()
		c := n.script(u.ours, size, "ours")
		c.cpu += n.serversCPU() - before
		return c
	})
	plain := n.leastCost(u, size, func() cost { return n.script(u.plainWay(), size, "plain") })
	return fmt.Sprintf("%d, %d, ×%.1f", ours.cpu.Milliseconds(), ours.wall.Milliseconds(), ours.cpu.Seconds()/plain.cpu.Seconds())
}

type cost struct{ cpu, wall time.Duration }

// leastCost returns the round of a use that has taken the least CPU time. In others, the node may have collected garbage or done late work.
func (n *surveyNode) leastCost(u use, size int, round func() cost) cost {
	var rounds []cost
	for spent := time.Duration(0); len(rounds) < surveyRounds && spent < enoughTime; {
		prepared := n.script(u.before, size, "said")
		c := round()
		n.script(u.after, size, "said")
		rounds = append(rounds, c)
		spent += prepared.cpu + c.cpu
	}
	return slices.MinFunc(rounds, func(a, b cost) int { return cmp.Compare(a.cpu, b.cpu) })
}

// script runs a script in the folder of a size, with its standard output in a file there. It returns what the script's own processes cost.
func (n *surveyNode) script(text string, size int, output string) cost {
	if text == "" {
		return cost{}
	}
	cmd := exec.Command("bash", "-c", surveyFunctions+text)
	cmd.Dir = filepath.Join(n.dir, strconv.Itoa(size))
	cmd.Env = append(slices.Clip(n.env), "N="+strconv.Itoa(size))
	n.b.check(os.MkdirAll(cmd.Dir, 0o700))
	file, err := os.Create(filepath.Join(cmd.Dir, output))
	n.b.check(err)
	defer file.Close()
	var messages bytes.Buffer
	cmd.Stdout, cmd.Stderr = file, &messages
	start := time.Now()
	if err := cmd.Run(); err != nil {
		n.b.t.Errorf("%s: %v\n%s", text, err, harness.LastLines(messages.String(), 10))
	}
	return cost{cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), wall: time.Since(start)}
}

// serversCPU returns the CPU time of the node, its guard and its dashboard, and of the tasks that have ended.
func (n *surveyNode) serversCPU() (used time.Duration) {
	const tick = 10 * time.Millisecond
	for _, pid := range []int{n.PID(), n.Guard(), n.dashboard.PID()} {
		p, err := procfs.NewProc(pid)
		n.b.check(err)
		stat, err := p.Stat()
		n.b.check(err)
		used += cpuTime(pid) + time.Duration(stat.CUTime+stat.CSTime)*tick
	}
	return used
}

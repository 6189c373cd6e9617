package rules

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
)

// pkg is the output of `go list` for one package.
type pkg struct {
	ImportPath, Dir, Doc string
	Imports              []string
	GoFiles              []string
}

var listPackages = sync.OnceValues(func() ([]byte, error) {
	cmd := exec.Command("go", "list", "-json=ImportPath,Dir,Doc,Imports,GoFiles", "./...")
	cmd.Dir = repo.Root
	return cmd.Output()
})

func packages(t *testing.T) []pkg {
	t.Helper()
	systemtest.NeedPrograms(t, "go")
	out, err := listPackages()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []pkg
	for d := json.NewDecoder(strings.NewReader(string(out))); ; {
		var p pkg
		if err := d.Decode(&p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}

// importRules lists which packages each package may import, and why. A name includes its subpackages. The row with the longest matching name
// applies.
var importRules = []struct{ pkg, imports, why string }{
	{"", "cli", "main starts the command line and nothing else"},
	{"task", "task", "everybody may use the words and rules of jobs, so they know nobody"},
	{"fsm", "fsm task task/format/wire", "the ledger is pure: all replicas must agree on what it imports"},
	{"transport", "transport task", "messages travel without knowing what jobs are"},
	{"transport/pake", "", "an exchange of secrets can be read in one place"},
	{"node", "node transport fsm task", "a node is put together from all parts"},
	{"node/leader/plan", "fsm task", "a decision is a function of what is known"},
	{"node/leader/wallclock", "", "the cluster's time is a function of the members' clocks"},
	{"node/leader/timetable", "fsm task", "the due runs are a function of the ledger and the time"},
	{"node/leader/wakeplan", "node/leader/plan node/leader/timetable fsm task", "a machine is woken for what the plan would give it"},
	{"node/leader/rollout", "fsm task", "whose turn it is follows from the ledger and a report"},
	{"node/leader/copies", "fsm task", "the place of a copy follows from the ledger and the loads"},
	{"node/leader/timeouts", "node/leader/plan fsm task", "what is out of time follows from what is known"},
	{"node/leader/failing", "node/leader/plan fsm task", "a machine's failures are counted from the ledger alone"},
	{"node/leader/simulate", "node/leader/plan node/leader/timeouts fsm task", "a simulation uses the real ledger and the real plan alone"},
	{"node/leader/why", "node/leader/plan node/leader/wakeplan node/leader/rollout transport fsm task", "reasons come from the plan, whoever asks"},
	{"node/monitor/alerts", "node/leader/plan node/leader/why node/leader/rollout node/leader/failing fsm task", "alerts are a function of what is known, like a plan"},
	{"node/leader", "node/leader node/monitor/alerts transport fsm task", "leader and worker meet over the network only, also on one machine"},
	{"node/worker", "transport task", "leader and worker meet over the network only, also on one machine"},
	{"node/monitor/observe", "task", "the audit log takes events, whatever made them"},
	{"node/files/filestore", "transport/identity task", "the store keeps contents; it knows neither jobs nor other machines"},
	{"node/files", "node/files/filestore transport task", "machines without a ledger store, move and clean up files too"},
	{"node/files/logstore", "node/files/storage transport task", "machines without a ledger keep and serve output too"},
	{"node/raft", "node/raft node/machine/local node/monitor/observe transport fsm task", "Raft keeps entries, whoever proposes them and whatever they mean"},
	{"node/raft/recovery", "node/raft node/machine/local node/monitor/observe node/files/filestore transport fsm task", "a restore brings back a ledger, and the files of its schedules"},
	{"node/members", "node/members node/leader node/machine/local node/raft/raftstore node/files/filestore transport fsm task", "a machine joins and calls others before it runs any task"},
	{"node/members/clocks", "node/leader/wallclock node/machine/doctor node/machine/notices transport task", "clocks are compared without a ledger or a leader too"},
	{"node/members/clones", "node/members/network node/machine/local node/machine/notices transport task", "a clone is found before Raft starts"},
	{"node/members/generations", "node/members/network node/machine/local node/machine/notices node/raft/recovery node/monitor/alerts transport task", "a newer generation is found before Raft starts"},
	{"node/machine", "node/machine node/leader/wakeplan node/raft/boltfile node/raft/raftstore node/files/filestore transport fsm task", "what concerns this computer knows neither worker nor API"},
	{"node/api", "node/api node/leader node/monitor/alerts node/monitor/observe transport fsm task", "the API reads the ledger and asks the leader"},
	{"node/monitor/notify", "transport task", "a message is made from what the API says; who gets one, and when, the leader decides"},
	{"node/web", "node/web transport task", "pages are a client of the API: they can do nothing that a command cannot"},
	{"node/machine/doctor", "node/machine/gpus node/machine/disk task", "a diagnosis needs a machine and no cluster"},
	{"node/machine/doctor/peers", "node/machine/doctor node/members/network transport task", "connections are tested without a ledger or a leader too"},
	{"cli", "cli node transport task", "commands ask the API or start a node; they never touch the ledger"},
	{"cli/jobwork", "cli/jobwork cli/guess cli/files cli/command cli/client cli/terminal cli/video node transport task", "a job is loaded and followed alike, whichever command asks"},
	{"cli/guess", "cli/guess cli/terminal task", "a guess about a job is the same, whichever command asks"},
	{"cli/guess/cmdline", "cli/guess cli/commands/run/request cli/command cli/terminal task", "a guess reads the line, and knows nothing of its execution"},
	{"cli/files", "cli/files cli/command cli/client cli/terminal cli/system node/files/filestore transport task", "files travel alike, whichever command asks"},
	{"cli/command", "cli/localnode cli/client cli/terminal cli/system node transport task", "it knows no single command"},
	{"cli/localnode", "cli/localnode cli/client cli/terminal cli/system node transport task", "a node starts alike, whichever command needs it"},
	{"cli/client", "cli/terminal cli/system node transport task", "a connection needs no command"},
	{"cli/terminal", "cli/terminal cli/system transport task", "printing needs no connection"},
	{"cli/system", "task", "it knows only the operating system"},
	{"cli/packaging", "", "archives and packages are made from built programs"},
	{"cli/localnode/service", "task/text/paste task/text/lazy", "service managers run a command line, whatever it does"},
	{"cli/terminal/report", "cli/terminal/exit cli/terminal/screen task", "what a person sees follows from the facts, whichever command reports them"},
	{"cli/video", "task", "a conversion knows neither jobs nor clusters"},
	{"cli/localnode/resolver", "task", "a lookup needs only the system"},
	{"cli/commands/intask", "cli/command cli/terminal/exit cli/terminal/report cli/terminal/screen cli/video task", "a task speaks to its own node only"},
}

// within reports whether a package is one of the names, or inside one of them.
func within(pkg, names string) bool {
	return slices.ContainsFunc(strings.Fields(names), func(name string) bool { return pkg == name || strings.HasPrefix(pkg, name+"/") })
}

func TestImportsFollowTheLayers(t *testing.T) {
	short := func(path string) string { return strings.TrimPrefix(strings.TrimPrefix(path, "lanjobs"), "/") }
	for _, p := range packages(t) {
		rule := importRules[0]
		for _, r := range importRules {
			if len(r.pkg) > len(rule.pkg) && within(short(p.ImportPath), r.pkg) {
				rule = r
			}
		}
		if rule.pkg == "" && p.ImportPath != "lanjobs" {
			t.Errorf("%s has no rule: a new folder at the top needs a row here, with its reason", p.ImportPath)
		}
		for _, imp := range p.Imports {
			if within(short(imp), "cli/tests") && !within(short(p.ImportPath), "cli/tests") {
				t.Errorf("%s imports %s, which is not a part of the program", p.ImportPath, imp)
			}
			if strings.HasPrefix(imp, "lanjobs/") && !within(short(imp), rule.imports) {
				t.Errorf("%s imports %s: %s", p.ImportPath, imp, rule.why)
			}
		}
	}
}

// askForGuesses are the only packages that may import a guess. Each of them prints what it is told. A reader of any other package, such as
// the parser, the ledger, the leader, the worker or the runner, need not know cli/guess.
var askForGuesses = []string{"cli", "cli/commands/jobs", "cli/commands/run", "cli/commands/run/typed", "cli/commands/submit", "cli/jobwork/await",
	"cli/jobwork/loader"}

// knownToGuesses are the only packages that a guess may import, besides other guesses and the helpers for text. A guess is sometimes wrong,
// so it gets nothing with which to submit, cancel or write.
var knownToGuesses = []string{"cli/command", "cli/commands/run/request", "cli/terminal/exit", "cli/terminal/report", "task", "task/policy/schedule",
	"task/spec/glob", "task/spec/itemlist", "task/spec/jobfile", "task/spec/mentions", "task/spec/origin", "task/spec/shell", "task/system/mswin"}

func TestGuessesStayInTheirFolder(t *testing.T) {
	for _, p := range packages(t) {
		name := strings.TrimPrefix(p.ImportPath, "lanjobs/")
		isGuess := within(name, "cli/guess")
		mayAsk := isGuess || slices.Contains(askForGuesses, name)
		for _, path := range p.Imports {
			imported, isOurs := strings.CutPrefix(path, "lanjobs/")
			if within(imported, "cli/guess") && !mayAsk {
				t.Errorf("%s imports %s: only the packages in askForGuesses may depend on a guess", name, imported)
			}
			isKnown := within(imported, "cli/guess task/text") || slices.Contains(knownToGuesses, imported)
			mayAct := isOurs && !isKnown || within(path, "net os/exec syscall")
			if isGuess && mayAct {
				t.Errorf("%s imports %s: a guess only reads, so let its caller hand in the facts", name, imported)
			}
		}
	}
}

// acts matches the parts of a command.Call that reach a node or a person, and the functions of package os that change a file.
var acts = regexp.MustCompile(`\.(API|Host|Reach|Report|RecentStatus|Confirm\w*|Ask|AskBriefly)\b|\breport\.New\b|` +
	`\bos\.(Ch\w+|CopyFS|Create\w*|Link|Mkdir\w*|OpenFile|Remove\w*|Rename|Symlink|Truncate|WriteFile)\b`)

// A guess needs package os to read files, and a command.Call to read the line, so the rule of imports is not enough.
func TestGuessesOnlyRead(t *testing.T) {
	for name, text := range sourcesIn(t, "cli/guess") {
		if found := acts.FindString(text); found != "" {
			t.Errorf("%s uses %s: return a guess.Finding, and let the caller act", name, found)
		}
	}
}

// A rule about a package that has moved would pass without checking anything.
func TestRulesNamePackagesThatExist(t *testing.T) {
	named := slices.Concat(bootless, askForGuesses, knownToGuesses, slices.Collect(maps.Keys(bootTypes)))
	for _, r := range importRules {
		named = append(named, strings.Fields(r.pkg+" "+r.imports)...)
	}
	for _, name := range named {
		if _, err := os.Stat(filepath.Join(repo.Root, strings.TrimPrefix(name, "lanjobs/"))); err != nil {
			t.Error(err)
		}
	}
}

func TestEveryPackageHasADocComment(t *testing.T) {
	for _, p := range packages(t) {
		if p.Doc == "" && p.ImportPath != "lanjobs/node/clustertest" {
			t.Errorf("%s has no package comment", p.ImportPath)
		}
	}
}

// ownTime lists the files that may use Go's clock directly, with the reasons. The packages under cli may also use it.
var ownTime = map[string]string{
	"task/system/sysclock/*":           "the clock itself",
	"transport/memnet/*":               "a network for tests, which run in virtual time",
	"task/system/power/power_linux.go": "its seconds bound a question that may be given up at any moment",
	"task/system/fileop/*":             "its pauses are a part of one system call, and end no deadline",
	"task/runner/taskclient/guard.go":  "the same",
	"transport/discovery/sockets.go":   "memberlist asks for the arrival time of packets",
	"task/runner/files/stamp.go":       "it compares with the dates of files, and sets no deadline",
}

func TestTimeComesFromTheClock(t *testing.T) {
	forbidden := map[string][]string{
		"time":    {"Now", "Since", "Until", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick", "Sleep"},
		"context": {"WithTimeout", "WithTimeoutCause", "WithDeadline", "WithDeadlineCause"},
	}
	for _, p := range packages(t) {
		folder := strings.TrimPrefix(p.ImportPath, "lanjobs/")
		if within(folder, "cli") || ownTime[folder+"/*"] != "" {
			continue
		}
		for _, name := range p.GoFiles {
			if ownTime[folder+"/"+name] != "" {
				continue
			}
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(f, func(n ast.Node) bool {
				if s, ok := n.(*ast.SelectorExpr); ok {
					x, ok := s.X.(*ast.Ident)
					if ok && slices.Contains(forbidden[x.Name], s.Sel.Name) {
						t.Errorf("%s/%s uses %s.%s: hand it a task.Clock (a deadline on Go's own clock stands still in sleep)", p.ImportPath, name, x.Name, s.Sel.Name)
					}
				}
				return true
			})
		}
	}
}

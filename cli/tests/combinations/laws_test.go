//go:build e2e && linux

package combinations

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
)

// maxHints is how many hints a user follows: to replace a file, to retry a task, and to fetch the results.
// The command that comes back to the job after a Ctrl-C does not count.
const maxHints = 3

// interrupted is the exit code after a Ctrl-C.
const interrupted = 130

const secondPass = "--second-pass"

// judge checks the laws 1 and 2. It waits for a command, and then follows the hints until the results are delivered.
func (p *play) judge(c *command) {
	p.T.Helper()
	var steps []string
	limit := maxHints
	if p.finish(c).exitCode() == interrupted {
		limit++
	}
	for {
		c = p.waitIfAsked(p.finish(c))
		steps = append(steps, fmt.Sprintf("lanjobs %s (exit code %d)", c.line, c.exitCode()))
		flaws := p.flaws(c)
		if c.exitCode() == 0 && len(flaws) > 0 {
			p.T.Fatalf("law 1: lanjobs %s has exited with 0, but:\n%s", c.line, strings.Join(flaws, "\n"))
		}
		delivers := p.kind.deliversTable(c.line) || p.kind.deliversFiles(c.line)
		isRightToFail := len(p.damaged) > 0 && len(flaws) == 0 && !p.statesOpenFailure(c)
		isDelivered := c.exitCode() == 0 && !p.statesOpenFailure(c)
		if delivers && (isDelivered || isRightToFail) {
			return
		}
		if len(steps) > limit {
			p.T.Fatalf("law 2: these commands do not lead to a delivery:\n%s", strings.Join(slices.Concat(steps, flaws), "\n"))
		}
		if strings.HasPrefix(c.line, "retry ") && p.kind.isSync() {
			p.awaitEnd() // the hint has no --wait
		}
		line := p.hint(c)
		p.touchRemade(line)
		c = p.start(line)
	}
}

var asksToWait = regexp.MustCompile(`(?m)lanjobs (wait j\S+)$`)

// waitIfAsked follows the hint of a command that has come too early, and repeats that command. It returns the last command.
func (p *play) waitIfAsked(c *command) *command {
	match := asksToWait.FindStringSubmatch(c.stderr())
	if match == nil || c.exitCode() == 0 {
		return c
	}
	p.finish(p.start(match[1]))
	return p.finish(p.start(c.line))
}

// failedRow matches a JSON record or a row of CSV whose task has failed.
var failedRow = regexp.MustCompile(`"state":"failed"|^"item\d+","failed"`)

// statesFailure reports whether a command that only reads a job has printed a row which says that an item has failed, and that is true.
func (p *play) statesFailure(c *command, item string) bool {
	if !strings.HasPrefix(c.line, "logs ") && !strings.HasPrefix(c.line, "show ") {
		return false
	}
	isItsRow := func(row string) bool { return strings.Contains(row, item) && failedRow.MatchString(row) }
	return slices.ContainsFunc(strings.Split(c.stdout(), "\n"), isItsRow) && p.stateOf(item) == "failed"
}

// statesOpenFailure reports whether such a row is that of an item which the user has not given up. The command has then not delivered,
// whatever its exit code is, and law 2 applies.
func (p *play) statesOpenFailure(c *command) bool {
	return slices.ContainsFunc(p.items, func(item string) bool { return !p.damaged[item] && p.statesFailure(c, item) })
}

// remakesOutput matches the hint that runs finished tasks again, because their output is lost.
var remakesOutput = regexp.MustCompile(`^retry (\S+) --all --yes$`)

// touchRemade notes the items that such a hint runs again. Only those count that have succeeded on the lost machine.
func (p *play) touchRemade(line string) {
	match := remakesOutput.FindStringSubmatch(line)
	if match == nil || !p.has("lost-machine") {
		return
	}
	ref, err := task.ParseRef(match[1])
	p.home.Check(err)
	for _, item := range p.items {
		for _, a := range p.attemptsAt(item) {
			isNamed := slices.ContainsFunc(ref.Shards, func(r task.Range) bool { return r.First <= a.shard && a.shard <= r.Last })
			if isNamed && a.result != nil && a.node != p.home.Name && a.node != p.pc.Name {
				p.touched[item] = true
			}
		}
	}
}

// hints match the printed commands that lead to results, the most direct first. The other printed commands explain a failure.
var hints = []*regexp.Regexp{
	regexp.MustCompile(`(?m)lanjobs ((?:get|run) .*` + secondPass + `.*)$`),
	regexp.MustCompile(`(?m)lanjobs (get \S+(?: --force| --wait)*)$`),
	regexp.MustCompile(`lanjobs (logs \S+ (?:-k|-o json))`),
	regexp.MustCompile(`lanjobs (show \S+ -o csv)`),
	regexp.MustCompile(`(?m)lanjobs (retry j\S+)(?:$| ·)`),
	regexp.MustCompile(`(?m)lanjobs (retry j\S+ --all)$`),
	regexp.MustCompile(`lanjobs (logs \S+ -f)`),
}

// hint returns the line that the user types after a command has not delivered: the one that it has printed, or else the usual one.
func (p *play) hint(c *command) string {
	usual := cmp.Or(p.kind.again, p.kind.line)
	showsNoTrouble := c.exitCode() == 0 && !p.statesOpenFailure(c)
	if showsNoTrouble || strings.Contains(c.stderr(), "the same command again") {
		return usual
	}
	for _, pattern := range hints {
		if match := pattern.FindStringSubmatch(c.stderr()); match != nil {
			return strings.Replace(match[1], " --all", " --all --yes", 1) // the user answers its question with yes
		}
	}
	return usual
}

// flaws compares what a command delivers with the latest successes.
func (p *play) flaws(c *command) (flaws []string) {
	if p.kind.deliversFiles(c.line) {
		flaws = append(flaws, p.compare(c, "the folder", p.inFolder())...)
		flaws = append(flaws, p.missingFolders()...)
	}
	if p.kind.deliversTable(c.line) {
		flaws = append(flaws, p.compare(c, "the output", c.inTable())...)
	}
	return flaws
}

func (p *play) compare(c *command, place string, values []string) (flaws []string) {
	for _, item := range p.items {
		got := valuesOf(item, values)
		want := p.latestSuccess(c, item)
		switch {
		case want == nil && !p.damaged[item] && !p.statesFailure(c, item):
			flaws = append(flaws, item+" has never succeeded")
		case !slices.Equal(got, want):
			flaws = append(flaws, fmt.Sprintf("%s has %v, want %v", place, got, want))
		}
	}
	return flaws
}

// latestSuccess returns the result that a command owes for an item: the latest one of its job. A run of --sync has no single job. It owes the
// latest one of all jobs that law 5 lets into the folder.
func (p *play) latestSuccess(c *command, item string) []string {
	all := filter(p.attemptsAt(item), func(a attempt) bool { return a.result != nil })
	successes := filter(all, func(a attempt) bool { return !p.kind.isSync() || strings.Contains(c.line, string(a.job)) })
	if len(successes) == 0 {
		successes = filter(all, func(a attempt) bool { return len(a.result) == 1 || p.consented[a.fence] })
	}
	if len(successes) == 0 {
		return nil
	}
	return successes[len(successes)-1].result
}

// missingFolders names the empty subfolders that the result folders lack.
func (p *play) missingFolders() (flaws []string) {
	if !p.kind.folders {
		return nil
	}
	for _, value := range p.inFolder() {
		item, _, _ := strings.Cut(value, "@")
		if _, err := os.Stat(p.path("out/" + item + "/empty")); err != nil {
			flaws = append(flaws, err.Error())
		}
	}
	return flaws
}

// eachFile calls visit for each file in the user's folder and in .lanjobs-replaced. It leaves out the records and drafts of lanjobs.
func (p *play) eachFile(visit func(name, content string)) {
	p.home.Check(fs.WalkDir(os.DirFS(p.path(".")), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil { // a waiting command may have moved a folder
			return nil
		}
		isInternal := strings.HasPrefix(entry.Name(), ".lanjobs-") && entry.Name() != replaced.DirName
		switch {
		case isInternal && entry.IsDir():
			return fs.SkipDir
		case !isInternal && !entry.IsDir():
			visit(name, readText(p.path(name)))
		}
		return nil
	}))
}

// lookAtFolder records the contents of the user's files for law 4, and checks law 5.
func (p *play) lookAtFolder() {
	p.eachFile(func(name, content string) {
		isWrittenByTask := p.kind.shared && strings.HasPrefix(name, "out/") // the user's own program overwrites it
		if content != "" && !isWrittenByTask && !strings.Contains(name, replaced.DirName) {
			p.contents[content] = name
		}
	})
	if p.kind.inPlace {
		p.judgePasses()
	}
}

// judgeLosses checks law 4.
func (p *play) judgeLosses() {
	isThere := map[string]bool{}
	p.eachFile(func(_, content string) { isThere[content] = true })
	for content, name := range p.contents {
		if !isThere[content] {
			p.T.Errorf("law 4: %s had the content %q, which is now neither in the folder nor in %s", name, content, replaced.DirName)
		}
	}
}

// noteConsent notes the successes that a command with --second-pass could deliver. Call it when that command has ended.
func (p *play) noteConsent() {
	for _, a := range p.attempts() {
		p.consented[a.fence] = a.result != nil
	}
}

// judgePasses checks law 5. Each pass in place appends one value to its file.
func (p *play) judgePasses() {
	consents := filter(p.commands, func(c *command) bool { return strings.Contains(c.line, secondPass) })
	values := p.inFolder()
	for _, item := range p.items {
		allowed := 1
		if p.repeated[item] {
			allowed += len(consents)
		}
		if got := valuesOf(item, values); len(got) > allowed {
			p.T.Fatalf("law 5: the file of %s has the passes %v, want at most %d", item, got, allowed)
		}
	}
}

// inFolder returns the values in the user's files.
func (p *play) inFolder() (values []string) {
	if p.kind.files == "" {
		return nil
	}
	paths, err := filepath.Glob(p.path(p.kind.files))
	p.home.Check(err)
	for _, path := range paths {
		values = append(values, valuePattern.FindAllString(readText(path), -1)...)
	}
	return values
}

// inTable returns the values that a command has printed. A JSON record has its value in two fields, which count as one.
func (c *command) inTable() (values []string) {
	for line := range strings.Lines(c.stdout()) {
		values = append(values, slices.Compact(valuePattern.FindAllString(line, -1))...)
	}
	return values
}

// judgeRepeats checks law 3.
func (p *play) judgeRepeats() {
	for _, item := range p.items {
		attempts := p.attemptsAt(item)
		if len(attempts) > 1 && !p.touched[item] && !p.wasStarved(attempts[0]) {
			p.T.Errorf("law 3: nobody has touched %s, but it has run %d times, want once", item, len(attempts))
		}
	}
}

var lostLease = []task.End{task.EndLeaseExpired, task.EndLeaseLost, task.EndNotConfirmed}

// wasStarved reports whether an attempt has lost a short lease, as it may on an overloaded machine.
func (p *play) wasStarved(a attempt) bool {
	if !p.has("lost-machine") {
		return false
	}
	return slices.ContainsFunc(p.shards(a.job), func(s apitype.ShardView) bool {
		return slices.ContainsFunc(s.History, func(v apitype.AttemptView) bool {
			return uint64(v.Fence) == a.fence && slices.Contains(lostLease, task.End(v.State))
		})
	})
}

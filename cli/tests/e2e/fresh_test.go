//go:build e2e && linux

package e2e

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"lanjobs/cli/tests/harness"
)

// A user edits, interrupts and repeats a random line, with the real command and a real node. These laws hold:
//
//   - A run that nobody disturbs prints and leaves what a fresh run does, or it says that it may not.
//   - Nothing that the user has written is lost.
//   - No report is kept that the user has not changed, and the report of a deleted item is named.
//   - A repeat runs nothing, and neither does the undo of a typo.
//
// LANJOBS_SEEDS and LANJOBS_FIRST_SEED choose other stories.
func TestProcUpToDateMeansUpToDate(t *testing.T) {
	t.Parallel()
	// Stories mostly wait while --sync watches their files, so more of them run at once than -parallel allows.
	const atOnce, normalSeeds = 15, 30
	first, _ := strconv.Atoi(os.Getenv("LANJOBS_FIRST_SEED"))
	seeds, _ := strconv.Atoi(os.Getenv("LANJOBS_SEEDS"))
	l := harness.NewLab(t)
	withSlots := fmt.Sprintf(`exec "$@" --slots %d`, 4*atOnce)
	l.Add("a", fmt.Sprintf("127.0.0.1:%d", l.Port)).Wrap = []string{"sh", "-c", withSlots, "sh"}
	l.Start()
	var stories sync.WaitGroup
	running := make(chan struct{}, atOnce)
	for i := range cmp.Or(seeds, normalSeeds) {
		running <- struct{}{}
		stories.Go(func() {
			defer func() { <-running }()
			seed := first + i
			t.Run(fmt.Sprint("LANJOBS_FIRST_SEED=", seed), func(t *testing.T) { newUserStory(t, l, seed).play() })
		})
	}
	stories.Wait()
}

// userStory is what one user does with one line in one folder.
type userStory struct {
	t      *testing.T
	lab    *harness.Lab
	random *rand.Rand
	line   userLine
	folder *userFolder
	gates  *taskGates

	isSettled bool     // nothing has happened since a complete run
	dropped   []string // the items that the user has deleted
	diary     []string // is printed after a failure
}

func newUserStory(t *testing.T, l *harness.Lab, seed int) *userStory {
	s := &userStory{t: t, lab: l, random: rand.New(rand.NewPCG(uint64(seed), 0)), gates: newTaskGates(t)}
	s.line = lineOfSeed(seed, s.random)
	s.folder = newUserFolder(t, seed, s.gates.dir)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("\n" + strings.Join(s.diary, "\n"))
		}
	})
	return s
}

func (s *userStory) note(format string, values ...any) {
	s.diary = append(s.diary, fmt.Sprintf(format, values...))
}

func (s *userStory) fail(format string, values ...any) {
	s.t.Helper()
	s.note("FAULT: "+format, values...)
	s.t.Errorf(format, values...)
}

func (s *userStory) sometimes() bool { return s.random.IntN(2) == 0 }

func (s *userStory) play() {
	const rounds = 3
	if s.sometimes() {
		s.runWithoutSync()
		s.edit()
	}
	s.settle()
	for round := 0; round < rounds && !s.t.Failed(); round++ {
		for range 1 + s.random.IntN(2) {
			harness.AnyOf(s.random, s.acts()...)()
			s.isSettled = false
		}
		s.settle()
	}
}

// acts returns what the user can do next.
func (s *userStory) acts() []func() {
	acts := []func(){s.edit, s.makeTypoAndUndo, s.editDuringJob, s.checkOutDuringJob, s.interruptJob, s.prepareData, s.runWithoutSync}
	if s.line.hasResults {
		acts = append(acts, s.writeOverResult, s.tryOtherBranch)
	}
	if s.line.hasReports {
		acts = append(acts, s.writeOverReport)
	}
	if s.line.hasLock {
		acts = append(acts, s.editLockDuringJob)
	}
	if len(s.itemsOf(s.line)) > 1 {
		acts = append(acts, s.dropItem)
	}
	return acts
}

// itemsOf returns the names of a line's items.
func (s *userStory) itemsOf(line userLine) []string {
	if line.list == noList {
		return []string{line.argument}
	}
	return s.folder.items
}

func (s *userStory) anyItem() string { return harness.AnyOf(s.random, s.itemsOf(s.line)...) }

// inputs returns the files that the answers depend on.
func (s *userStory) inputs() []string {
	inputs := []string{"job.sh", "lib.sh", "data.txt"}
	if s.line.list == eachFile {
		inputs = append(inputs, fileOfItem(s.anyItem()))
	}
	return inputs
}

// runCalmly runs a line while the user does nothing else.
func (s *userStory) runCalmly(line userLine, flags ...string) *userRun {
	r := s.start(line, flags...)
	r.finish()
	s.checkIsFresh(r)
	s.checkNamesOldReports(r)
	return r
}

// settle brings the line up to date as a user would: with another run for items that wait, and with --force if the user's own file is in
// the way. A command that always refused would otherwise satisfy all laws.
func (s *userStory) settle() {
	r := s.runCalmly(s.line, "--sync")
	if !r.claimsSuccess() && r.closingSays(" waiting") {
		r = s.runCalmly(s.line, "--sync")
	}
	if !r.claimsSuccess() && s.hasOwnResult() {
		r = s.runCalmly(s.line, "--sync", "--force")
	}
	if !r.claimsSuccess() {
		s.fail("the line does not get up to date")
		return
	}
	s.checkRanNothing(s.runCalmly(s.line, "--sync"), "in a repeat")
	s.isSettled = true
}

func (s *userStory) hasOwnResult() bool {
	return slices.ContainsFunc(s.itemsOf(s.line), func(name string) bool { return s.folder.isUsers(resultOfItem(name)) })
}

func (s *userStory) editFile(name string) {
	s.folder.edit(name)
	s.note("edit %s to version %d", name, s.folder.version)
}

func (s *userStory) edit() { s.editFile(harness.AnyOf(s.random, s.inputs()...)) }

// checkOut changes some inputs, and returns how to get the earlier contents back. As with git, they then have new dates.
func (s *userStory) checkOut() (back func()) {
	inputs := s.inputs()
	always := harness.AnyOf(s.random, inputs...)
	changed := slices.DeleteFunc(inputs, func(name string) bool { return name != always && s.sometimes() })
	before := map[string]string{}
	for _, name := range changed {
		before[name] = s.folder.read(name)
		s.editFile(name)
	}
	return func() {
		s.note("restore %s", changed)
		for name, content := range before {
			s.folder.write(name, content)
		}
	}
}

func (s *userStory) makeTypoAndUndo() {
	script := s.folder.read("job.sh")
	s.note("make a typo in job.sh")
	s.folder.write("job.sh", strings.Replace(script, `echo "$answer"`+"\n", `ehco "$answer"`+"\n", 1))
	r := s.start(s.line, "--sync")
	r.finish()
	isCompared := s.line.inputs != hiddenInPlace || s.line.runsEachTime()
	if r.claimsSuccess() && isCompared && s.isSettled {
		s.fail("stale output: the run succeeds with a broken script")
	}
	s.note("undo the typo")
	s.folder.write("job.sh", script)
	if s.isSettled && !s.line.hasReports {
		s.checkRanNothing(s.runCalmly(s.line, "--sync"), "after a typo and its undo")
	}
}

// startJob outdates the items, and returns a run that has stopped at one of its first gates. Its tasks run one by one.
func (s *userStory) startJob() *userRun {
	s.editFile("data.txt")
	if s.line.inputs == hiddenInPlace { // no edit outdates these rows
		s.note("delete the record")
		s.folder.removeRecord()
	}
	r := s.start(s.line, "--sync", "-j 1")
	r.passGates(1 + s.random.IntN(min(2*len(s.itemsOf(s.line)), 3)))
	return r
}

func (s *userStory) editDuringJob() {
	r := s.startJob()
	s.edit()
	r.finish()
}

func (s *userStory) checkOutDuringJob() {
	r := s.startJob()
	back := s.checkOut()
	r.passGates(1 + s.random.IntN(2))
	back()
	r.finish()
}

func (s *userStory) interruptJob() {
	s.startJob().interrupt()
	if s.sometimes() {
		s.edit()
	}
}

// editLockDuringJob edits the file that --reports matches by chance.
func (s *userStory) editLockDuringJob() {
	var r *userRun
	if s.sometimes() {
		r = s.startJob()
	} else {
		r = s.start(s.line, "-j 1")
		r.passGates(1)
	}
	s.editFile("lock.json")
	r.finish()
}

func (s *userStory) prepareData() { s.runCalmly(s.line.preparation(), "--sync") }

func (s *userStory) runWithoutSync() {
	if s.sometimes() {
		s.edit()
	}
	if s.line.hasResults && s.sometimes() {
		s.runCalmly(s.line, "--force")
		return
	}
	s.runCalmly(s.line)
}

// tryOtherBranch leaves results that the present inputs have not made.
func (s *userStory) tryOtherBranch() {
	back := s.checkOut()
	s.runCalmly(s.line, "--force")
	back()
}

// writeOver edits a file that lanjobs delivers, or puts the user's own in its place.
func (s *userStory) writeOver(name string) {
	if s.sometimes() {
		s.note("delete %s", name)
		s.folder.remove(name)
	}
	s.note("write a note into %s", name)
	s.folder.addNote(name)
	harness.AnyOf(s.random, s.edit, s.runWithoutSync, func() {})()
}

func (s *userStory) writeOverResult() {
	s.writeOver(resultOfItem(s.anyItem()))
	if s.sometimes() {
		s.runCalmly(s.line, "--force")
	}
}

func (s *userStory) writeOverReport() { s.writeOver(reportOfItem(s.anyItem())) }

func (s *userStory) dropItem() {
	name := s.folder.dropItem()
	s.dropped = append(s.dropped, name)
	s.note("delete the item %s", name)
}

package syncer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// sweep is a world with rows. The row x reads the file x.src if there is one. Its command prints WORK(x:CONTENT) and the number of its run,
// writes the first part to each result, and fails for "bad" content. All rows read the file script from the folder, which adds to their work.
type sweep struct {
	*world
	rand     *rand.Rand
	rows     []string
	quiet    bool // the invocation prints no answers
	isTable  bool // it prints them at its end
	lacking  bool // each row lacks a file
	searches int  // for the results of a row
	printed  []string
	runs     int
	rowJobs  map[task.JobID]*rowJob

	mayBeOutputs map[string]task.Sum // further files that all rows name
}

type rowJob struct {
	work   string
	rows   []string
	output map[int]string // a file is read when its task starts
}

func newSweep(t *testing.T, seed int, results ...string) *sweep {
	s := &sweep{world: newWorld(t, results...), rand: rand.New(rand.NewPCG(uint64(seed), 1)), rowJobs: map[task.JobID]*rowJob{}}
	s.cfg.HasRows, s.cfg.RetryFailed = true, true
	return s
}

const script, failedFacts = "script", "failed"

func (s *sweep) workNow() string { return s.work + s.read(script) }

func (s *sweep) answerOf(work, row string) string {
	return work + "(" + row + ":" + s.read(row+".src") + ")"
}

// sync is one run over the rows.
func (s *sweep) sync() (Summary, error) {
	s.printed = nil
	f, err := Open(s.t.Context(), s.cfg)
	s.must(err)
	defer f.Close()
	f.writing = func() map[string]bool { return nil }
	if s.large {
		f.hashBudget = 0
	}
	inv := Invocation{CacheKey: s.workNow(), Watched: []File{{script, s.path(script)}}, Results: func(id string) ([]string, bool) {
		s.searches++
		names := s.resultsOf(id)
		isMissing := func(name string) bool { return !exists(s.path(name)) }
		return task.Map(names, s.path), len(names) > 0 && !slices.ContainsFunc(names, isMissing)
	}}
	inv.MayBeOutputs = s.mayBeOutputs
	s.ledger.serve(&inv)
	for name := range s.mayBeOutputs {
		inv.Watched = append(inv.Watched, File{name, s.path(name)})
	}
	if !s.quiet {
		inv.Printer = s
	}
	seen := map[string]int{}
	for _, text := range s.rows {
		seen[text]++
		row := &Row{Text: text}
		if own := text + ".src"; exists(s.path(own)) {
			row.Files = []File{{Name: own, Path: s.path(own)}}
		}
		item := f.RowItem(fmt.Sprint(text, ".", seen[text]), row)
		if s.lacking {
			item.MissingInput = "its file is missing"
		}
		inv.Items = append(inv.Items, item)
	}
	plan, err := f.Plan(s.t.Context(), inv)
	s.must(err)
	return f.Run(s.t.Context(), plan, s, 3)
}

func (s *sweep) IsFailure(facts []byte) bool { return string(facts) == failedFacts }

func (s *sweep) AtEnd() bool  { return s.isTable }
func (s *sweep) Flush() error { return nil }

func (s *sweep) Print(o Outcome) error {
	if o.Index != len(s.printed) {
		s.t.Fatalf("row %d is printed after %q", o.Index, s.printed)
	}
	var text []byte
	if o.Output != nil {
		text, _ = io.ReadAll(io.MultiReader(o.Output.Stdout, o.Output.Stderr))
	}
	s.printed = append(s.printed, string(text))
	return nil
}

func (s *sweep) Submit(_ context.Context, ids []string) (task.JobID, string, error) {
	s.started += len(ids)
	id := task.JobID(fmt.Sprint("j", s.started))
	rowOf := func(id string) string { return id[:strings.Index(id, ".")] }
	s.rowJobs[id] = &rowJob{s.work, task.Map(ids, rowOf), map[int]string{}}
	work := s.workNow()
	return id, work, s.between()
}

func (s *sweep) Cancel(_ context.Context, id task.JobID) { delete(s.rowJobs, id) }

func (s *sweep) Collect(ctx context.Context, id task.JobID, d *Delivery) error {
	j := s.rowJobs[id]
	if j == nil {
		return nil
	}
	for shard, row := range j.rows {
		if j.output[shard] == "" {
			s.runs++
			j.output[shard] = fmt.Sprint(s.answerOf(j.work+s.read(script), row), "#", s.runs)
		}
		if !strings.Contains(j.output[shard], "bad") {
			d.NoteFence(d.RowAt(shard), s.ledger.succeed(id, Success{Shard: shard}))
		}
		for _, step := range s.stepsOf(ctx, d, shard, j.output[shard]) {
			if err := s.between(); err != nil {
				return err
			}
			step()
		}
	}
	return s.between()
}

// stepsOf returns what happens when a task has ended. Its answer arrives at any time among its results.
func (s *sweep) stepsOf(ctx context.Context, d *Delivery, shard int, output string) (steps []func()) {
	item, fails := d.RowAt(shard), strings.Contains(output, "bad")
	text, number, _ := strings.Cut(output, "#")
	answer := func() {
		out := TaskOutput{Stdout: strings.NewReader(text), Stderr: strings.NewReader("#" + number), CompletesRow: !fails && len(s.results) == 0}
		if fails {
			out.IsFailure, out.Metadata = true, []byte(failedFacts)
		}
		s.must(d.RecordOutput(ctx, shard, out))
		d.NoteStopped(item, s.stop)
	}
	switch {
	case fails:
		return []func(){answer, func() { d.NoteFailure(ctx, item, "exit 1") }}
	case len(s.results) == 0 || item == "":
		return []func(){answer}
	}
	name := s.resultsOf(item)[0]
	result := Result{Path: s.path(name), Size: int64(len(text)), Sum: filestore.SumOfText(text)}
	arrived := false
	steps = []func(){
		func() { s.must(d.Expect(ctx, map[string][]Result{item: {result}})) },
		func() { arrived = s.deliver(ctx, d, item, result, text) },
		func() {
			if arrived {
				s.must(d.Commit([]string{item}))
			}
		},
	}
	return slices.Insert(steps, s.rand.IntN(len(steps)+1), answer)
}

func (s *sweep) tell(format string, args ...any) { s.cfg.Say("user: "+format, args...) }

func (s *sweep) packs() []string {
	paths, _ := filepath.Glob(s.path(ManifestDir + "/*" + packSuffix))
	return paths
}

// editList changes the rows, the command or the name of the list.
func (s *sweep) editList() {
	row := string(rune('a' + s.rand.IntN(5)))
	switch n := s.rand.IntN(10); {
	case n < 4 && (len(s.results) == 0 || !slices.Contains(s.rows, row)):
		s.rows = slices.Insert(s.rows, s.rand.IntN(len(s.rows)+1), row)
	case n == 4 && len(s.rows) > 0:
		s.rows = s.rows[1:]
	case n == 5:
		s.rand.Shuffle(len(s.rows), func(i, j int) { s.rows[i], s.rows[j] = s.rows[j], s.rows[i] })
	case n == 6:
		s.work = fmt.Sprint("w", s.rand.IntN(3))
	case n == 7:
		s.cfg.ManifestKey = fmt.Sprint("list", s.rand.IntN(2))
	case n == 8 && len(s.packs()) > 0:
		s.damage(s.packs()[s.rand.IntN(len(s.packs()))])
	}
	s.tell("has %s %s %q", s.cfg.ManifestKey, s.work, s.rows)
}

func (s *sweep) damage(pack string) {
	s.tell("damages %s", pack)
	text, _ := os.ReadFile(pack)
	at := s.rand.IntN(len(text) + 1)
	if at < len(text) && s.rand.IntN(2) == 0 {
		text[at]++
		at = len(text)
	}
	s.must(os.WriteFile(pack, text[:at], 0o666))
}

// editFile changes an input or a result, or deletes all jobs.
func (s *sweep) editFile() {
	row := string(rune('a' + s.rand.IntN(3)))
	text := fmt.Sprintf("%05d", s.writes)
	switch n := s.rand.IntN(12); {
	case n >= 9: // so it often changes back
		branch := []string{"", "-other", "-bad"}[n-9]
		s.tell("checks out %q", branch)
		s.write(script, branch)
	case n == 8 && exists(s.path(row+".src")):
		s.tell("checks out the first %s.src", row)
		s.write(row+".src", "first")
	case n < 4 && exists(s.path(row+".src")):
		if n == 0 {
			text = "bad" + text
		}
		s.tell("writes %s to %s.src", text, row)
		s.write(row+".src", text)
	case n == 4:
		s.tell("deletes all jobs")
		clear(s.rowJobs)
	case n == 5:
		s.tell("deletes %s.out", row)
		s.remove(row + ".out")
	}
}

// troubledRun is a run during which things happen, and which may end at any step. check is called before each change from outside.
func (s *sweep) troubledRun(check func(change func())) {
	var cut error
	var onDisk map[string]string
	s.between = func() error {
		switch n := s.rand.IntN(24); {
		case cut != nil:
		case n < 3:
			check(s.editFile)
		case n == 3:
			return errors.New("Ctrl-C")
		case n == 4:
			cut, onDisk = errors.New("power cut"), contentsIn(s.path(ManifestDir)+"/.")
		}
		return cut
	}
	s.quiet = s.rand.IntN(3) == 0
	s.tell("runs")
	_, _ = s.sync()
	if cut != nil { // nothing later has reached the disk
		s.remove(ManifestDir)
		s.must(os.Mkdir(s.path(ManifestDir), 0o777))
		for name, text := range onDisk {
			s.must(os.WriteFile(s.path(ManifestDir+"/"+name), []byte(text), 0o666))
		}
	}
	s.between, s.quiet = func() error { return nil }, false
	check(func() {})
}

func (s *sweep) troubledRuns(n int, check func(change func())) {
	for range n {
		for range s.rand.IntN(5) {
			s.editList()
			check(s.editFile)
		}
		s.troubledRun(check)
	}
}

func eachSweep(t *testing.T, play func(*sweep)) {
	for seed := range tier.Seeds(t, 16) {
		t.Run(fmt.Sprint("rows/", seed), func(t *testing.T) {
			t.Parallel()
			s := newSweep(t, seed, []string{"%.out"}[:seed%2]...)
			s.rows, s.large = []string{"a", "b", "d"}, seed%3 == 0
			s.write("a.src", "first")
			s.write("b.src", "second")
			play(s)
		})
	}
}

func (s *sweep) playForAnswers() {
	for _, runs := range []int{1, 2, 4, 1} {
		s.troubledRuns(runs, func(change func()) { change() })
		s.checkAnswers()
	}
	s.undoATypo()
}

// undoATypo fails if a script that fails for all rows, in a run that may end at any step, makes the good script run again.
func (s *sweep) undoATypo() {
	s.write(script, "-good")
	s.checkAnswers()
	good := slices.Clone(s.printed)
	steps := s.rand.IntN(12)
	s.between = func() error {
		steps--
		if steps < 0 {
			return errors.New("Ctrl-C")
		}
		return nil
	}
	s.write(script, "-bad")
	_, _ = s.sync()
	s.between = func() error { return nil }
	s.write(script, "-good")
	started := s.started
	_, err := s.sync()
	failing := slices.DeleteFunc(good, func(answer string) bool { return !strings.Contains(answer, "bad") })
	if err != nil || s.started-started > len(failing) {
		s.t.Fatalf("%d rows run after the undo: %v\n%s%s", s.started-started, err, &s.said, s.read(s.recordName()))
	}
	s.checkAnswers()
}

// checkAnswers fails unless one run prints and leaves what a fresh run would, and a further run prints the same without a job.
func (s *sweep) checkAnswers() {
	s.tell("runs calmly")
	_, err := s.sync()
	s.must(err)
	first, bad := s.printed, 0
	if len(first) != len(s.rows) || len(slices.Compact(slices.Sorted(slices.Values(first)))) != len(first) { // equal rows have runs of their own
		s.t.Fatalf("%q has printed %q\n%s", s.rows, first, &s.said)
	}
	for i, row := range s.rows {
		want := s.answerOf(s.workNow(), row)
		if !strings.HasPrefix(first[i], want+"#") {
			s.t.Fatalf("row %d has printed %q, want %q\n%s%s", i, first[i], want, &s.said, s.read(s.recordName()))
		}
		switch {
		case strings.Contains(want, "bad"):
			bad++
		case len(s.results) > 0:
			s.wantFile(row+".out", want)
		}
	}
	clear(s.rowJobs)
	s.cfg.RetryFailed = false
	sum, err := s.sync()
	s.cfg.RetryFailed = true
	if err != nil || sum.Jobs > 0 || sum.Done != len(s.rows)-bad || !slices.Equal(s.printed, first) {
		s.t.Fatalf("after %q, a further run prints %q: %+v, %v\n%s", first, s.printed, sum, err, &s.said)
	}
}

// playForLosses fails if a run destroys a text.
func (s *sweep) playForLosses() {
	existing := map[string]bool{}
	look := func() {
		clear(existing)
		for _, text := range contentsIn(s.cfg.Dir) {
			existing[text] = true
		}
	}
	s.write("c.out", "the user's own")
	look()
	s.troubledRuns(8, func(change func()) {
		before := slices.Collect(maps.Keys(existing))
		look()
		for _, text := range before {
			if !existing[text] {
				s.t.Fatalf("%q is lost\n%s%s", text, &s.said, s.read(s.recordName()))
			}
		}
		change()
		look()
	})
}

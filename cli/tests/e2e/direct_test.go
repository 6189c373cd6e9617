//go:build e2e && linux

package e2e

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"unicode/utf8"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// A random command runs on a random tree of awkward files, once through two machines and once directly. Files, output and exit code
// must be the same, or lanjobs must have said what differs. The second machine has other files under the same names, or lacks the folder.
// LANJOBS_SEEDS and LANJOBS_FIRST_SEED choose other cases.
func TestProcSameAsRunningDirectly(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("bash says what a pattern matches, and is not installed")
	}
	l := machinesApart(t)
	first, _ := strconv.Atoi(os.Getenv("LANJOBS_FIRST_SEED"))
	seeds, _ := strconv.Atoi(os.Getenv("LANJOBS_SEEDS"))
	seeds = cmp.Or(seeds, 60)
	same := 0
	for seed, failures := first, 0; seed < first+seeds && failures < 10; seed++ {
		passed := t.Run(fmt.Sprint("LANJOBS_FIRST_SEED=", seed), func(t *testing.T) {
			if l.compareWithDirect(t, rand.New(rand.NewPCG(uint64(seed), 0))) {
				same++
			}
		})
		if !passed {
			failures++
		}
		if slices.ContainsFunc(l.Nodes, func(n *harness.Member) bool { return syscall.Kill(n.PID(), 0) != nil }) {
			t.Fatal("a node has ended")
		}
	}
	if t.Logf("%d of %d cases gave the same result", same, seeds); seeds >= 50 && same < seeds/2 {
		t.Error("most cases were refused or explained, so they prove little")
	}
}

// compareWithDirect runs one case, and reports whether nothing differs.
func (l *apart) compareWithDirect(t *testing.T, r *rand.Rand) bool {
	top, err := os.MkdirTemp(l.disk, "case")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(top)
	defer os.RemoveAll(l.onB(top))
	direct, through := filepath.Join(top, "direct"), filepath.Join(top, "through")
	tree := randomTree(r)
	w := randomTrial(r, tree)
	if w.inPlace { // a task gets copies, so it cannot change a file through a link
		tree.entries = slices.DeleteFunc(tree.entries, func(e treeEntry) bool { return e.target != "" })
	}
	tree.write(t, direct, false)
	tree.write(t, through, false)
	ofB := l.onB(through)
	if r.IntN(4) > 0 {
		tree.write(t, ofB, true)
	} else if ofB = l.onB(top); os.Mkdir(ofB, 0o755) != nil {
		t.Fatal("cannot make", ofB)
	}
	filesOfB := factsOfFiles(t, ofB)
	w.files = shellMatches(t, direct, w.pattern)
	node := harness.AnyOf(r, "", "", "a", "b")
	if node == "b" && slices.Contains(lackedByB, w.words[0]) {
		node = ""
	}
	c := trialResults{trial: &w, form: randomForm(r, &w, node)}
	if r.IntN(5) == 0 {
		w, c.form = randomListTrial(r, node)
	}
	if len(w.files) == 0 && !w.each {
		return false // the command has no arguments, and would wait for input
	}
	for _, words := range w.byHand() {
		c.direct = append(c.direct, runTrialIn(t, direct, nil, words...))
	}
	c.got = runForm(l.Lab, t, through, c.form)
	c.wantFiles, c.gotFiles = factsOfFiles(t, direct), factsOfFiles(t, through)

	if !maps.Equal(factsOfFiles(t, ofB), filesOfB) {
		t.Errorf("lanjobs %q has changed the files of b", c.form.args)
	}
	differences := c.differences()
	for _, d := range differences {
		if !c.explains(d) {
			t.Fatalf("%s, and lanjobs has not said so.\nlanjobs %q %q\nitems: %q\nexit %d, standard error:\n%.1000q",
				d.text, c.form.args, c.form.jobFile, w.files, c.got.code, c.got.stderr)
		}
	}
	return len(differences) == 0
}

// trialEnd is what a program has printed, and its exit code.
type trialEnd struct {
	stdout, stderr string
	code           int
}

func runTrialIn(t *testing.T, dir string, env []string, words ...string) trialEnd {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), harness.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	var stdout, stderr strings.Builder
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &stdout, &stderr
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME"), "LANG=C.UTF-8"}, env...)
	err := cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	return trialEnd{stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()}
}

// shellMatches returns the files that bash finds for a pattern, sorted. A name that looks like a flag begins with ./
func shellMatches(t *testing.T, dir, pattern string) (files []string) {
	const list = `shopt -s nullglob globstar; IFS=; for f in $1; do test ! -f "$f" || printf '%s\0' "$f"; done`
	files = strings.Split(runTrialIn(t, dir, nil, "bash", "-c", list, "bash", pattern).stdout, "\x00")
	files = slices.Sorted(slices.Values(files[:len(files)-1]))
	for i, name := range files {
		if strings.HasPrefix(name, "-") {
			files[i] = "./" + name
		}
	}
	return files
}

// runForm gives work to the node a.
func runForm(l *harness.Lab, t *testing.T, dir string, f trialForm) trialEnd {
	lanjobs := func(args ...string) trialEnd {
		return runTrialIn(t, dir, []string{"LANJOBS_DATA_DIR=" + l.Nodes[0].Dir}, append([]string{l.Exe}, args...)...)
	}
	if f.jobFile != nil {
		name := filepath.Join(dir, jobFileName)
		if err := os.WriteFile(name, f.jobFile, 0o600); err != nil {
			t.Fatal(err)
		}
		defer os.Remove(name)
	}
	got := lanjobs(f.args...)
	if id := strings.TrimSpace(got.stdout); f.fetch && id != "" {
		fetched := lanjobs("get", id)
		return trialEnd{stderr: got.stderr + fetched.stderr, code: cmp.Or(got.code, fetched.code)}
	}
	return got
}

// trialResults holds both results of a case.
type trialResults struct {
	*trial
	form                trialForm
	direct              []trialEnd // one for each command that was run directly
	got                 trialEnd
	wantFiles, gotFiles map[string]fileFacts
}

// difference is something in which the two results differ.
type difference struct {
	text    string
	missing string // the name of a file, if the difference is that it has not arrived
}

func (c *trialResults) differences() (found []difference) {
	differs := func(format string, args ...any) {
		found = append(found, difference{text: fmt.Sprintf(format, args...)})
	}
	code := 0
	for _, d := range c.direct {
		code = cmp.Or(code, d.code)
	}
	if c.got.code != min(code, exit.Bad) || code != 0 && !c.says(fmt.Sprint("exit ", code)) {
		differs("the exit code is %d for %d", c.got.code, code)
	}
	if got, want := c.outputs(c.got.stdout, func(e trialEnd) string { return e.stdout }); !slices.Equal(got, want) {
		differs("standard output is %.300q for %.300q", got, want)
	}
	switch got, want := c.outputs(c.got.stderr, func(e trialEnd) string { return e.stderr }); {
	case c.form.fetch: // lanjobs submit shows no output
	case c.form.ordered || len(c.direct) == 1:
		for _, d := range c.direct {
			if !strings.Contains(c.withoutProgress(), d.stderr) {
				differs("standard error lacks %.300q", d.stderr)
			}
		}
	case !slices.Equal(got, want):
		differs("standard error is %.300q for %.300q", got, want)
	}
	for _, name := range slices.Sorted(maps.Keys(c.wantFiles)) {
		if got, there := c.gotFiles[name]; !there {
			found = append(found, difference{fmt.Sprintf("%q is missing", name), name})
		} else if got != c.wantFiles[name] {
			differs("%q is %+v for %+v", name, got, c.wantFiles[name])
		}
	}
	for name := range c.gotFiles {
		if _, wanted := c.wantFiles[name]; !wanted && !c.isAnnouncedOriginal(name) {
			differs("there is an extra file %q", name)
		}
	}
	return found
}

// isAnnouncedOriginal reports whether a file is the kept copy of an input that a result has replaced, and lanjobs has named its place.
func (c *trialResults) isAnnouncedOriginal(name string) bool {
	inStore, isKept := strings.CutPrefix(name, ".lanjobs-replaced/")
	_, original, _ := strings.Cut(inStore, "/") // below the day
	_, wasReplaced := c.wantFiles[original]
	return isKept && wasReplaced && c.says("the originals are kept in")
}

var (
	trialPrefix = regexp.MustCompile(`^main/(\d+) \| `)
	timedLine   = regexp.MustCompile(`\d\d:\d\d:\d\d .*\n`)
)

// withoutProgress returns standard error without the lines of lanjobs that may stand amid the output of a task.
func (c *trialResults) withoutProgress() string {
	return timedLine.ReplaceAllString(c.got.stderr, "")
}

// outputs returns what each shard has printed to a stream, and what each direct command has.
func (c *trialResults) outputs(printed string, stream func(trialEnd) string) (got, want []string) {
	if c.form.ordered || len(c.direct) == 1 {
		return []string{printed}, []string{strings.Join(task.Map(c.direct, stream), "")}
	}
	got = make([]string, len(c.direct))
	for line := range strings.Lines(printed) {
		if m := trialPrefix.FindStringSubmatch(line); m != nil {
			shard, _ := strconv.Atoi(m[1])
			got = append(got, make([]string, max(shard+1-len(got), 0))...)
			got[shard] += line[len(m[0]):]
		}
	}
	for _, d := range c.direct {
		text := stream(d)
		if text != "" && !strings.HasSuffix(text, "\n") { // the next prefix needs a line of its own
			text += "\n"
		}
		want = append(want, text)
	}
	return got, want
}

func (c *trialResults) says(text string) bool { return strings.Contains(c.got.stderr, text) }

// explains reports whether lanjobs has a reason for a difference, and has given it.
func (c *trialResults) explains(d difference) bool {
	refused, all := c.got.code == exit.BadUsage, strings.Join(c.files, "/")
	failed := slices.ContainsFunc(c.direct, func(e trialEnd) bool { return e.code != 0 })
	switch {
	case len(c.files) == 0:
		return refused && c.says("matches no file")
	case !utf8.ValidString(all):
		return refused && c.says("not UTF-8")
	case !c.each && strings.Contains(all, "${HOME}"):
		return true // an argument is a template, as the docs of command say
	case len(c.results) > 0 && slices.Contains(c.form.args, "--files") && !slices.Contains(c.form.args, "--results"):
		return c.says("private directory")
	case d.missing != "" && strings.HasPrefix(path.Base(d.missing), "."):
		return c.says("begin with a dot")
	case d.missing != "" && failed:
		return c.says("failed tasks left")
	}
	return false
}

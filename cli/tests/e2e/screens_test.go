//go:build e2e && linux

package e2e

import (
	"context"
	"flag"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"lanjobs/cli/tests/harness"
)

var updateScreens = flag.Bool("update-screens", false, "write the files in testdata/screens")

// Each file in testdata/screens is a session at a terminal of 80 columns. A line that begins with "$ " is typed, and the lines below it
// are what stays on the screen. So a reviewer sees each new line of an everyday command.
func TestProcScreens(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob("testdata/screens/*.txt")
	if len(files) == 0 {
		t.Fatal("there are no screens")
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			t.Parallel()
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			got := playSession(t, string(want))
			if *updateScreens {
				err = os.WriteFile(file, []byte(got), 0o666)
			} else if got != string(want) {
				t.Errorf("the screens differ from %s. If they are better, add -update-screens.\n%s", file, got)
			}
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}

// playSession types the commands of a session on a new cluster, and returns the session as it looks today.
func playSession(t *testing.T, session string) string {
	l := harness.NewLab(t)
	l.Found("ash", "elm", "oak") // of one length, so that lines break in the same places whichever machine works
	const pathLength = 24
	dir := filepath.Join(l.Dir, strings.Repeat("p", pathLength-len(l.Dir)))
	if err := os.Mkdir(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	var today strings.Builder
	for line := range strings.Lines(session) {
		if script, isTyped := strings.CutPrefix(line, "$ "); isTyped {
			text := remainsOf(typeAtTerminal(l, dir, script))
			today.WriteString(line + withoutChance(strings.ReplaceAll(text, dir, "/PROJECT")) + "\n")
		}
	}
	return strings.TrimSuffix(today.String(), "\n")
}

// typeAtTerminal runs a script, and returns all that it has sent to its terminal.
func typeAtTerminal(l *harness.Lab, dir, script string) string {
	screen, terminal, err := openPseudoTerminal()
	if err != nil {
		l.T.Fatal(err)
	}
	defer screen.Close()
	ctx, cancel := context.WithTimeout(l.T.Context(), harness.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", "stty cols 80 rows 24\n"+script)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "LANJOBS_DATA_DIR="+l.Nodes[0].Dir, "PATH="+filepath.Dir(l.Exe)+":"+os.Getenv("PATH"),
		"TERM=xterm", "NO_COLOR=1", "LC_ALL=C.UTF-8", "TZ=UTC")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, terminal, terminal
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err = cmd.Start()
	terminal.Close()
	if err != nil {
		l.T.Fatal(err)
	}
	sent, _ := io.ReadAll(screen) // it ends with an error when the last program has closed the terminal
	_ = cmd.Wait()                // other tests check the exit codes
	return string(sent)
}

var (
	progressLine   = regexp.MustCompile("\x1b7.*?\x1b8")
	escapeSequence = regexp.MustCompile("\x1b(\\[[0-9;?]*[A-Za-z]|[78])|\r")
)

// remainsOf returns the text that stays on a terminal. The cursor returns to the start of a progress line, so only a last one can stay.
func remainsOf(sent string) string {
	if strings.HasSuffix(sent, "\x1b8") {
		sent += "(a progress line stays)\n"
	}
	return escapeSequence.ReplaceAllString(progressLine.ReplaceAllString(sent, ""), "")
}

// byChance lists what differs between two runs, and what stands for it.
var byChance = []struct {
	pattern *regexp.Regexp
	instead string
}{
	// These lines appear only if the machine of the test is slow.
	{regexp.MustCompile(`(?m)^(.*contacting .*|\S+ waits: .*(\n  .*)*)\n`), ""},
	{regexp.MustCompile(`\bj[0-9a-z]{6}\b`), "JOB-ID"},
	{regexp.MustCompile(`(?m)^j[0-9a-z]{8}$`), "JOB-ID"}, // a scheduled run has a longer id
	{regexp.MustCompile(`\b(ash|elm|oak)\b`), "PC"},
	{regexp.MustCompile(`\b(\w{3} )?\d{4}-\d\d-\d\d\b`), "DATE"},
	{regexp.MustCompile(`(?m)^\d\d:\d\d:\d\d `), "TIME "},
	{regexp.MustCompile(`\bin (\d+[dhms])+\b`), "in SPAN"},
}

func withoutChance(text string) string {
	for _, c := range byChance {
		text = c.pattern.ReplaceAllString(text, c.instead)
	}
	return text
}

// A job has one task that hangs and one that fails. Its screens have run times, so the test counts their lines and commands.
func TestProcScreensOfATaskInTrouble(t *testing.T) {
	t.Parallel()
	l := harness.NewLab(t)
	l.Found("ash", "elm", "oak")
	dir := t.TempDir()
	typeAtTerminal(l, dir, `mkdir in; for n in 1 2 3 4; do echo $n > in/p$n.txt; done
		echo "[ -e $PWD/go ]" '|| case $1 in *p2*) sleep 600;; *p3*) echo "cannot read $1" >&2; exit 1;; esac; cp $1 $2' > ocr.sh
		lanjobs run --detach --name ocr --each 'in/*.txt' --files ocr.sh --results 'out/{/}' -- sh ocr.sh {} out/{/}
		until lanjobs show ocr | grep -q ' 2/4 .* 1$'; do sleep 0.1; done`)
	l.WaitFor(harness.Patience, "show names a slow task", func() bool { return strings.Contains(typeAtTerminal(l, dir, "lanjobs show ocr"), "slow") })
	command := regexp.MustCompile(`lanjobs [a-z]`)
	for _, scene := range []struct {
		line      string
		mostLines int
		want      string
	}{
		{"lanjobs ps", 3, `p2\.txt`},
		{"lanjobs ps -o wide", 3, `LAST OUTPUT`},
		{"lanjobs ls", 2, `running +2/4 +1 +0 +1 +\w+\s*$`},
		{"lanjobs show ocr", 15, `slow +in/p2\.txt`},
		{"lanjobs show ocr/main/1", 10, `lanjobs exec`},
		{"lanjobs cancel ocr/main/1 --wait", 4, `(?s)--failed.*p2\.txt\) is cancelled`},
		{"lanjobs show ocr", 14, `cannot read in/p3\.txt`},
		{"touch go; lanjobs retry ocr --wait", 3, `4/4`},
		{"lanjobs retry ocr/main/0 --all --yes --wait", 3, `(?s)p1\.txt.*--previous`},
		{"lanjobs retry ocr/main/0,1", 3, `main/0,1 --all`},
		{"lanjobs run --set timeout=1s -- sleep 9", 3, `timeout=2s`},
	} {
		shown := withoutChance(remainsOf(typeAtTerminal(l, dir, scene.line)))
		lines := strings.FieldsFunc(shown, func(r rune) bool { return r == '\n' })
		isCalm := len(lines) <= scene.mostLines && len(command.FindAllString(shown, -1)) <= 1
		if !isCalm || !regexp.MustCompile(scene.want).MatchString(shown) {
			t.Errorf("$ %s\n%swant %s, at most %d lines and one command", scene.line, shown, scene.want, scene.mostLines)
		}
	}
}

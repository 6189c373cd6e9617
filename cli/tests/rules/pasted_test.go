//go:build unix

package rules

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/spec/runline"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
)

// awkwardValues are what people call their files and items.
var awkwardValues = []string{
	"j7k3q9", "my holiday.mov", "two  spaces", "it's", `"quoted"`, "a; touch ran", "$(touch ran)", "`touch ran`", "*.mov", "[a]", "{a,b}", "~", "=ls", "#1",
	"hello!", "!!", "100%", `back\slash`, "line\nend", "tab\there", "\x1b[31mred", "it's\n!", "\xff", "no\u00a0break", "a – b … c · d", "日本 語", "",
	strings.Repeat("a long name, ", 12),
}

// printed is a command of the program, with values.
type printed struct {
	place  string
	marked string
	words  []string // what a shell must make of it; nil if it has operators, such as a pipe
}

var verbs = regexp.MustCompile(`%[sd]`)

// with returns the marked command of a literal, with a text for each of its values.
func (l literal) with(shell paste.Shell, text string) string {
	if !strings.HasSuffix(l.call, ".Command") {
		return paste.Line(l.text)
	}
	var values []any
	for _, verb := range verbs.FindAllString(l.text, -1) {
		values = append(values, map[string]any{"%s": text, "%d": 7}[verb])
	}
	return shell.Command(l.text, values...)
}

// printedCommands returns each command in the program's source. One that takes values comes once with each awkward value.
func printedCommands(t *testing.T) (all []printed) {
	seen := map[string]bool{}
	for _, l := range literals(t) {
		if l.call != "paste.Command" || seen[l.text] {
			continue
		}
		seen[l.text] = true
		const standIn = "STAND_IN"
		words, _ := runline.Split(paste.Plain(l.with(paste.Unix, standIn))) // it refuses operators
		values := awkwardValues
		if !strings.Contains(l.text, "%s") {
			values = values[:1]
		}
		for _, value := range values {
			p := printed{place: l.place, marked: l.with(paste.Unix, value)}
			for _, word := range words {
				p.words = append(p.words, strings.ReplaceAll(word, standIn, value))
			}
			all = append(all, p)
		}
	}
	if len(all) < 1000 {
		t.Fatalf("only %d commands were found", len(all))
	}
	return all
}

// show prints a command in each way in which the screen shows advice.
func show(command string, columns int, language string) map[string]string {
	advice := "the job has failed on three machines – two of them sleep. To try it again: " + command + " · or wait until they have woken"
	table := screen.NewTable("SHARDS", "WHY", "FIX")
	table.Add("main/2-99", advice, "wait")
	lastColumn := screen.NewTable("SHARDS", "NODE", "FIX")
	lastColumn.Add("main/2-99", "laptop-of-the-marketing", advice)
	shown := map[string]string{}
	for way, print := range map[string]func(s *screen.Screen){
		"a note": func(s *screen.Screen) { report.New(s).Note("%s", advice) },
		"an error": func(s *screen.Screen) {
			_ = s.Print(s.WrapError(exit.Explain(&exit.Error{Detail: "no.", Hint: advice})))
		},
		"a fact":          func(s *screen.Screen) { _ = s.Show(screen.Answer{Head: []string{advice}}) },
		"a middle column": func(s *screen.Screen) { _ = s.Show(screen.Answer{Table: table}) },
		"the last column": func(s *screen.Screen) { _ = s.Show(screen.Answer{Table: lastColumn}) },
	} {
		var out strings.Builder
		print(&screen.Screen{Stdout: &out, Stderr: &out, OutTTY: true, ErrTTY: true, Color: "never",
			Size: func() (int, int) { return columns, 24 }, Getenv: func(string) string { return language }})
		shown[way] = out.String()
	}
	return shown
}

func TestEveryPrintedCommandCanBePasted(t *testing.T) {
	tier.Slow(t)
	all := printedCommands(t)
	t.Run("screen", func(t *testing.T) {
		for i, p := range all {
			if i > 0 && all[i-1].place == p.place && i%13 != 0 { // each command is shown with some of the values
				continue
			}
			for columns, language := range map[int]string{40: "C.UTF-8", 80: "C", 120: "C.UTF-8"} {
				for way, shown := range show(p.marked, columns, language) {
					if !strings.Contains(shown, paste.Plain(p.marked)) || shown != paste.Plain(shown) {
						t.Fatalf("%s, as %s at %d columns: %q is not whole, or has its marks:\n%s", p.place, way, columns, paste.Plain(p.marked), shown)
					}
				}
			}
		}
	})
	for _, shell := range [][]string{bash, zsh} {
		t.Run(shell[0], func(t *testing.T) {
			systemtest.NeedPrograms(t, shell[0])
			pasteInto(t, shell, all)
		})
	}
}

// The shells are interactive, so they also expand ! and may not know comments.
var (
	bash = []string{"bash", "--norc", "--noediting", "-i"}
	zsh  = []string{"zsh", "-f", "+Z", "-i"}
)

// typeInto types a text into a shell that finds no program. It returns the output, split at each byte 2.
func typeInto(shell []string, home, text string) ([]string, error) {
	cmd := exec.Command(shell[0], shell[1:]...)
	cmd.Dir = home
	cmd.Env = []string{"HOME=" + home, "PATH=" + home, "LC_ALL=C.UTF-8", "PS1="}
	cmd.Stdin = strings.NewReader(text)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // otherwise it would take over the terminal of make test
	out, err := cmd.Output()
	return strings.Split(string(out), "\x02"), err
}

// pasteInto types commands into a shell. None of them runs: the shell prints the words of a simple one, and only parses the others.
func pasteInto(t *testing.T, shell []string, all []printed) {
	var typed strings.Builder
	for _, p := range all {
		if p.words == nil {
			fmt.Fprintf(&typed, "unused() { %s; } && printf '\\001'\n", paste.Plain(p.marked))
		} else {
			fmt.Fprintf(&typed, "printf '%%s\\000' %s && printf '\\001'\n", paste.Plain(p.marked))
		}
		typed.WriteString("printf '\\002'\n")
	}
	answers, err := typeInto(shell, t.TempDir(), typed.String())
	for i, p := range all {
		want := "\x01"
		if p.words != nil {
			want = strings.Join(p.words, "\x00") + "\x00\x01"
		}
		if i >= len(answers) {
			t.Fatalf("%s: the shell has ended before %s: %v", p.place, paste.Plain(p.marked), err)
		}
		if answers[i] != want {
			t.Fatalf("%s: the shell reads %s as %q, want %q", p.place, paste.Plain(p.marked), answers[i], want)
		}
	}
}

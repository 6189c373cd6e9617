//go:build unix

package cli

import (
	"context"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/tests/manual"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/system/power"
	"lanjobs/task/text/paste"
)

func pagesOfTheManual(t *testing.T) []manual.Page {
	t.Helper()
	pages, err := manual.Pages(os.DirFS(".."))
	if err != nil {
		t.Fatal(err)
	}
	return pages
}

// callsOfLanjobs returns the arguments of each call of lanjobs in a script. Variables and substitutions get a stand-in for their value.
func callsOfLanjobs(script string) (calls [][]string, err error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return nil, err
	}
	const value = "1"
	shell := &expand.Config{
		Env: expand.FuncEnviron(func(name string) string {
			if name == "IFS" {
				return ""
			}
			return value
		}),
		CmdSubst: func(w io.Writer, _ *syntax.CmdSubst) error {
			_, err := io.WriteString(w, value)
			return err
		},
		ProcSubst: func(*syntax.ProcSubst) (string, error) { return value, nil },
	}
	for node := range syntax.Preorder(file) {
		call, isCall := node.(*syntax.CallExpr)
		if !isCall {
			continue
		}
		words, err := expand.Fields(shell, call.Args...)
		if err != nil {
			return nil, err
		}
		if len(words) > 0 && words[0] == "sudo" {
			words = words[1:]
		}
		if len(words) > 0 && path.Base(words[0]) == "lanjobs" {
			calls = append(calls, words[1:])
		}
	}
	return calls, nil
}

// parseScript gives each call of lanjobs in a script to the program's parser. It carries out no command.
func (con *console) parseScript(place, script string) (parsed int) {
	calls, err := callsOfLanjobs(script)
	if err != nil {
		con.t.Errorf("%s: %v", place, err)
	}
	for _, words := range calls {
		err := dispatch(con.t.Context(), con.w, words, func(_ context.Context, c *command.Call) error {
			if c.Path != "lanjobs run" {
				return nil
			}
			_, err := request.Parse(c.AsTyped, request.Environment{Dir: c.Input.Dir, GOOS: "linux", Getenv: func(string) string { return "secret" }, Environ: os.Environ})
			return err
		})
		if err != nil {
			con.t.Errorf("%s: lanjobs %s: %s", place, strings.Join(words, " "), paste.Plain(err.Error()))
		}
	}
	return len(calls)
}

func TestCommandsOfTheManualParse(t *testing.T) {
	con := newConsole(t)
	parsed := 0
	for _, page := range pagesOfTheManual(t) {
		for _, e := range page.Examples() {
			if e.Language == "sh" {
				parsed += con.parseScript(e.Place, e.Text)
			}
		}
	}
	t.Logf("%d commands", parsed)
	if parsed < 50 {
		t.Errorf("only %d commands were found", parsed)
	}
}

// A sentence may name a command without its operands, so only the command, its flags and their values are checked.
func TestCommandsInTheManualsSentencesExist(t *testing.T) {
	checked := 0
	for _, page := range pagesOfTheManual(t) {
		for _, mention := range page.Mentions() {
			calls, err := callsOfLanjobs(mention.Text)
			if err != nil {
				t.Errorf("%s: %s: %v", mention.Place, mention.Text, err)
			}
			for _, words := range calls {
				if slices.Contains(words, power.NoticesCommand) { // Main starts this helper without the parser
					continue
				}
				checked++
				if err := checkPrinted(words, true); err != nil {
					t.Errorf("%s: %s: %v", mention.Place, mention.Text, err)
				}
			}
		}
	}
	t.Logf("%d commands", checked)
	if checked < 100 {
		t.Errorf("only %d commands were found", checked)
	}
}

func TestJobFilesOfTheManualAreValid(t *testing.T) {
	con := newConsole(t)
	files := manual.ReaderFiles()
	options := jobfile.Options{
		Dir:        con.w.Input.Dir,
		FS:         func(string) fs.FS { return files },
		MachineVar: func(string) (string, bool) { return con.w.Input.Dir, true },
	}
	checked := 0
	for _, page := range pagesOfTheManual(t) {
		for _, e := range page.Examples() {
			if !e.IsJob {
				continue
			}
			checked++
			jobs, problems := jobfile.LoadAll("job.yaml", []byte(e.WholeJob()), options)
			problems = slices.DeleteFunc(problems, jobfile.IsAboutValue) // the reader types the values of parameters
			if len(problems) > 0 {
				t.Errorf("%s: %s", e.Place, paste.Plain(jobfile.Render("job.yaml", problems)))
			}
			for _, job := range jobs {
				for _, stage := range job.Spec.Stages {
					if stage.Shell == "" {
						con.parseScript(e.Place, stage.Run)
					}
				}
			}
		}
	}
	t.Logf("%d job files", checked)
	if checked < 10 {
		t.Errorf("only %d job files were found", checked)
	}
}

//go:build unix

package rules

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
)

// example is a text of the manual or of the help that people paste into a shell.
type example struct{ page, text string }

const commandStart = `(sudo |\./|~/\.local/|bin/|\w+=\$\()*(lanjobs|make|go|crontab|curl|ssh|tar|printf|echo|eval) `

var (
	fencedBlock = regexp.MustCompile("(?ms)^ *```([^\n]*)\n(.*?)^ *```")
	shellKind   = regexp.MustCompile(`^(sh|bash|zsh|shell)?($| on | fails)`) // but not "sh file NAME", which people save
	hasCommand  = regexp.MustCompile(`(?m)^ *` + commandStart)
	// commandLine matches a command among other text: indented or after a prompt, and up to the gap before its description.
	commandLine = regexp.MustCompile(`(?m)^(?: +|\w*\$ +)(` + commandStart + `(?: [\\|]\n +| ?[^\s\\]| ?\\\S)*?(?: +#.*)?)(?:  |$)`)
	// afterColon matches a command that ends a sentence of the help, in the place of its full stop.
	afterColon = regexp.MustCompile(`(?m): (` + commandStart + `(?: ?[^\s.]|\.\S)*)$`)
	// notLiteral matches what shows that a text is only the form of a command, as in: lanjobs task range [--cursor N]
	notLiteral = regexp.MustCompile(`[ =]\[[-A-Z]|…`)
)

// examples returns the blocks of commands, and the commands in other blocks, in sentences and in tables. commands.md has the help of
// each command.
func examples(t *testing.T) (all []example) {
	addLines := func(page, text string) {
		for _, match := range commandLine.FindAllStringSubmatch(text, -1) {
			if !notLiteral.MatchString(match[1]) {
				all = append(all, example{page, match[1]})
			}
		}
	}
	for _, page := range filesEnding(t, ".md") {
		for _, block := range fencedBlock.FindAllStringSubmatch(repo.ReadText(t, repo.Root, page), -1) {
			kind, text := block[1], block[2]
			isDiagram := kind == "" && !hasCommand.MatchString(text)
			switch {
			case shellKind.MatchString(kind) && !isDiagram:
				all = append(all, example{page, text})
			case kind == "text" || kind == "":
				addLines(page, text)
			}
		}
		for _, span := range codeSpan.FindAllString(prose(t, page), -1) {
			text := strings.ReplaceAll(strings.Trim(span, "`"), `\|`, "|") // a table escapes its bars
			if hasCommand.MatchString(text) && !notLiteral.MatchString(text) {
				all = append(all, example{page, text})
			}
		}
	}
	for _, topic := range helpTopics(t) {
		text := repo.ReadText(t, repo.Root, topic)
		addLines(topic, text)
		for _, match := range afterColon.FindAllStringSubmatch(text, -1) {
			all = append(all, example{topic, match[1]})
		}
	}
	if len(all) < 500 {
		t.Fatalf("only %d examples were found", len(all))
	}
	return all
}

func helpTopics(t *testing.T) []string {
	return slices.DeleteFunc(filesEnding(t, ".txt"), func(name string) bool { return !within(name, "cli/topics") })
}

// walk parses the example as bash does, and visits each of its parts.
func (e example) walk(t *testing.T, visit func(syntax.Node)) {
	file, err := syntax.NewParser(syntax.KeepComments(true)).Parse(strings.NewReader(e.text), "")
	if err != nil {
		t.Errorf("%s: bash cannot read this (%v). If it is output, mark its block as text:\n%s", e.page, err, e.text)
		return
	}
	syntax.Walk(file, func(n syntax.Node) bool {
		visit(n)
		return true
	})
}

// At the prompt of zsh, # begins no comment: the program would get the comment as arguments.
func TestNothingToPasteHasAComment(t *testing.T) {
	for _, e := range examples(t) {
		e.walk(t, func(n syntax.Node) {
			comment, isComment := n.(*syntax.Comment)
			if isComment {
				t.Errorf("%s: move this comment into a sentence or a table: #%s", e.page, comment.Text)
			}
		})
	}
	// The help does not mark its scripts, so only a key of a job file may have a comment there.
	commented := regexp.MustCompile(`(?m)^ +[^ #\n].* # .*`)
	key := regexp.MustCompile(`^ +(- )?[\w.]+:`)
	for _, page := range append(helpTopics(t), "docs/reference/commands.md") {
		for _, line := range commented.FindAllString(repo.ReadText(t, repo.Root, page), -1) {
			if !key.MatchString(line) {
				t.Errorf("%s: move this comment into a sentence: %s", page, line)
			}
		}
	}
}

// The same arguments do not help if the program reads them differently on a Mac, or if zsh has its own use for a variable.
func TestExamplesNeedNeitherBashNorGNU(t *testing.T) {
	differs := regexp.MustCompile(`(?m)(^|[;|&(] *)(sudo )?(echo (-e|[^|\n]*\\\w)|read -\w*[pa]|(status|path)=|sed -i|stat -c|date -d|grep -\w*P|timeout |nproc\b)`)
	for _, e := range examples(t) {
		if found := differs.FindString(e.text); found != "" {
			t.Errorf("%s: %q does something else on a Mac:\n%s", e.page, found, e.text)
		}
	}
}

// filesOfTheReader are what the manual's patterns without quotes are meant to find. zsh refuses any other pattern, as it matches nothing.
var filesOfTheReader = []string{
	"a.log", "a.mp4", "reports/a.txt", "lanjobs_1_amd64.deb", "lanjobs_1_amd64.rpm",
	"lanjobs_1_darwin_arm64.tar.gz", "lanjobs_1_linux_amd64.tar.gz", "lanjobs_1_linux_arm64.tar.gz",
}

// defineStandIn defines record, which takes the place of every program. It writes its arguments on a descriptor that no example redirects.
const defineStandIn = `exec 9>&1; record() { printf '%s\000' "$@" >&9; }` + "\n"

func (e example) source(n syntax.Node) string { return e.text[n.Pos().Offset():n.End().Offset()] }

// withStandIn returns a simple command of the example as a line that only records its words, or "" for any other statement. The
// redirections stay, because they change how zsh reads the word before them, but they lead to a file in the scratch folder.
func (e example) withStandIn(statement *syntax.Stmt) string {
	call, isCall := statement.Cmd.(*syntax.CallExpr)
	if !isCall || len(call.Args) == 0 {
		return ""
	}
	wordAt := map[uint]string{}
	for _, word := range call.Args {
		wordAt[word.Pos().Offset()] = e.source(word)
	}
	var files string
	for _, redirect := range statement.Redirs {
		operator := e.text[redirect.Pos().Offset():redirect.Word.Pos().Offset()]
		switch redirect.Op {
		case syntax.DplIn, syntax.DplOut:
			wordAt[redirect.Pos().Offset()] = e.source(redirect)
		case syntax.Hdoc, syntax.DashHdoc:
			wordAt[redirect.Pos().Offset()] = "< scratch"
		default:
			wordAt[redirect.Pos().Offset()] = operator + "scratch"
			files += " " + e.source(redirect.Word)
		}
	}
	line := "record"
	for _, offset := range slices.Sorted(maps.Keys(wordAt)) {
		line += " " + wordAt[offset]
	}
	return line + " && record" + files
}

// countOutputs returns how many redirections of a command concern its standard output.
func countOutputs(statement *syntax.Stmt) (n int) {
	writing := []syntax.RedirOperator{syntax.RdrOut, syntax.AppOut, syntax.DplOut, syntax.RdrAll, syntax.AppAll}
	for _, redirect := range statement.Redirs {
		isStdout := redirect.N == nil || redirect.N.Value == "1"
		if isStdout && slices.Contains(writing, redirect.Op) {
			n++
		}
	}
	return n
}

// In a line such as "a 2>&1 >/dev/null | b", bash writes to the last place that is named, and zsh writes to all of them.
func TestNoExampleSendsItsOutputToTwoPlaces(t *testing.T) {
	for _, e := range examples(t) {
		e.walk(t, func(n syntax.Node) {
			outputs := 0
			switch n := n.(type) {
			case *syntax.Stmt:
				outputs = countOutputs(n)
			case *syntax.BinaryCmd:
				if n.Op == syntax.Pipe {
					outputs = countOutputs(lastOfPipe(n.X)) + 1
				}
			}
			if outputs > 1 {
				t.Errorf("%s: zsh copies this output, and bash does not: %s", e.page, e.source(n))
			}
		})
	}
}

func lastOfPipe(statement *syntax.Stmt) *syntax.Stmt {
	pipe, isPipe := statement.Cmd.(*syntax.BinaryCmd)
	if isPipe {
		return pipe.Y
	}
	return statement
}

// printedScripts returns the commands in the program's source that are more than words, such as pipes. For these,
// TestEveryPrintedCommandCanBePasted only proves that the shells parse them.
func printedScripts(t *testing.T) (all []example) {
	withValues := strings.NewReplacer("%s", "value", "%[1]s", "value", "%d", "7", "%[1]d", "7")
	for _, l := range literals(t) {
		text := l.text
		if l.call == "paste.Command" {
			text = withValues.Replace(text)
		}
		if marking.MatchString(l.call) && strings.ContainsAny(text, "|&;<>") {
			all = append(all, example{l.place, text})
		}
	}
	return all
}

// No program of an example runs. The shells parse each example whole, and then give each of its commands to the stand-in.
func TestExamplesMeanTheSameInBashAndZsh(t *testing.T) {
	tier.Medium(t)
	systemtest.NeedPrograms(t, "bash", "zsh")
	var commands []example
	var typed strings.Builder
	typed.WriteString(defineStandIn)
	ask := func(about example, line string) {
		commands = append(commands, about)
		fmt.Fprintf(&typed, "%s\nprintf '\\002'\n", line)
	}
	for _, e := range slices.Concat(examples(t), printedScripts(t)) {
		ask(e, "eval "+paste.SingleQuoted("unused() {\n"+e.text+"\n}")+" && record parsed")
		e.walk(t, func(n syntax.Node) {
			variable, isVariable := n.(*syntax.ParamExp)
			if isVariable && syntax.ValidName(variable.Param.Value) && variable.Param.Value != "PATH" {
				fmt.Fprintf(&typed, "%s='two words'\n", variable.Param.Value) // bash splits it, and zsh does not
			}
		})
		e.walk(t, func(n syntax.Node) {
			statement, isStatement := n.(*syntax.Stmt)
			if isStatement && e.withStandIn(statement) != "" {
				ask(example{e.page, e.source(statement)}, e.withStandIn(statement))
			}
		})
	}
	home := t.TempDir()
	for _, name := range append(filesOfTheReader, "scratch") {
		path := filepath.Join(home, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	inBash, bashErr := typeInto(bash, home, typed.String())
	inZsh, zshErr := typeInto(zsh, home, typed.String())
	for i, c := range commands {
		if i >= min(len(inBash), len(inZsh)) {
			t.Fatalf("%s: a shell has ended before %s (bash: %v, zsh: %v)", c.page, c.text, bashErr, zshErr)
		}
		if inBash[i] != inZsh[i] || inBash[i] == "" {
			t.Errorf("%s: %s\nbash reads %q\nzsh reads  %q", c.page, c.text, inBash[i], inZsh[i])
		}
	}
}

// A Mac's zsh has not loaded the completion system, unless its owner has asked for it.
func TestCompletionLoadsIntoABareZsh(t *testing.T) {
	tier.Slow(t)
	systemtest.NeedPrograms(t, "zsh")
	script, err := filepath.Abs(filepath.Join(repo.Root, "cli/completion/zsh"))
	if err != nil {
		t.Fatal(err)
	}
	answers, err := typeInto(zsh, t.TempDir(), "source "+paste.Quote(script)+"\nprintf '\\002%s\\002' $_comps[lanjobs]\n")
	if !slices.Contains(answers, "_lanjobs") {
		t.Errorf("zsh has no completion for lanjobs: %q, %v", answers, err)
	}
}

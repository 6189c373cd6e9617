//go:build unix

package rules

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/text/paste"
)

// example is a text of the manual or of the help that people paste into a shell.
type example struct{ page, text string }

const commandStart = `(sudo |\./|bin/)*(lanjobs|make|go|crontab|curl|ssh|tar) `

var (
	fencedBlock = regexp.MustCompile("(?ms)^ *```([^\n]*)\n(.*?)^ *```")
	shellKind   = regexp.MustCompile(`^(sh|bash|zsh|shell)?($| on | fails)`) // but not "sh file NAME", which people save
	hasCommand  = regexp.MustCompile(`(?m)^ *` + commandStart)
	// commandLine matches a command among other text: indented or after a prompt, and up to the gap before its description.
	commandLine = regexp.MustCompile(`(?m)^(?: +|\w*\$ +)(` + commandStart + `(?: \\\n +| ?[^\s\\]| ?\\\S)*?(?: +#.*)?)(?:  |$)`)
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
		addLines(topic, repo.ReadText(t, repo.Root, topic))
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
	"a.log", "reports/a.txt", "lanjobs_1_amd64.deb", "lanjobs_1_amd64.rpm",
	"lanjobs_1_darwin_arm64.tar.gz", "lanjobs_1_linux_amd64.tar.gz", "lanjobs_1_linux_arm64.tar.gz",
}

// No example runs: the shells print the words of each of its commands.
func TestExamplesMeanTheSameInBashAndZsh(t *testing.T) {
	systemtest.NeedPrograms(t, "bash", "zsh")
	var commands []example
	var typed strings.Builder
	for _, e := range examples(t) {
		e.walk(t, func(n syntax.Node) {
			variable, isVariable := n.(*syntax.ParamExp)
			if isVariable && syntax.ValidName(variable.Param.Value) && variable.Param.Value != "PATH" {
				fmt.Fprintf(&typed, "%s='two words'\n", variable.Param.Value) // bash splits it, and zsh does not
			}
		})
		e.walk(t, func(n syntax.Node) {
			call, isCall := n.(*syntax.CallExpr)
			if isCall && len(call.Args) > 0 {
				words := e.text[call.Args[0].Pos().Offset():call.Args[len(call.Args)-1].End().Offset()]
				commands = append(commands, example{e.page, words})
				fmt.Fprintf(&typed, "printf '%%s\\000' %s\nprintf '\\002'\n", words)
			}
		})
	}
	home := t.TempDir()
	for _, name := range filesOfTheReader {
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

package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/task/text/paste"
)

// literal is a string in the program's source.
type literal struct {
	file     string // from the top of the checkout
	place    string
	text     string
	call     string // the function that gets it as its first argument
	isMarked bool   // it is inside a call that marks a command
}

var (
	marking   = regexp.MustCompile(`^paste\.(Command|Line|PowerShell\.Command)$|\.WithDataDir$`)
	notAdvice = regexp.MustCompile(`(?i)log(\(\))?\.(Debug|Info|Warn|Error)$|^strings\.(Has|Cut|Trim|Replace)`)
	// helpFields hold help, whose commands TestHelpBreaksNoCommand checks, and names of features.
	helpFields = []string{"Short", "Long", "Usage", "Examples", "doc", "like", "Key"}
)

// literals returns the strings that the program may show as advice, from the files of all systems.
func literals(t *testing.T) (all []literal) {
	t.Helper()
	files := token.NewFileSet()
	err := filepath.WalkDir(repo.Root, func(path string, _ fs.DirEntry, err error) error {
		name := strings.TrimPrefix(filepath.ToSlash(path), repo.Root+"/")
		isSource := strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go")
		if err != nil || !isSource || within(name, "cli/tests cli/packaging testdata task/text/paste") {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.PreorderStack(file, nil, func(n ast.Node, outer []ast.Node) bool {
			found, isLiteral := n.(*ast.BasicLit)
			if isLiteral && found.Kind == token.STRING {
				l := describe(found, outer)
				l.file = name
				l.place = name + ":" + strconv.Itoa(files.Position(n.Pos()).Line)
				all = append(all, l)
			}
			return mayHoldAdvice(n)
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func describe(found *ast.BasicLit, outer []ast.Node) (l literal) {
	l.text, _ = strconv.Unquote(found.Value) // the parser has checked it
	for _, n := range outer {
		call, isCall := n.(*ast.CallExpr)
		if !isCall {
			continue
		}
		function := types.ExprString(call.Fun)
		l.isMarked = l.isMarked || marking.MatchString(function)
		if len(call.Args) > 0 && call.Args[0] == found {
			l.call = function
		}
	}
	return l
}

func mayHoldAdvice(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		return !notAdvice.MatchString(types.ExprString(n.Fun))
	case *ast.KeyValueExpr:
		return !slices.Contains(helpFields, types.ExprString(n.Key))
	case *ast.BinaryExpr:
		return n.Op != token.EQL && n.Op != token.NEQ
	}
	return true
}

// writeStoredTexts are the packages whose advice goes into the ledger, a task's output or a message. It has no marks there.
const writeStoredTexts = "node/monitor/alerts node/monitor/notify/text.go node/worker node/machine/upgrade task/runner cli/video task/system/macos task/system/mswin"

// noAdvice lists the strings that only look like a command to type, by their file and start.
var noAdvice = map[string]string{
	"cli/commands/crontab/job.go":          "printf",                // a script
	"cli/commands/selftest/job.go":         "name:",                 // a job file
	"node/machine/doctor/sleep.go":         "p",                     // sentences about pmset and powercfg
	"cli/help.go":                          "First steps",           // help
	"cli/helpshort.go":                     "Help: ",                // help
	"cli/helpsearch.go":                    "lanjobs ",              // the titles of help pages
	"cli/commands/run/request/check.go":    "lanjobs run",           // the start of error messages
	"cli/commands/run/request/flags.go":    "",                      // help
	"cli/localnode/service/scm_windows.go": "lanjobs node",          // the name of the service
	"cli/files/transfer/upload.go":         "lanjobs ",              // the subject of a sentence
	"task/spec/jobfile/help.go":            "",                      // help
	"task/spec/adopt/changes.go":           "lanjobs task ",         // searched in a script
	"task/runner/preflight/powershell.go":  "$PSNative",             // a script
	"transport/identity/token.go":          "lanjobs join token",    // an input of a hash
	"transport/join/pair.go":               "lanjobs login pairing", // the same
}

// A command without its mark would be broken at the terminal's width, and its values would not be quoted.
func TestEveryPrintedCommandIsMarked(t *testing.T) {
	tier.Medium(t)
	var names []string
	for _, heading := range regexp.MustCompile(`(?m)^### lanjobs (\w+)$`).FindAllStringSubmatch(repo.ReadText(t, repo.Root, "docs/reference/commands.md"), -1) {
		names = append(names, heading[1])
	}
	ours := `lanjobs (` + strings.Join(names, "|") + `)`
	const others = `(sudo \S|export [A-Z]|(ssh|chmod|chown|systemctl|launchctl|loginctl|powercfg|pmset|printf) |(curl|crontab|journalctl|xattr|rm|mv|ln|tar) -)`
	introduced := regexp.MustCompile(`(^|: |\n +)(` + ours + `( |$)|` + others + `)`)
	withFlag := regexp.MustCompile(ours + `( \w+)? --`)
	for _, l := range literals(t) {
		start, isListed := noAdvice[l.file]
		hasCommand := introduced.MatchString(l.text) || withFlag.MatchString(l.text)
		switch {
		case !hasCommand, l.isMarked, isListed && strings.HasPrefix(l.text, start):
		case !within(l.file, writeStoredTexts):
			t.Errorf("%s: write the command with paste.Command: %q", l.place, l.text)
		case paste.Stored(strings.TrimSpace(l.text)) == strings.TrimSpace(l.text):
			t.Errorf("%s: paste.Stored does not find the command; put it after a colon: %q", l.place, l.text)
		}
	}
}

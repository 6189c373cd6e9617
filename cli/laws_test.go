package cli_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// law is one rule from the table in docs/RULES.md.
type law struct {
	name  string
	tests []lawTest
}

type lawTest struct{ dir, name string }

// laws reads the laws and their tests from docs/RULES.md: the last cell of a row is "`folder` TestA, TestB, `folder` TestC".
func laws(t *testing.T) []law {
	t.Helper()
	text, err := os.ReadFile("../docs/RULES.md")
	if err != nil {
		t.Fatal(err)
	}
	word := regexp.MustCompile("`[a-z/]+`|Test[A-Za-z0-9]+")
	var all []law
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(line, " | ")
		if len(cells) != 4 || !strings.Contains(cells[3], "Test") {
			continue
		}
		l, dir := law{name: strings.TrimPrefix(cells[0], "| ")}, ""
		for _, w := range word.FindAllString(cells[3], -1) {
			if strings.HasPrefix(w, "`") {
				dir = "../" + strings.Trim(w, "`")
				continue
			}
			l.tests = append(l.tests, lawTest{dir, w})
		}
		all = append(all, l)
	}
	if len(all) < 30 {
		t.Fatalf("docs/RULES.md has only %d laws with a test that could be read", len(all))
	}
	return all
}

func TestEveryLawNamesTestsThatExist(t *testing.T) {
	for _, l := range laws(t) {
		for _, test := range l.tests {
			if _, _, found := function(t, test.dir, test.name); !found {
				t.Errorf("docs/RULES.md, %q: %s has no %s", l.name, strings.TrimPrefix(test.dir, "../"), test.name)
			}
		}
	}
}

// function finds a function (Name) or method (Type.Name) in a folder, and returns its file and the offset of its first statement.
func function(t *testing.T, dir, name string) (path string, body int, found bool) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		files := token.NewFileSet()
		f, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil && fullName(fn) == name {
				return path, files.Position(fn.Body.Lbrace).Offset + 1, true
			}
		}
	}
	return "", 0, false
}

func fullName(fn *ast.FuncDecl) string {
	if fn.Recv == nil {
		return fn.Name.Name
	}
	receiver := fn.Recv.List[0].Type
	if star, ok := receiver.(*ast.StarExpr); ok {
		receiver = star.X
	}
	if id, ok := receiver.(*ast.Ident); ok {
		return id.Name + "." + fn.Name.Name
	}
	return ""
}

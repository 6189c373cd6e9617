package repo

import (
	"encoding/json"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Function finds a function (Name) or method (Type.Name) in a folder, and returns its file and the offset of its first statement.
func Function(t *testing.T, dir, name string) (path string, body int, found bool) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	lastWord := name[strings.LastIndex(name, ".")+1:]
	for _, path := range paths {
		source := ReadText(t, path)
		if !strings.Contains(source, lastWord) {
			continue
		}
		files := token.NewFileSet()
		f, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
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

// BreakFunction puts statements in front of a function's own, and returns the overlay file for the go command.
func BreakFunction(t *testing.T, dir, name, statements string) (overlay string) {
	t.Helper()
	path, body, found := Function(t, dir, name)
	if !found {
		t.Fatalf("%s has no function %s", dir, name)
	}
	source, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	original, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	broken := filepath.Join(t.TempDir(), "broken.go")
	overlay = filepath.Join(filepath.Dir(broken), "overlay.json")
	files, err := json.Marshal(map[string]map[string]string{"Replace": {original: broken}})
	if err != nil {
		t.Fatal(err)
	}
	source = slices.Concat(source[:body], []byte("\n{ "+statements+" }\n"), source[body:])
	if err := errors.Join(os.WriteFile(broken, source, 0o600), os.WriteFile(overlay, files, 0o600)); err != nil {
		t.Fatal(err)
	}
	return overlay
}

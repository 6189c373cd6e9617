package rules

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest/tier"
)

// sourcesIn returns the Go files in some folders and below them, by path. It leaves out tests.
func sourcesIn(t *testing.T, folders string) map[string]string {
	t.Helper()
	sources := map[string]string{}
	for _, name := range filesEnding(t, ".go") {
		if !within(name, folders) || strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(filepath.Join(repo.Root, name))
		if err != nil {
			t.Fatal(err)
		}
		sources[name] = string(text)
	}
	return sources
}

var (
	readsLine = regexp.MustCompile(`\b(c|call|Call)\.(Flags|Words|Args|After|Dash|NoEffect|Query)\b|command\.Given`)
	setsFlag  = regexp.MustCompile(`\.Flags\.Set\(`)
)

func TestOnlyTheParserKnowsTheFlagsOfRun(t *testing.T) {
	const parsers = "cli/commands/run/request cli/commands/submit/command.go"
	for name, text := range sourcesIn(t, "cli/commands/run cli/guess/cmdline cli/jobwork/loader cli/commands/submit cli/jobwork/await cli/files/transfer") {
		if found := readsLine.FindString(text); found != "" && !within(name, parsers) {
			t.Errorf("%s uses %s: take it from request.Request, or from a field that the command sets", name, found)
		}
	}
	for name, text := range sourcesIn(t, "cli") {
		if setsFlag.MatchString(text) {
			t.Errorf("%s sets a flag: parse other arguments instead, so that they are checked", name)
		}
	}
}

// A field is used if another package of cli/commands/run reads it, itself or through functions of package request. The parser does not count,
// although it reads fields to check them.
func TestEveryFieldOfARunRequestIsUsed(t *testing.T) {
	tier.Slow(t)
	code := checkRun(t)
	request := code.checked["lanjobs/cli/commands/run/request"]
	parse := request.Scope().Lookup("parseSorted")
	if parse == nil {
		t.Fatal("package request has no function parseSorted: name the function that parses an invocation here")
	}
	used := code.readFromOutside(request, parse)
	var check func(group *types.Struct, path string)
	check = func(group *types.Struct, path string) {
		for field := range group.Fields() {
			if !field.Exported() {
				continue
			}
			selector := path + "." + field.Name()
			if !used[field] {
				t.Errorf("no code in cli/commands/run reads %s, so its flag does nothing", selector)
			}
			inner, isGroup := field.Type().Underlying().(*types.Struct)
			if isGroup {
				check(inner, selector)
			}
		}
	}
	check(request.Scope().Lookup("Request").Type().Underlying().(*types.Struct), "Request")
}

// runCode is cli/commands/run, the packages below it and its guesses, with their types. All other packages stay unknown, which saves
// compiling them. That can hide a use of a field, but cannot invent one.
type runCode struct {
	positions *token.FileSet
	files     map[string][]*ast.File // by import path
	checked   map[string]*types.Package
	info      *types.Info
}

func checkRun(t *testing.T) *runCode {
	code := &runCode{
		positions: token.NewFileSet(),
		files:     map[string][]*ast.File{},
		checked:   map[string]*types.Package{},
		info:      &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}},
	}
	for _, p := range packages(t) {
		if !within(p.ImportPath, "lanjobs/cli/commands/run lanjobs/cli/guess/cmdline") {
			continue
		}
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(code.positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			code.files[p.ImportPath] = append(code.files[p.ImportPath], file)
		}
	}
	for path := range code.files {
		if _, err := code.Import(path); err != nil {
			t.Fatal(err)
		}
	}
	return code
}

// Import implements types.Importer.
func (c *runCode) Import(path string) (*types.Package, error) {
	if c.files[path] == nil {
		return nil, errors.New("outside cli/commands/run")
	}
	if c.checked[path] == nil {
		config := types.Config{Importer: c, Error: func(error) {}} // the unknown packages cause errors
		c.checked[path], _ = config.Check(path, c.positions, c.files[path], c.info)
	}
	return c.checked[path], nil
}

// readFromOutside returns what the other packages read, and what the functions of p read for them. It leaves out the function except.
func (c *runCode) readFromOutside(p *types.Package, except types.Object) map[types.Object]bool {
	var pending []types.Object
	readBy := map[types.Object][]types.Object{}
	for path, files := range c.files {
		for _, file := range files {
			for _, declaration := range file.Decls {
				function, isFunction := declaration.(*ast.FuncDecl)
				if path != p.Path() {
					pending = append(pending, c.readIn(declaration)...)
				} else if isFunction {
					readBy[c.info.Defs[function.Name]] = c.readIn(function)
				}
			}
		}
	}
	delete(readBy, except)
	read := map[types.Object]bool{}
	for i := 0; i < len(pending); i++ {
		object := pending[i]
		if !read[object] {
			read[object] = true
			pending = append(pending, readBy[object]...)
		}
	}
	return read
}

// readIn returns the fields, functions and other objects that some code names, unless it only sets them.
func (c *runCode) readIn(code ast.Node) (objects []types.Object) {
	var set []ast.Expr
	for node := range ast.Preorder(code) {
		switch node := node.(type) {
		case *ast.KeyValueExpr:
			set = append(set, node.Key)
		case *ast.AssignStmt:
			for _, target := range node.Lhs {
				selector, isField := target.(*ast.SelectorExpr)
				if isField {
					set = append(set, selector.Sel)
				}
			}
		case *ast.Ident:
			if !slices.Contains(set, ast.Expr(node)) {
				objects = append(objects, c.info.Uses[node])
			}
		}
	}
	return objects
}

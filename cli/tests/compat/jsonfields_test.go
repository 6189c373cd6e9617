//go:build e2e && linux

package compat

import (
	"cmp"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

// droppedFields are no longer read. None of them lasted longer than one attempt.
var droppedFields = []string{
	"Borrowed", // a batch's second record of BorrowedFiles, which only releases before 0.8.0 needed
	// What a container had guessed about lost originals. A task that is taken over from 0.13.0 still reports Unmounted and Rescued.
	"Overwritten", "MayBeLost",
	"Facts", "AbsoluteLinks", // of a task's workspace; only 0.13.0 read them
}

// Without a tag, JSON uses the name of the Go field. Other versions read such JSON: for example, an upgraded node reads the records of the
// tasks that it takes over, and each machine reads the plan of a video.
func TestJSONFieldsOfReleasesStay(t *testing.T) {
	today := jsonStructsOf(t, repo.Root)
	harness.EachCommit(t, harness.Releases(t), func(t *testing.T, commit string) {
		for _, line := range capturedLines(t, commit, "jsonfields.txt") {
			if holder, _, _ := strings.Cut(line, ":"); slices.Contains(droppedFields, holder) {
				continue
			}
			fields := slices.DeleteFunc(strings.Fields(line), func(word string) bool { return slices.Contains(droppedFields, word) })
			hasAll := func(s jsonStruct) bool {
				return !slices.ContainsFunc(fields, func(word string) bool { return !slices.Contains(s.words, word) })
			}
			if !slices.ContainsFunc(today, hasAll) {
				t.Errorf("no type that is written as JSON has the fields %s any more. Keep a renamed one's name in a json tag", line)
			}
		}
	})
}

// jsonStruct is a struct that the program writes as JSON.
type jsonStruct struct {
	words    []string // the field that holds the struct, if any, with a colon; then the names of its own fields
	untagged bool     // at least one name is that of a Go field
}

// jsonFieldsOf returns a line for each struct whose JSON depends on the names of Go fields.
func jsonFieldsOf(t *testing.T, source string) (lines []string) {
	for _, s := range jsonStructsOf(t, source) {
		if s.untagged {
			lines = append(lines, strings.Join(s.words, " "))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(lines)))
}

func jsonStructsOf(t *testing.T, source string) (all []jsonStruct) {
	type held struct {
		holder string
		typ    types.Type
	}
	seen := map[held]bool{}
	var visit func(holder string, typ types.Type)
	visit = func(holder string, typ types.Type) {
		if seen[held{holder, typ}] || encodesItself(typ) {
			return
		}
		seen[held{holder, typ}] = true
		switch typ := typ.Underlying().(type) {
		case interface{ Elem() types.Type }:
			visit(holder, typ.Elem())
		case *types.Struct:
			s := jsonStruct{words: strings.Fields(holder)}
			for f, tag := range writtenFields(typ) {
				name := cmp.Or(tag, f.Name())
				s.words = append(s.words, name)
				s.untagged = s.untagged || tag == ""
				visit(name+":", f.Type())
			}
			slices.Sort(s.words[len(strings.Fields(holder)):])
			all = append(all, s)
		}
	}
	info := checkTypes(t, source)
	for _, value := range valuesWrittenAsJSON(info) {
		visit("", info.TypeOf(value))
	}
	return all
}

// writtenFields returns the fields that JSON writes for a struct, with the names in their tags. Those of an embedded struct count as its own.
func writtenFields(s *types.Struct) map[*types.Var]string {
	fields := map[*types.Var]string{}
	for i := range s.NumFields() {
		f := s.Field(i)
		tag, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get("json"), ",")
		typ := f.Type()
		if pointer, is := typ.(*types.Pointer); is {
			typ = pointer.Elem()
		}
		if inner, is := typ.Underlying().(*types.Struct); is && f.Embedded() && tag == "" {
			maps.Copy(fields, writtenFields(inner))
		} else if f.Exported() && tag != "-" {
			fields[f] = tag
		}
	}
	return fields
}

func encodesItself(typ types.Type) bool {
	methods := types.NewMethodSet(typ)
	return methods.Lookup(nil, "MarshalJSON") != nil || methods.Lookup(nil, "MarshalText") != nil
}

// valuesWrittenAsJSON returns the expressions that reach an encoder of JSON, directly or as arguments that functions pass on.
func valuesWrittenAsJSON(info *types.Info) (values []ast.Expr) {
	passed := map[types.Object][]ast.Expr{} // the arguments for each parameter
	for expr := range info.Types {
		call, is := expr.(*ast.CallExpr)
		if !is {
			continue
		}
		name, _ := call.Fun.(*ast.Ident)
		if selected, is := call.Fun.(*ast.SelectorExpr); is {
			name = selected.Sel
		}
		fn, is := info.Uses[name].(*types.Func)
		if !is {
			continue
		}
		switch fn.FullName() {
		case "encoding/json.Marshal", "encoding/json.MarshalIndent", "(*encoding/json.Encoder).Encode", "encoding/json/v2.Marshal":
			values = append(values, call.Args[0])
		}
		params := fn.Origin().Signature().Params()
		for i := range min(params.Len(), len(call.Args)) {
			passed[params.At(i)] = append(passed[params.At(i)], call.Args[i])
		}
	}
	for i := 0; i < len(values); i++ {
		if name, is := values[i].(*ast.Ident); is {
			values = append(values, passed[info.Uses[name]]...)
			delete(passed, info.Uses[name])
		}
	}
	return values
}

// checkTypes returns the types of all expressions in the program of a checkout.
func checkTypes(t *testing.T, source string) *types.Info {
	t.Helper()
	cmd := exec.Command("go", "list", "-buildvcs=false", "-deps", "-export", "-f", "{{.ImportPath}}\t{{.Export}}\t{{.Dir}}\t{{join .GoFiles ` `}}", ".")
	cmd.Dir, cmd.Stderr = source, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	fset, exports := token.NewFileSet(), map[string]string{}
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}}
	compiled := importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	imports := sourceFirst{map[string]*types.Package{}, compiled}
	for line := range strings.Lines(string(out)) { // a package follows those that it imports
		cells := strings.Split(line, "\t")
		path, dir := cells[0], cells[2]
		exports[path] = cells[1]
		if !strings.HasPrefix(path, "lanjobs") {
			continue
		}
		var files []*ast.File
		for name := range strings.FieldsSeq(cells[3]) {
			file, err := parser.ParseFile(fset, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, file)
		}
		if imports.checked[path], err = (&types.Config{Importer: imports}).Check(path, fset, files, info); err != nil {
			t.Fatal(err)
		}
	}
	return info
}

// sourceFirst prefers the packages that were checked from source, so that a parameter is the same object in its function and in all calls.
type sourceFirst struct {
	checked  map[string]*types.Package
	compiled types.Importer
}

func (s sourceFirst) Import(path string) (*types.Package, error) {
	if p := s.checked[path]; p != nil {
		return p, nil
	}
	return s.compiled.Import(path)
}

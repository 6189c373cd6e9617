//go:build unix

package compat

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
)

// droppedMessageFields maps a part of a captured line to that part without a field which the newest release sends, but does not read. Only a
// message itself can lose a field: the types of package wire inside it are encoded by position. Empty this list at each release.
var droppedMessageFields = strings.NewReplacer(
	"Unregistered Yield Level Limits", "Unregistered Yield Limits",
	"Home Inputs Level Checkpoint", "Home Inputs Checkpoint",
	"Ended WantsChanges", "Ended",
)

// A message, and each type inside it, may only gain fields at its end.
func TestMessagesOfReleasesStay(t *testing.T) {
	today := messagesOf(t, repo.Root)
	harness.EachCommit(t, harness.Mixing(t), func(t *testing.T, commit string) {
		for _, message := range capturedLines(t, commit, "messages.txt") {
			message = droppedMessageFields.Replace(message)
			if !slices.ContainsFunc(today, func(m string) bool { return strings.HasPrefix(m+" ", message+" ") }) {
				t.Errorf("no type that nodes send begins with the fields %s any more. Add fields at the end, and keep a renamed one's name in a codec tag", message)
			}
		}
	})
}

// messagesOf returns the field names of each message between nodes, as they are sent. The names of the Go types are not sent. So a struct
// inside a message is named by the field that holds it, as in "Load: CPU MemFreeMB".
func messagesOf(t *testing.T, source string) []string {
	w := &messageWalk{t: t, source: source, packages: map[string]map[string]sourceType{}, seen: map[heldType]bool{}}
	for _, message := range w.typesIn("transport", "message*.go") {
		w.visit("", message)
	}
	for dir, name := range otherMessages {
		message, found := w.lookUp(dir, name)
		if !found {
			t.Fatalf("%s has no type %s", dir, name)
		}
		w.visit("", message)
	}
	for _, dir := range []string{"task/format/apitype", "task/apitype", "transport"} { // earlier releases have them in the last two
		for name := range strings.FieldsSeq(apiMessages) {
			if message, found := w.lookUp(dir, name); found {
				w.visit("", message)
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(w.lines)))
}

// apiMessages are the types of the HTTP API that releases have captured with their messages. A packed OutputPage is encoded like one.
const apiMessages = "OutputPage FoundLine DeliveredBody OfferBody MissingView CopyView PathBody PathView UpgradeBody YieldBody"

// otherMessages has the types that transport.Encode writes outside of calls, by folder.
var otherMessages = map[string]string{"transport/discovery": "nodeMeta", "transport/raftnet": "prologue", "transport/relay": "message"}

// messageWalk follows types through the source of a checkout. Reflection would see only today's types.
type messageWalk struct {
	t        *testing.T
	source   string
	packages map[string]map[string]sourceType // by folder and name
	seen     map[heldType]bool
	lines    []string
}

// sourceType is a type expression, and the place that gives its names their meaning.
type sourceType struct {
	expr ast.Expr
	file *ast.File
	dir  string
}

type heldType struct {
	holder string
	expr   ast.Expr
}

// typesIn returns the types that some files of a folder declare, by name.
func (w *messageWalk) typesIn(dir, pattern string) map[string]sourceType {
	types := map[string]sourceType{}
	for _, name := range sourceFiles(w.source, path.Join(dir, pattern)) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			w.t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, is := n.(*ast.TypeSpec); is {
				types[spec.Name.Name] = sourceType{spec.Type, file, dir}
			}
			_, local := n.(*ast.BlockStmt)
			return !local
		})
	}
	return types
}

func (w *messageWalk) lookUp(dir, name string) (sourceType, bool) {
	if w.packages[dir] == nil {
		w.packages[dir] = w.typesIn(dir, "*.go")
	}
	typ, found := w.packages[dir][name]
	return typ, found
}

// visit adds a line for each struct in a type. holder begins that line.
func (w *messageWalk) visit(holder string, typ sourceType) {
	if w.seen[heldType{holder, typ.expr}] {
		return
	}
	w.seen[heldType{holder, typ.expr}] = true
	follow := func(dir, name string) {
		if named, found := w.lookUp(dir, name); found {
			w.visit(holder, named)
		}
	}
	ast.Inspect(typ.expr, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.StructType:
			w.visitFields(holder, n, typ)
		case *ast.Ident:
			follow(typ.dir, n.Name)
		case *ast.SelectorExpr:
			follow(importedFolder(typ.file, n.X.(*ast.Ident).Name), n.Sel.Name)
		default:
			return true
		}
		return false
	})
}

func (w *messageWalk) visitFields(holder string, message *ast.StructType, in sourceType) {
	var names []string
	for _, f := range message.Fields.List {
		tag := reflect.StructTag(strings.Trim(cmp.Or(f.Tag, &ast.BasicLit{}).Value, "`"))
		renamed, _, _ := strings.Cut(tag.Get("codec"), ",")
		inner := sourceType{f.Type, in.file, in.dir}
		if len(f.Names) == 0 { // the fields of an embedded struct are sent beside the others
			w.visit(holder, inner)
		}
		for _, name := range f.Names {
			if sent := cmp.Or(renamed, name.Name); name.IsExported() && sent != "-" {
				names = append(names, sent)
				w.visit(sent+": ", inner)
			}
		}
	}
	if len(names) > 0 {
		w.lines = append(w.lines, holder+strings.Join(names, " "))
	}
}

// importedFolder returns the folder of the package that a file knows by a name. For a package of another module, no such folder exists.
func importedFolder(file *ast.File, name string) string {
	for _, spec := range file.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		if cmp.Or(spec.Name, ast.NewIdent(path.Base(imported))).Name == name {
			return strings.TrimPrefix(imported, "lanjobs/")
		}
	}
	return name
}

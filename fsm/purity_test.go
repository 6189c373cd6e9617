package fsm

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// allowedImports lists the packages that the ledger may import, each with a reason. None may read a clock, do I/O, block, or behave
// differently on another replica.
var allowedImports = map[string]string{
	"bufio":                     "snapshots are streamed",
	"bytes":                     "copies and comparisons",
	"cmp":                       "comparisons that do not overflow",
	"crypto/sha256":             "digests",
	"encoding/binary":           "varints",
	"encoding/json":             "specs, as the job file gave them",
	"encoding/json/v2":          "the same as a stream; the options of version 1 sort the keys of maps",
	"errors":                    "sentinels",
	"fmt":                       "messages for people; it prints maps sorted",
	"hash/fnv":                  "the key of a stage's speeds",
	"io":                        "snapshots are streamed",
	"math":                      "bounds of numbers",
	"math/bits":                 "the set of ready shards",
	"reflect":                   "makes a command of its type",
	"slices":                    "sorting and searching",
	"strconv":                   "numbers in messages",
	"strings":                   "copies and comparisons",
	"unicode/utf8":              "texts are cut between characters",
	"lanjobs/task":              "the words and the pure rules",
	"lanjobs/task/policy/speed": "the stored speeds; Apply only replaces entries, and computes nothing with their numbers",
	"lanjobs/task/format/wire":  "the binary form",
	"lanjobs/task/text/clip":    "long texts are cut; held to the same rules",
	"lanjobs/task/text/paste":   "commands in the hints of refusals; the ledger stores no hint",
	"lanjobs/task/text/wording": "counts in messages; held to the same rules",
	"lanjobs/fsm/cow":           "a part of the ledger, held to the same rules",
	"lanjobs/fsm/ready":         "a part of the ledger, held to the same rules",
}

// allowedMapRanges are the functions that may range over a map, each with why the order does not matter.
var allowedMapRanges = map[string]string{
	"Leases.Each":               "says so; the leader's, not Apply's",
	"Leases.Lapsed":             "sorts what it gathers; the leader's, not Apply's",
	"Leases.refreshEarliestDue": "takes the least",
	"resultIndex.names":         "sorts what it gathers",
	"specs.index":               "adds up",
}

func TestTheLedgerIsPure(t *testing.T) {
	fset, ranged := token.NewFileSet(), map[string]bool{}
	for _, dir := range []string{".", "cow", "ready", "../task/text/clip", "../task/text/wording"} {
		files := parse(t, fset, dir)
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
		check(t, fset, path.Join("lanjobs/fsm", dir), files, info)
		for _, f := range files {
			checkImports(t, fset, f, allowedImports)
			for _, d := range f.Decls {
				checkDecl(t, fset, d, info, ranged)
			}
		}
	}
	for _, f := range parse(t, fset, "../task/policy/speed") {
		checkImports(t, fset, f, allowedImports)
	}
	for name := range allowedMapRanges {
		if !ranged[name] {
			t.Errorf("%s ranges over no map any more: take it off the list", name)
		}
	}
}

// Apply depends on the rules in package task, so those must be deterministic too.
func TestPackageTaskIsPure(t *testing.T) {
	allowed := map[string]string{"time": "lengths for others, and the Clock interface; the ledger uses lengths in messages alone", "encoding/hex": "long shard keys end in a hash",
		"encoding/base32": "the id of a job that follows another", "hash/crc32": "tells two lists of cards apart", "path": "the target of a link; it is the same on all systems",
		"io/fs": "the type of a umask"}
	maps.Copy(allowed, allowedImports)
	fset := token.NewFileSet()
	for _, f := range parse(t, fset, "../task") {
		checkImports(t, fset, f, allowed)
		ast.Inspect(f, func(n ast.Node) bool {
			if c, ok := n.(*ast.SelectorExpr); ok {
				if x, ok := c.X.(*ast.Ident); ok && x.Name == "time" {
					switch c.Sel.Name {
					case "Duration", "Time", "Millisecond", "Second", "Minute", "Hour", "UTC", "UnixMilli", "RFC3339":
					default:
						t.Errorf("%s: time.%s in a package of pure rules", fset.Position(n.Pos()), c.Sel.Name)
					}
				}
			}
			return true
		})
	}
}

// parse reads the product files of a folder.
func parse(t *testing.T, fset *token.FileSet, dir string) (files []*ast.File) {
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(fset, name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

// check finds out the types of one package. It reads no standard library, which is not needed to see which of our
// own values are maps.
func check(t *testing.T, fset *token.FileSet, path string, files []*ast.File, info *types.Info) *types.Package {
	conf := types.Config{Error: func(error) {}, Importer: importFunc(func(path string) (*types.Package, error) {
		if dir, ours := strings.CutPrefix(path, "lanjobs/"); ours {
			return check(t, fset, path, parse(t, fset, filepath.Join("..", dir)), nil), nil
		}
		p := types.NewPackage(path, path[strings.LastIndex(path, "/")+1:])
		p.MarkComplete()
		return p, nil
	})}
	p, _ := conf.Check(path, fset, files, info)
	return p
}

type importFunc func(string) (*types.Package, error)

func (f importFunc) Import(path string) (*types.Package, error) { return f(path) }

func checkImports(t *testing.T, fset *token.FileSet, f *ast.File, allowed map[string]string) {
	for _, spec := range f.Imports {
		if path, _ := strconv.Unquote(spec.Path.Value); allowed[path] == "" {
			t.Errorf("%s: import of %s: the ledger may not", fset.Position(spec.Pos()), path)
		}
	}
}

func checkDecl(t *testing.T, fset *token.FileSet, d ast.Decl, info *types.Info, ranged map[string]bool) {
	name := ""
	if f, ok := d.(*ast.FuncDecl); ok {
		name = f.Name.Name
		if f.Recv != nil {
			recv := f.Recv.List[0].Type
			if star, ok := recv.(*ast.StarExpr); ok {
				recv = star.X
			}
			if id, ok := recv.(*ast.Ident); ok {
				name = id.Name + "." + name
			}
		}
	}
	ast.Inspect(d, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.GoStmt, *ast.SelectStmt, *ast.SendStmt, *ast.ChanType:
			t.Errorf("%s: %T: nothing in the ledger runs beside Apply", fset.Position(n.Pos()), n)
		case *ast.RangeStmt:
			typ := info.TypeOf(n.X)
			if typ == nil || typ.Underlying() == types.Typ[types.Invalid] {
				t.Errorf("%s: this test cannot see what is ranged over: give it a name with a type first", fset.Position(n.Pos()))
			} else if _, isMap := typ.Underlying().(*types.Map); isMap {
				ranged[name] = true
				if allowedMapRanges[name] == "" {
					t.Errorf("%s: %s ranges over a map: sort, or say in allowedMapRanges why the order does not matter", fset.Position(n.Pos()), name)
				}
			}
		case *ast.CallExpr:
			// Forbid the %p verb, because memory addresses differ between replicas.
			if lit, ok := firstString(n); ok && strings.Contains(lit, "%p") {
				t.Errorf("%s: an address differs from replica to replica", fset.Position(n.Pos()))
			}
		}
		return true
	})
}

func firstString(c *ast.CallExpr) (string, bool) {
	for _, a := range c.Args {
		if l, ok := a.(*ast.BasicLit); ok && l.Kind == token.STRING {
			return l.Value, true
		}
	}
	return "", false
}

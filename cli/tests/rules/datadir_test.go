package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"lanjobs/task/folders/datadir"
	"lanjobs/task/system/systemtest/tier"
)

// placesInDataFolder says how the code calls the data folder and its subfolders, in the packages that a pattern matches.
var placesInDataFolder = []struct{ packages, expression, folder string }{
	{`.`, `(?i)datadir(\(\))?$`, "."},
	{`^lanjobs/(node|node/machine/local|cli/commands/nodeadmin|cli/localnode/host)$`, `^dir$`, "."},
	{`^lanjobs/node/machine/disk$`, `^(f\.Dir|dir)$`, "."},
	{`^lanjobs/node$`, `^dir$`, "runner"},
	{`^lanjobs/task/runner(/files)?$`, `^dir$|cfg\.Dir$`, "runner"},
	{`^lanjobs/node/raft/raftstore$`, `\.dir\(\)$`, "raft"},
	{`^lanjobs/node/raft/raftstore$`, `^next\.DataDir$|\.nextDir\(\)$`, "raft.next"},
	{`^lanjobs/node/files/transfer$`, `Store\.Dir$`, "files"},
	{`^lanjobs/node/machine/upgrade$`, `^string\(f\)$`, "programs"},
}

// TestEveryNameInTheDataFolderIsListed reads the code, so it also finds the names that a node writes only after a rare failure.
func TestEveryNameInTheDataFolderIsListed(t *testing.T) {
	tier.Medium(t)
	sources := map[string][]*ast.File{}
	constants := map[string]string{} // by PACKAGE.NAME
	for _, p := range packages(t) {
		if strings.HasPrefix(p.ImportPath, "lanjobs/cli/tests") {
			continue
		}
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			sources[p.ImportPath] = append(sources[p.ImportPath], f)
			addStringConstants(f, constants)
		}
	}
	checked := 0
	for pkg, files := range sources {
		for _, f := range files {
			for node := range ast.Preorder(f) {
				folder, name := nameInFolder(node, f.Name.Name, constants)
				if name == "" {
					continue
				}
				isInDataFolder, isListed := findInDataFolder(pkg, folder, name)
				if isInDataFolder {
					checked++
				}
				if isInDataFolder && !isListed {
					t.Errorf("%s uses %q in %s: add it to task/folders/datadir/names.go", pkg, name, folder)
				}
			}
		}
	}
	if checked < 50 {
		t.Errorf("only %d uses were found: placesInDataFolder is outdated", checked)
	}
}

func findInDataFolder(pkg, folder, name string) (isInDataFolder, isListed bool) {
	for _, place := range placesInDataFolder {
		if regexp.MustCompile(place.packages).MatchString(pkg) && regexp.MustCompile(place.expression).MatchString(folder) {
			isInDataFolder = true
			isListed = isListed || datadir.Lookup(path.Join(place.folder, name)) != nil
		}
	}
	return isInDataFolder, isListed
}

func addStringConstants(f *ast.File, constants map[string]string) {
	for node := range ast.Preorder(f) {
		if spec, ok := node.(*ast.ValueSpec); ok && len(spec.Values) == 1 {
			if literal, ok := spec.Values[0].(*ast.BasicLit); ok && literal.Kind == token.STRING {
				constants[f.Name.Name+"."+spec.Names[0].Name], _ = strconv.Unquote(literal.Value)
			}
		}
	}
}

// nameInFolder returns the first two arguments of a call that makes a path or a temporary file. name is "" if it is not known.
func nameInFolder(node ast.Node, pkg string, constants map[string]string) (folder, name string) {
	call, ok := node.(*ast.CallExpr)
	if !ok || len(call.Args) < 2 {
		return "", ""
	}
	folder, name = types.ExprString(call.Args[0]), sampleOf(call.Args[1], pkg, constants)
	switch function := types.ExprString(call.Fun); {
	case function == "filepath.Join":
		return folder, name
	case name == "" || function != "os.CreateTemp" && function != "os.MkdirTemp":
		return "", ""
	case strings.Contains(name, "*"):
		return folder, strings.Replace(name, "*", "1", 1)
	}
	return folder, name + "1"
}

// sampleOf returns a value that a string expression can have, or "".
func sampleOf(e ast.Expr, pkg string, constants map[string]string) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value)
		return text
	case *ast.Ident:
		return constants[pkg+"."+e.Name]
	case *ast.SelectorExpr:
		return constants[types.ExprString(e)]
	case *ast.BinaryExpr:
		left, right := sampleOf(e.X, pkg, constants), sampleOf(e.Y, pkg, constants)
		if left != "" && right != "" {
			return left + right
		}
	case *ast.CallExpr:
		if types.ExprString(e.Fun) == "fmt.Sprintf" {
			return strings.NewReplacer("%d", "1", "%x", strings.Repeat("a", 64)).Replace(sampleOf(e.Args[0], pkg, constants))
		}
	}
	return ""
}

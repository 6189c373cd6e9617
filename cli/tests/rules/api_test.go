package rules

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest"
	"lanjobs/task/system/systemtest/tier"
)

// Commands and pages name an endpoint of package apitype, so that the compiler checks their types. Help texts may mention a path.
func TestCallersUseEndpoints(t *testing.T) {
	tier.Slow(t)
	route := regexp.MustCompile(`^.([A-Z]+ |%s|https?://[^/ ]*)?/(v1|healthz|readyz)\b`)
	wildcards := wildcardsOfEndpoints(t)
	for _, p := range packages(t) {
		folder := strings.TrimPrefix(p.ImportPath, "lanjobs/")
		if !within(folder, "cli node/api node/web node/members/installer node/monitor/notify transport/stream") || within(folder, "cli/tests") {
			continue
		}
		for _, name := range p.GoFiles {
			files := token.NewFileSet()
			f, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(f) {
				if text, is := n.(*ast.BasicLit); is && route.MatchString(text.Value) {
					t.Errorf("%s: %s spells out a route: use its endpoint in task/format/apitype/routes.go", files.Position(n.Pos()), text.Value)
				}
				if endpoint, values := callOfAt(n); endpoint != "" && values != wildcards[endpoint] {
					t.Errorf("%s: the path of %s needs %d values, not %d", files.Position(n.Pos()), endpoint, wildcards[endpoint], values)
				}
			}
		}
	}
}

// wildcardsOfEndpoints counts the wildcards in the path of each endpoint.
func wildcardsOfEndpoints(t *testing.T) map[string]int {
	counts := map[string]int{}
	declaration := regexp.MustCompile(`(\w+) += (?:route|variant)\[.*\]\((?:"(.*?)"|(\w+))\)`)
	for _, m := range declaration.FindAllStringSubmatch(repo.ReadText(t, repo.Root, "task/format/apitype/routes.go"), -1) {
		name, pattern, original := m[1], m[2], m[3]
		counts[name] = strings.Count(pattern, "{") + counts[original]
	}
	return counts
}

// callOfAt takes apart a call of the form apitype.ENDPOINT.At(values). For any other node, it returns no endpoint.
func callOfAt(n ast.Node) (endpoint string, values int) {
	call, is := n.(*ast.CallExpr)
	if !is {
		return "", 0
	}
	method, is := call.Fun.(*ast.SelectorExpr)
	if !is || method.Sel.Name != "At" {
		return "", 0
	}
	if variable, is := method.X.(*ast.SelectorExpr); is {
		if pkg, is := variable.X.(*ast.Ident); is && pkg.Name == "apitype" {
			return variable.Sel.Name, len(call.Args)
		}
	}
	return "", 0
}

// The test adds a file to package api, and expects an error in exactly the lines that are marked as wrong.
func TestWrongTypesDoNotCompile(t *testing.T) {
	tier.Slow(t)
	systemtest.NeedPrograms(t, "go")
	source, _ := filepath.Abs("testdata/wrongtypes.go")
	overlay, _ := json.Marshal(map[string]any{"Replace": map[string]string{"node/api/wrongtypes.go": source}})
	file := filepath.Join(t.TempDir(), "overlay.json")
	if err := os.WriteFile(file, overlay, 0o600); err != nil {
		t.Fatal(err)
	}
	build := exec.Command("go", "build", "-overlay", file, "-gcflags=-e", "./node/api")
	build.Dir = repo.Root
	out, _ := build.CombinedOutput()
	for i, line := range strings.Split(repo.ReadText(t, source), "\n") {
		refused := strings.Contains(string(out), "wrongtypes.go:"+strconv.Itoa(i+1)+":")
		if refused != strings.Contains(line, "// wrong") {
			t.Fatalf("line %d, refused: %v: %s\n%s", i+1, refused, line, out)
		}
	}
}

package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

// bootless are the packages that must not use a boot clock: their data is read on other machines or after a restart.
var bootless = []string{
	"lanjobs/fsm",
	"lanjobs/task/format/wire",
	"lanjobs/transport",
	"lanjobs/node/leader/plan",
	"lanjobs/node/leader/wallclock",
	"lanjobs/node/leader/timetable",
	"lanjobs/node/leader/wakeplan",
	"lanjobs/node/leader/rollout",
	"lanjobs/node/leader/copies",
	"lanjobs/node/leader/timeouts",
	"lanjobs/node/leader/failing",
	"lanjobs/node/leader",
	"lanjobs/node/api",
	"lanjobs/node/monitor/observe",
}

// bootFiles are exceptions that may use the boot clock, because they neither send its readings nor keep them after a restart.
var bootFiles = []string{"lanjobs/node/monitor/observe/history.go"}

// bootTypes lists all types that may hold a task.Boot time. None is sent to another machine. record and deadlineNotes are written
// to disk, for a node that restarts without a reboot.
var bootTypes = map[string][]string{
	"lanjobs/task":              {"Deadlines", "Turn", "waiter"},
	"lanjobs/task/runner":       {"attempt", "target", "Held", "record", "deadlineNotes", "link"},
	"lanjobs/task/runner/guard": {"attempt", "stopping", "freezeState", "holdState", "Message", "guard", "meter", "nodeConn"}, // a Message never leaves its machine
	"lanjobs/node/worker":       {"attempt", "stopRequest", "lease", "shortestLease", "renewal", "deadlineUpdate", "nextCheck", "pauseDetector", "yieldState", "session"},
}

func TestBootClocksStayOnTheirMachine(t *testing.T) {
	tier.Medium(t)
	for _, p := range packages(t) {
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			if slices.Contains(bootless, p.ImportPath) && !slices.Contains(bootFiles, p.ImportPath+"/"+name) && mentionsBoot(f) {
				t.Errorf("%s/%s speaks of a boot clock: it means nothing on another machine", p.ImportPath, name)
			}
			if holders, limited := bootTypes[p.ImportPath]; limited {
				for _, typ := range holdsBoot(f) {
					if !slices.Contains(holders, typ) {
						t.Errorf("%s.%s holds a boot value: it must never be stored or sent; add it to the list if it is not", p.ImportPath, typ)
					}
				}
			}
		}
	}
}

// mentionsBoot reports whether a syntax tree uses the type of the boot clock or of deadlines on it.
func mentionsBoot(n ast.Node) (found bool) {
	ast.Inspect(n, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && (id.Name == "Boot" || id.Name == "Deadlines") {
			found = true
		}
		return !found
	})
	return found
}

// holdsBoot returns the struct types in a file that have a field with a boot clock time or deadline.
func holdsBoot(f *ast.File) (names []string) {
	ast.Inspect(f, func(n ast.Node) bool {
		spec, ok := n.(*ast.TypeSpec)
		if !ok {
			return true
		}
		if s, ok := spec.Type.(*ast.StructType); ok {
			for _, field := range s.Fields.List {
				if mentionsBoot(field.Type) {
					names = append(names, spec.Name.Name)
				}
			}
		}
		return false
	})
	return names
}

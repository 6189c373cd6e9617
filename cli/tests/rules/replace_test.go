package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"lanjobs/task/system/systemtest/tier"
)

// ownFilesOnly lists the code that may rename, truncate or delete files, because none of them is a user's. A place is a folder with its
// subfolders, a file, or FILE:FUNCTION.
var ownFilesOnly = []struct{ places, why string }{
	{"task/folders/replaced", "it keeps a file before it replaces it, and deletes kept ones only for --keep-replaced"},
	{"cli/files/transfer/replace.go:replace cli/files/syncer/replaced.go:replace", "they pass on --keep-replaced 0"},
	{"task/system/fileop task/system/fsync/replace.go task/folders/datadir/entry.go:Remove", "they are the tools, and their callers are checked"},
	{"task/system/localsock", "the file that names the port of a node"},
	{"node transport", "they write only in the data folder"},
	{"task/runner", "it writes in the data folder, in private folders and in cgroups; the packages that enter a workdir are listed below"},
	{"task/runner/preflight/links.go task/runner/preflight/script.go task/runner/preflight/setupscript.go", "they write in a private folder"},
	{"task/runner/preflight/jobfiles.go:writePrivate", "it writes in a private folder"},
	{"task/runner/preflight/otheruser_unix.go", "it empties the private folder of another user"},
	{"task/runner/preflight/jobfiles.go:removeDraft cli/files/transfer/drafts.go", "they ignore a name that is no draft's"},
	{"cli/files/transfer/download.go:fillDraft", "it writes a draft"},
	{"cli/files/syncer/manifest.go cli/files/syncer/outputcache.go cli/files/syncer/store.go", "the records of --sync"},
	{"cli/files/syncer/mounts.go cli/files/receipts cli/client/logins.go", "a command's files in or beside the data folder"},
	{"cli/commands/run/written.go", "the files that a run without a node has rescued beside the data folder; they expire, as in a cluster"},
	{"cli/commands/run/launchsecrets.go:writeTail", "it writes in the private folder of its own task"},
	{"cli/files/syncer/file.go:TryWriting cli/commands/run/typed/look.go", "they delete the probe that they have just made"},
	{"cli/files/blocks cli/commands/run/typed/pipe.go:saveStdin cli/jobwork/follow/spool.go cli/commands/jobs/scheduledraft.go cli/commands/upgrade cli/commands/selftest cli/help.go", "temporary files"},
	{"cli/video/join.go cli/video/mp4.go cli/video/plan.go cli/video/source.go cli/video/workspace.go", "they run as tasks in a private folder"},
	{"cli/commands/intask/video.go cli/commands/intask/selftest.go", "they run as tasks in a private folder"},
	{"cli/localnode cli/system cli/commands/nodeadmin/log.go", "the service, the locks and the log of a node"},
	{"cli/commands/nodeadmin/serviceinstall.go cli/commands/nodeadmin/joininstall.go", "they install the program itself"},
	{"cli/packaging", "it builds a release, and is no part of the program"},
}

// entersWorkdirs is checked function by function, although the folder above it is listed.
const entersWorkdirs = "task/runner/preflight"

func TestOnlyReplaceDestroysAFileOfTheUser(t *testing.T) {
	tier.Medium(t)
	isUsed := map[string]bool{}
	for name, text := range sourcesIn(t, "cli fsm main.go node task transport") {
		helpsTests := strings.HasSuffix(path.Dir(name), "test") && path.Base(path.Dir(name)) != "selftest"
		if within(name, "cli/tests") || helpsTests {
			continue
		}
		for _, use := range destructiveUses(t, name, text) {
			place := ownPlaceOf(name, use.function)
			isUsed[place] = true
			if place == "" {
				t.Errorf("%s uses %s in %s: call replaced.Replace. If the file is never a user's, add the place to ownFilesOnly", name, use.code, use.function)
			}
		}
	}
	for _, row := range ownFilesOnly {
		for place := range strings.FieldsSeq(row.places) {
			if !isUsed[place] {
				t.Errorf("%s destroys no file any more: take it out of ownFilesOnly", place)
			}
		}
	}
}

// ownPlaceOf returns the place of ownFilesOnly that covers a function of a file, or "".
func ownPlaceOf(file, function string) string {
	for _, row := range ownFilesOnly {
		for place := range strings.FieldsSeq(row.places) {
			isTooWide := within(file, entersWorkdirs) && !within(place, entersWorkdirs)
			if place == file+":"+function || within(file, place) && !isTooWide {
				return place
			}
		}
	}
	return ""
}

// destructiveFunctions has the functions that can destroy a file, by the path of their package. "*" stands for all.
var destructiveFunctions = map[string]string{
	"os":                         "Rename Remove RemoveAll Create WriteFile Truncate OpenFile",
	"syscall":                    "Rename Renameat Unlink Unlinkat Truncate Ftruncate Creat MoveFile DeleteFile",
	"golang.org/x/sys/unix":      "Rename Renameat Renameat2 Unlink Unlinkat Truncate Ftruncate Creat",
	"golang.org/x/sys/windows":   "Rename MoveFile MoveFileEx DeleteFile Ftruncate",
	"lanjobs/task/system/fileop": "*",
	"lanjobs/task/system/fsync":  "WriteFile Replace",
	"lanjobs/task/runner/files":  "WriteWhole RemoveTree ClearDir MoveInto RemoveFrom",
}

// destructiveMethods are those of os.Root and os.File. They count on any value, because the test knows no types. Remove, Rename and Create
// are common names, so a call counts only with the number of arguments that os.Root takes. A method value always counts.
var destructiveMethods = map[string]int{"Rename": 2, "Remove": 1, "RemoveAll": 1, "Create": 1, "WriteFile": 3, "Truncate": 1, "OpenFile": 3}

type destructiveUse struct{ function, code string }

// destructiveUses finds the calls that can destroy a file, and the functions among them that are passed as values.
func destructiveUses(t *testing.T, name, text string) (uses []destructiveUse) {
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	imports := map[string]string{} // the paths, by their names in the file
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value)
		if spec.Name != nil {
			imports[spec.Name.Name] = imported
		} else {
			imports[path.Base(imported)] = imported
		}
	}
	for _, decl := range file.Decls {
		function := "a declaration"
		if f, isFunction := decl.(*ast.FuncDecl); isFunction {
			function = f.Name.Name
		}
		arguments := map[ast.Expr][]ast.Expr{} // of the calls, by what they call
		for node := range ast.Preorder(decl) {
			switch node := node.(type) {
			case *ast.CallExpr:
				arguments[node.Fun] = append([]ast.Expr{}, node.Args...) // never nil
			case *ast.BinaryExpr:
				arguments[node.X] = []ast.Expr{} // a field that is compared with nil is not passed on
			case *ast.Ident:
				if node.Name == "KeepsNone" { // replaced.Replace then keeps nothing
					uses = append(uses, destructiveUse{function, node.Name})
				}
			case *ast.SelectorExpr:
				_, isOfPackage := imports[types.ExprString(node.X)]
				mayBeOfFile := isOfPackage || !within(name, "fsm") // the ledger opens no file, and has many sets with Remove
				if mayBeOfFile && isDestructive(node, arguments[node], imports) {
					uses = append(uses, destructiveUse{function, types.ExprString(node)})
				}
			}
		}
	}
	return uses
}

// isDestructive judges a function or method. arguments is nil if it is not called.
func isDestructive(selector *ast.SelectorExpr, arguments []ast.Expr, imports map[string]string) bool {
	name := selector.Sel.Name
	if name == "OpenFile" && len(arguments) == 3 && sparesContent(types.ExprString(arguments[1])) {
		return false
	}
	if imported, isPackage := imports[types.ExprString(selector.X)]; isPackage {
		listed := destructiveFunctions[imported]
		return listed == "*" || slices.Contains(strings.Fields(listed), name)
	}
	count, isListed := destructiveMethods[name]
	isOfTime := name == "Truncate" && len(arguments) == 1 && strings.Contains(types.ExprString(arguments[0]), "time.")
	isValue := arguments == nil
	return isListed && (isValue || len(arguments) == count) && !isOfTime
}

// sparesContent reports whether a file that is opened with these flags loses nothing that it had.
func sparesContent(flags string) bool {
	has := func(flag string) bool { return strings.Contains(flags, flag) }
	return has("O_EXCL") || !has("O_TRUNC") && (has("O_APPEND") || has("O_RDONLY"))
}

func TestRuleSeesEachWayToDestroyAFile(t *testing.T) {
	for code, want := range map[string]bool{
		`system.Rename(a, b)`:                           true,
		`each(fileop.TryRemove)`:                        true,
		`a.root.Remove(name)`:                           true,
		`each(root.Remove)`:                             true,
		`Replace(Replacement{KeepsNone: true})`:         true,
		`timer.Remove()`:                                false,
		`file.Truncate(0)`:                              true,
		`dir.OpenFile(name, system.O_WRONLY, 0)`:        true,
		`system.OpenFile(name, flags, 0)`:               true,
		`system.OpenFile(name, system.O_EXCL|other, 0)`: false,
		`now.Truncate(time.Second)`:                     false,
		`system.Stat(name)`:                             false,
	} {
		text := `package p; import (system "os"; "lanjobs/task/system/fileop"); func f() { ` + code + ` }`
		if got := len(destructiveUses(t, "p.go", text)) > 0; got != want {
			t.Errorf("%s: got %t, want %t", code, got, want)
		}
	}
}

//go:build e2e && linux

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"lanjobs/cli/tests/harness"
	"lanjobs/cli/tests/repo"
	"lanjobs/task/system/systemtest/tier"
)

// suite is a small project for a line of docs/guides/tests.md.
type suite struct {
	program string
	files   fstest.MapFS
	source  string // the file whose "19" a test checks
	item    string // the item that fails without it
	report  string // of that item
	isRed   func(report string) bool
}

func textFile(text string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(text)} }

func TestProcTestGuideWithPytest(t *testing.T) {
	t.Parallel()
	goGreenRedGreen(t, suite{
		program: "pytest", source: "tax.py", item: "tests/test_tax.py", report: "junit/test_tax.xml",
		files: fstest.MapFS{
			"conftest.py":         textFile(""),
			"tax.py":              textFile("RATE = 19\n"),
			"tests/test_tax.py":   textFile("import tax\ndef test_rate():\n    assert tax.RATE == 19\n"),
			"tests/test_cart.py":  textFile("def test_sum():\n    assert 1 + 1 == 2\n"),
			"tests/test_names.py": textFile("def test_upper():\n    assert 'a'.upper() == 'A'\n"),
		},
		isRed: func(report string) bool { return strings.Contains(report, `failures="1"`) },
	})
}

// It runs alone: its tasks compile the standard library, and with their low priority they would wait for all other tests.
func TestProcTestGuideWithGo(t *testing.T) {
	tier.Long(t)
	goGreenRedGreen(t, suite{
		program: "go", source: "tax/tax.go", item: "shop/tax", report: "cover/shop/tax.out",
		files: fstest.MapFS{
			"go.mod":            textFile("module shop\n\ngo 1.19\n"),
			"tax/tax.go":        textFile("package tax\n\nfunc Rate() int { return 19 }\n\nfunc Wrong() string { return `wrong` }\n"),
			"tax/tax_test.go":   textFile("package tax\n\nimport `testing`\n\nfunc TestRate(t *testing.T) {\nif Rate() != 19 {\nt.Error(Wrong())\n}\n}\n"),
			"cart/cart_test.go": textFile("package cart\n\nimport `testing`\n\nfunc TestNothing(*testing.T) {}\n"),
		},
		isRed: func(report string) bool { return !strings.Contains(report, " 0\n") }, // only the failure covers Wrong
	})
}

// goGreenRedGreen types the guide's line on one of three machines, and again after each of two edits.
func goGreenRedGreen(t *testing.T, s suite) {
	if _, err := exec.LookPath(s.program); err != nil {
		t.Skip("needs " + s.program)
	}
	line := lineOfTestGuide(t, s.program)
	l := harness.NewLab(t)
	for i, name := range []string{"a", "b", "c"} {
		l.Add(name, fmt.Sprintf("127.0.0.%d:%d", i+1, l.Port))
	}
	l.Start()
	dir := t.TempDir()
	if err := os.CopyFS(dir, s.files); err != nil {
		t.Fatal(err)
	}
	for _, rate := range []string{"19", "20", "19"} {
		source := strings.Replace(string(s.files[s.source].Data), "19", rate, 1)
		if err := os.WriteFile(filepath.Join(dir, s.source), []byte(source), 0o644); err != nil {
			t.Fatal(err)
		}
		c := typeLine(l, l.Nodes[0], dir, line)
		_ = c.Wait() // the exit code tells
		report, err := os.ReadFile(filepath.Join(dir, s.report))
		isRed, wantCode := rate != "19", 0
		if isRed {
			wantCode = 1
		}
		namesItem := strings.Contains(c.diag.String(), "failed: "+s.item+" (exit 1)\n")
		isStale := err != nil || s.isRed(string(report)) != isRed || strings.Contains(c.diag.String(), "old reports")
		if c.ProcessState.ExitCode() != wantCode || namesItem != isRed || isStale {
			t.Fatalf("with the rate %s: %v, the report is %q (%v)\n%s%s", rate, c.ProcessState, report, err, &c.out, &c.diag)
		}
	}
}

// lineOfTestGuide returns the guide's line for a program, which lanjobs help test must have too.
func lineOfTestGuide(t *testing.T, program string) string {
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(repo.ReadText(t, repo.Root, "docs/guides/tests.md"), -1)
	help := strings.ReplaceAll(repo.ReadText(t, repo.Root, "cli/topics/test.txt"), "\n  ", "\n")
	for _, block := range blocks {
		if line := block[1]; len(blocks) == 2 && strings.Contains(line, "-- "+program+" ") && strings.Contains(help, line) {
			return line
		}
	}
	t.Fatalf("the guide has %d lines, and the help shares none with %s", len(blocks), program)
	return ""
}

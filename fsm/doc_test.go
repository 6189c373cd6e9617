package fsm

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestDocListsEverySourceFile(t *testing.T) {
	doc, err := os.ReadFile("doc.go")
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range files {
		needsRow := name != "doc.go" && !strings.HasSuffix(name, "_test.go")
		if needsRow && !strings.Contains(string(doc), "\n//\t"+name+" ") {
			t.Errorf("doc.go does not list %s: add a row with its subject under Files", name)
		}
	}
	for _, name := range regexp.MustCompile(`\w+\.go\b`).FindAllString(string(doc), -1) {
		if _, err := os.Stat(name); err != nil {
			t.Errorf("doc.go names a file that is gone: %v", err)
		}
	}
}

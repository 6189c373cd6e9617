package main

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
)

func packageOf(module, root, dir string) linked {
	p := linked{Dir: filepath.Join(root, dir)}
	p.Module.Path, p.Module.Version, p.Module.Dir = module, "v1.0.0", root
	return p
}

func TestLicencesOfLinkedFoldersOnly(t *testing.T) {
	root := folder(t, "LICENSE.md", "NOTICE", "license.go", "a/COPYING", "a/b/b.go", "unused/LICENSE")
	text, err := licenceText([]linked{packageOf("example.com/m", root, "a/b"), packageOf("example.com/m", root, "a")})
	if err != nil {
		t.Fatal(err)
	}
	for part, want := range map[string]int{"example.com/m@v1.0.0": 1, "LICENSE.md": 1, "NOTICE": 1, "a/COPYING": 1, "license.go": 0, "unused": 0} {
		if got := strings.Count(string(text), part); got != want {
			t.Errorf("%s appears %d times, want %d", part, got, want)
		}
	}
}

func TestLicencesNameTheVersionThatReplacesAnother(t *testing.T) {
	const listed = `{"Module": {"Replace": {"Path": "example.com/m", "Version": "v0.6.0"}}}`
	p := packageOf("example.com/m", folder(t, "LICENSE"), ".")
	if err := json.Unmarshal([]byte(listed), &p); err != nil {
		t.Fatal(err)
	}
	text, err := licenceText([]linked{p})
	if err != nil || !strings.Contains(string(text), "example.com/m@v0.6.0") {
		t.Errorf("%v: %s", err, text)
	}
}

func TestModuleWithoutLicenceIsRefused(t *testing.T) {
	if _, err := licenceText([]linked{packageOf("example.com/m", folder(t, "m.go"), ".")}); err == nil || !strings.Contains(err.Error(), "example.com/m") {
		t.Errorf("%v", err)
	}
}

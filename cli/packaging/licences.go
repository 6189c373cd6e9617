package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const licencesHead = `lanjobs is under the licence in the file LICENSE. It contains Go's runtime and standard library, and the Go modules below,
each under its own licence. Their source code is unchanged. To get it: go mod download MODULE@VERSION
`

// linked is a package of the program, as go list prints it.
type linked struct {
	Dir      string
	Root     string // GOROOT, for the standard library
	Standard bool
	Module   struct {
		Path, Version, Dir string
		Main               bool
		Replace            *struct{ Path, Version string }
	}
}

// source returns the module and version whose code the program contains.
func (p linked) source() string {
	if other := p.Module.Replace; other != nil {
		return other.Path + "@" + other.Version
	}
	return p.Module.Path + "@" + p.Module.Version
}

// licences returns the licences of all code of others that the program for a system contains.
func (r *release) licences(goos, goarch string) ([]byte, error) {
	out, err := output(exec.Command(r.goTool, "list", "-deps", "-json=Dir,Root,Standard,Module", "."), "GOOS="+goos, "GOARCH="+goarch)
	if err != nil {
		return nil, err
	}
	var packages []linked
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p linked
		if err := d.Decode(&p); err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	return licenceText(packages)
}

func licenceText(packages []linked) ([]byte, error) {
	folders := map[string][]string{} // where each module may have licences
	for _, p := range packages {
		switch name := p.source(); {
		case p.Standard: // some distributions remove the licence at the top of GOROOT; the vendored copy has the same text
			folders["Go"] = []string{p.Root, filepath.Join(p.Root, "src", "vendor", "golang.org", "x", "text")}
		case !p.Module.Main: // a folder inside a module can have a licence of its own
			for dir := p.Dir; strings.HasPrefix(dir, p.Module.Dir); dir = filepath.Dir(dir) {
				folders[name] = append(folders[name], dir)
			}
		}
	}
	text := []byte(licencesHead)
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		found, err := readLicences(slices.Compact(slices.Sorted(slices.Values(folders[name]))))
		if err != nil {
			return nil, err
		}
		if len(found) == 0 {
			return nil, fmt.Errorf("%s has no licence file, so lanjobs cannot be passed on with it", name)
		}
		text = fmt.Appendf(text, "\n%s\n%s\n\n%s\n", strings.Repeat("=", 80), name, strings.Join(found, "\n\n"))
	}
	return text, nil
}

var licenceFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|copyright|notice|patents)([-._].*)?$`)

// readLicences returns the different texts of the licence files in some folders.
func readLicences(folders []string) (texts []string, err error) {
	for _, dir := range folders {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if e.IsDir() || filepath.Ext(e.Name()) == ".go" || !licenceFile.MatchString(e.Name()) {
				continue
			}
			content, err := os.ReadFile(filepath.Join(dir, e.Name()))
			if err != nil {
				return nil, err
			}
			if text := strings.Trim(string(content), "\r\n"); !slices.Contains(texts, text) {
				texts = append(texts, text)
			}
		}
	}
	return texts, nil
}

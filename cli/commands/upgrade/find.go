package upgrade

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/plaintext"
)

// sumsName is the file in which make dist lists the checksums of its archives, as sha256sum does.
const sumsName = "SHA256SUMS"

// archiveName matches the archives of make dist. Its groups are the version, the operating system and the CPU.
var archiveName = lazy.Regexp(`^lanjobs_(.+)_([a-z0-9]+)_([a-z0-9]+)\.(?:tar\.gz|zip)$`)

// source is a file that should be a program or hold one.
type source struct {
	path            string
	version, system string   // what the name of an archive says; empty for other files
	sum             task.Sum // from SHA256SUMS, if that lists the file
}

func refusef(hint, format string, args ...any) error {
	return task.NewProblem(task.ErrInvalid, fmt.Sprintf(format, args...)+". Nothing was changed.", hint)
}

// findSources returns the files that the operands name. From a folder it takes those for the given systems, or all if systems is nil.
func findSources(operands, systems []string) (all []source, err error) {
	for _, path := range operands {
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, refusef("Build the programs first: "+paste.Command("make dist"), "%s does not exist", path)
		}
		if err != nil {
			return nil, err
		}
		var found []source
		if info.IsDir() {
			found, err = inFolder(path, systems)
		} else {
			found, err = withSums(filepath.Dir(path), []string{filepath.Base(path)}, false)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// inFolder returns the archives of a folder, or else its programs.
func inFolder(dir string, systems []string) ([]source, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var archives, programs []string
	for _, e := range entries {
		if name := e.Name(); archiveName().MatchString(name) {
			archives = append(archives, name)
		} else if isProgramName(name) && !e.IsDir() {
			programs = append(programs, name)
		}
	}
	switch {
	case len(archives) == 0 && len(programs) == 0:
		return nil, refusef("Name the folder that make dist writes, an archive from it, or a program.", "%s has no lanjobs_VERSION_OS_ARCH.tar.gz or .zip", dir)
	case len(archives) == 0:
		return withSums(dir, programs, false)
	}
	all, err := withSums(dir, archives, true)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(s source) bool { return s.version != all[0].version }); i >= 0 {
		return nil, refusef("Name the archives that you mean, or remove the others.", "%s has two versions, %s and %s", dir, all[0].version, all[i].version)
	}
	if systems == nil {
		return all, nil
	}
	needed := slices.DeleteFunc(slices.Clone(all), func(s source) bool { return !slices.Contains(systems, s.system) })
	if len(needed) == 0 {
		return all[:1], nil // the cluster says which systems are missing
	}
	return needed, nil
}

func isProgramName(name string) bool { return name == "lanjobs" || name == "lanjobs.exe" }

// withSums returns files of a folder with their checksums from its SHA256SUMS. If that exists and all is set, it must list them all.
func withSums(dir string, names []string, all bool) (found []source, err error) {
	list := filepath.Join(dir, sumsName)
	sums, err := readSums(list)
	for _, name := range names {
		s := source{path: filepath.Join(dir, name), sum: sums[name]}
		if m := archiveName().FindStringSubmatch(name); m != nil {
			s.version, s.system = m[1], m[2]+"/"+m[3]
		}
		if all && sums != nil && s.sum == "" {
			return nil, refusef("Remove the file, or build all again: "+paste.Command("make dist"), "%s is not listed in %s", s.path, list)
		}
		found = append(found, s)
	}
	return found, err
}

var sumsLine = lazy.Regexp(`^([0-9A-Fa-f]{64})[ \t]+\*?(?:\./)?(.+)$`)

// readSums returns the checksums in a file by name, or nil if the file does not exist.
func readSums(path string) (map[string]task.Sum, error) {
	data, err := readFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	text, err := plaintext.Decode(data)
	if err != nil {
		return nil, refusef("", "%s cannot be read: %v; %s", path, err, plaintext.Advice)
	}
	sums := map[string]task.Sum{}
	for number, line := range plaintext.Lines(text) {
		line = strings.TrimSpace(line)
		if m := sumsLine().FindStringSubmatch(line); m != nil {
			sums[m[2]] = task.Sum(strings.ToLower(m[1]))
		} else if line != "" && line[0] != '#' {
			return nil, refusef("Build all again: "+paste.Command("make dist"), "%s:%d: this is not a checksum with a file's name, as sha256sum writes it", path, number)
		}
	}
	return sums, nil
}

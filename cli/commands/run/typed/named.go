package typed

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/request"
	"lanjobs/task/text/lazy"
)

// This file finds the files that a line names. It knows no program, so it tries each word.
//
// It does not ask shell.OutlineOf. These names choose the machines, and are a part of a record of --sync, so they must stay as they are.
// They also come from inside the code of other languages, as in python3 -c "open('model.bin')", which is one word to a shell.

var (
	// token matches a word of a script, with the > before it.
	token  = lazy.Regexp(`(>\s*)?[^\s"'=<>|;&()]+`)
	quoted = lazy.Regexp(`(>\s*)?("[^"]*"|'[^']*')`)
)

// words returns the texts in a command that may be the names of files: its arguments, and their pieces. One that follows > keeps it.
func words(command []string) []string {
	if !strings.ContainsAny(command[0], `/\`) { // the program is on the PATH
		command = command[1:]
	}
	var all []string
	for _, arg := range command {
		_, value, _ := strings.Cut(arg, "=")
		all = append(all, arg, value)
		all = append(all, token().FindAllString(arg, -1)...)
		all = append(all, quoted().FindAllString(arg, -1)...)
	}
	return all
}

func bare(word string) string { return strings.Trim(strings.TrimLeft(word, "> \t\n"), `"'`) }

// namesIn returns the texts in a command that may name a file which it reads, each once.
func namesIn(command []string) (names []string) {
	seen := map[string]bool{"": true}
	for _, word := range words(command) {
		for _, name := range []string{word, bare(word)} {
			if !seen[name] && !strings.HasPrefix(word, ">") && !strings.ContainsAny(name, "\n\"") {
				names, seen[name] = append(names, name), true
			}
		}
	}
	return names
}

// systemFolders hold each machine's own programs and settings.
var systemFolders = []string{"bin", "sbin", "lib", "lib64", "usr", "opt", "etc", "proc", "sys", "dev", "run", "System", "Library", "Applications", "Windows", "Program Files"}

// namedFiles returns what a command names without a placeholder: files and folders in its folder, and other files by their absolute
// paths. The program itself and the system's files do not count unless they are in the command's folder.
func namedFiles(req *request.Request) (files []string) {
	folder := req.Folder()
	for _, name := range withMatches(folder, namesIn(req.Command)) {
		path := name
		if !filepath.IsAbs(name) {
			if os.IsPathSeparator(name[0]) { // on Windows a switch such as /c, or a path from the top of the drive
				continue
			}
			path = filepath.Join(folder, name)
		}
		info, err := os.Stat(path)
		if err != nil || !filepath.IsAbs(path) || strings.Contains(name, "${") {
			continue
		}
		rel, err := filepath.Rel(folder, path)
		isRoot := folder == filepath.Dir(folder)
		isBelowFolder := err == nil && filepath.IsLocal(rel) && !isRoot
		inFolder := !filepath.IsAbs(name) || isBelowFolder
		top, _, _ := strings.Cut(filepath.ToSlash(path[len(filepath.VolumeName(path))+1:]), "/")
		isData := info.Mode().IsRegular() && name != req.Command[0] && !slices.Contains(systemFolders, top)
		if inFolder || isData {
			files = append(files, name)
		}
	}
	return files
}

// maxMatches is how many files of one pattern are compared.
const maxMatches = 1000

// withMatches adds to some names the files in a folder that match those which are patterns, such as lib/*. A lone * may be a product.
func withMatches(folder string, names []string) []string {
	all := slices.Clone(names)
	for _, name := range names {
		if name != "*" && strings.ContainsAny(name, "*?") && !strings.Contains(name, "**") && filepath.IsAbs(folder) {
			found, _ := fs.Glob(os.DirFS(folder), strings.TrimPrefix(name, "./")) // a word that is no pattern matches nothing
			all = append(all, found[:min(len(found), maxMatches)]...)
		}
	}
	return all
}

func isLocalFile(dir, name string) bool {
	if name == "" || filepath.IsAbs(name) {
		return false
	}
	_, err := os.Lstat(filepath.Join(dir, name))
	return err == nil
}

// namesLocalFile reports whether a command names something in the current folder, such as its script or a folder for its output.
func namesLocalFile(req *request.Request) bool {
	return slices.ContainsFunc(words(req.Command), func(word string) bool {
		folder, _, _ := strings.Cut(bare(word), "/")
		return isLocalFile(req.Dir, word) || isLocalFile(req.Dir, bare(word)) || isLocalFile(req.Dir, folder)
	})
}

// namesLocalFiles reports whether most of the first items name files in a folder, or have a cell that does.
func (l *list) namesLocalFiles(dir string) bool {
	sample, found := l.Items[:min(len(l.Items), 20)], 0
	for _, item := range sample {
		if slices.ContainsFunc(l.cells(item), func(name string) bool { return isLocalFile(dir, name) }) {
			found++
		}
	}
	return 2*found > len(sample)
}

package typed

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/commands/run/request"
	"lanjobs/task/spec/mentions"
)

// This file checks which of the command's words are local files. Package mentions extracts the candidates.

// systemFolders hold each machine's own programs and settings.
var systemFolders = []string{"bin", "sbin", "lib", "lib64", "usr", "opt", "etc", "proc", "sys", "dev", "run", "System", "Library", "Applications", "Windows", "Program Files"}

// namedFiles returns the existing paths that a command names without a placeholder: files and folders in its folder, and other files by
// their absolute paths. The program itself and the system's files do not count unless they are in the command's folder.
func namedFiles(req *request.Request) (files []string) {
	folder := req.Folder()
	for _, name := range withGlobMatches(folder, mentions.NamesIn(req.Command)) {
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
		isData := info.Mode().IsRegular() && name != req.Command[0] && !isSystemPath(path)
		if inFolder || isData {
			files = append(files, name)
		}
	}
	return files
}

// maxMatches is how many files of one pattern are compared.
const maxMatches = 1000

// withGlobMatches returns names plus the files in folder that match the glob patterns among them, such as lib/*. A lone * is skipped,
// because it may be a multiplication.
func withGlobMatches(folder string, names []string) []string {
	all := slices.Clone(names)
	for _, name := range names {
		if name != "*" && strings.ContainsAny(name, "*?") && !strings.Contains(name, "**") && filepath.IsAbs(folder) {
			found, _ := fs.Glob(os.DirFS(folder), strings.TrimPrefix(name, "./")) // a word that is no pattern matches nothing
			all = append(all, found[:min(len(found), maxMatches)]...)
		}
	}
	return all
}

// Package mentions finds the files that a command names. It knows no program, so it tries each word.
//
// It does not ask shell.OutlineOf. These names choose the machines, and are a part of a record of --sync, so they must stay as they are.
// They also come from inside the code of other languages, as in python3 -c "open('model.bin')", which is one word to a shell.
package mentions

import (
	"os"
	"path/filepath"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

var (
	// token matches a word of a script, with the > before it.
	token  = lazy.Regexp(`(>\s*)?[^\s"'=<>|;&()]+`)
	quoted = lazy.Regexp(`(>\s*)?("[^"]*"|'[^']*')`)
)

// piecesOf returns the texts in a command that may be the names of files: its arguments, and their pieces. One that follows > keeps it.
func piecesOf(command []string) []string {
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

// NamesIn returns the texts in a command that may name a file which it reads, each once.
func NamesIn(command []string) (names []string) {
	seen := map[string]bool{"": true}
	for _, word := range piecesOf(command) {
		for _, name := range []string{word, bare(word)} {
			if !seen[name] && !strings.HasPrefix(word, ">") && !strings.ContainsAny(name, "\n\"") {
				names, seen[name] = append(names, name), true
			}
		}
	}
	return names
}

// IsLocalFile reports whether a relative name means something in a folder.
func IsLocalFile(dir, name string) bool {
	if name == "" || filepath.IsAbs(name) {
		return false
	}
	_, err := os.Lstat(filepath.Join(dir, name))
	return err == nil
}

// Tokens returns the words of a script, without quotes and redirections.
func Tokens(script string) []string { return task.Map(token().FindAllString(script, -1), bare) }

// IsRegular reports whether a path leads to a regular file.
func IsRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

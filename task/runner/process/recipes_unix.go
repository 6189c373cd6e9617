//go:build unix

package process

import (
	"strings"
	"unicode"
)

// RecipeWords returns the words of the commands that make is running with a mark in their environment. make puts the name of a target into
// the command that makes it. A path counts as several words.
func RecipeWords(procs []Info, mark string) map[string]bool {
	isMake := map[int]bool{}
	for _, p := range procs {
		isMake[p.PID] = p.Name == "make" || p.Name == "gmake"
	}
	words := map[string]bool{}
	for _, p := range procs {
		isRecipe := isMake[p.PPID] && !isMake[p.PID]
		if !isRecipe || !HasMark(p.PID, mark) {
			continue
		}
		for word := range strings.FieldsFuncSeq(strings.Join(readArguments(p.PID), " "), endsFileName) {
			words[word] = true
		}
	}
	return words
}

// endsFileName reports whether a character parts the name of a file from its folder, or from the rest of a command of sh.
func endsFileName(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`/<>|&;()'"=`, r) }

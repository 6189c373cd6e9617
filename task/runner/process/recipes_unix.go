//go:build unix

package process

import (
	"strings"
	"unicode"
)

// maxRecipeBytes bounds Writing.RecipeWords, which is sent with each look. Further words are left out.
const maxRecipeBytes = 16 << 10

// recipeWords returns Writing.RecipeWords. make puts the name of a target into the command that makes it.
func recipeWords(procs []Info) (words []string) {
	isMake := map[int]bool{}
	for _, p := range procs {
		isMake[p.PID] = p.Name == "make" || p.Name == "gmake"
	}
	isKnown := map[string]bool{}
	size := 0
	for _, p := range procs {
		if !isMake[p.PPID] || isMake[p.PID] {
			continue
		}
		for _, word := range strings.FieldsFunc(strings.Join(readArguments(p.PID), " "), endsFileName) {
			if !isKnown[word] && size+len(word) <= maxRecipeBytes {
				isKnown[word] = true
				words = append(words, word)
				size += len(word)
			}
		}
	}
	return words
}

// endsFileName reports whether a character parts the name of a file from its folder, or from the rest of a command of sh.
func endsFileName(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`/<>|&;()'"=`, r) }

package guess

import (
	"path"
	"slices"
	"strings"

	"lanjobs/task/text/lazy"
	"lanjobs/task/text/termtext"
)

// output has the last lines of a failed attempt. Its paths in the attempt's private folder are relative.
type output []string

var (
	// privatePath matches the private folder of an attempt or a setup, at the start of an absolute path.
	privatePath = lazy.Regexp(`[^\s'"]*[/\\](attempt[/\\]x\w+|setup[/\\]\w+[/\\]files)\b[/\\]?`)
	// noSuchFile matches the messages that mean a missing file, and nothing else.
	noSuchFile = lazy.Regexp(`(?i)no such file( or directory)?|file (or directory )?not found|cannot find the (file|path)|` +
		`could not start: no program|no rule to make target|no makefile found`)
	// cannotOpen matches the messages that may mean a missing file.
	cannotOpen = lazy.Regexp(`(?i)not found|(not|n't) exist|no module named|` +
		`(cannot|can't|could not|couldn't|unable to|failed to) (open|find|read|load|stat|access|locate|cd to)( file| module)?`)
	// notAboutInput matches the messages that are about a program of the machine, or about a file that nobody needs.
	notAboutInput = lazy.Regexp(`(^|: )[^/: ]+: (command )?not found$|shared librar|bad interpreter|\benv: |^rm: `)
	makeLacksRule = lazy.Regexp(`^g?make\b.*(No rule to make target [^,]*$|no makefile found)`)
	missingModule = lazy.Regexp(`(?:No module named|Cannot find module) '(\./[\w./-]+|\w+)`)
	absolutePath  = lazy.Regexp(`(^|[\s'"‘])(/|~/|[A-Za-z]:\\)\S`)
)

func outputOf(failure Failure) (lines output) {
	for line := range strings.Lines(termtext.Plain(failure.Output)) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, privatePath().ReplaceAllString(line, "./"))
		}
	}
	return lines
}

func (o output) isEmpty() bool { return len(o) == 0 }

// missedFiles returns the texts that may name a file which the attempt has not found. named has the paths in the stage's own text.
func (o output) missedFiles(named []string) (names []string) {
	for _, line := range o {
		rest := cannotOpen().ReplaceAllString(noSuchFile().ReplaceAllString(line, " "), " ")
		module := missingModule().FindStringSubmatch(line)
		switch {
		case rest == line, notAboutInput().MatchString(line):
		case makeLacksRule().MatchString(line): // the line names a target, which may also be a folder
			names = append(names, "Makefile")
		case module != nil:
			names = append(names, filesOfModule(module[1], named)...)
		default:
			names = append(names, piecesOf(rest)...)
		}
	}
	// In any language, a program says "NAME: REASON" about a file that it cannot open.
	last := o[len(o)-1]
	parts := strings.Split(last, ": ")
	for _, part := range parts[:len(parts)-1] {
		if slices.Contains(named, part) && !notAboutInput().MatchString(last) {
			names = append(names, part)
		}
	}
	return names
}

// filesOfModule returns where a module of Python or Node.js would be, if it lies beside a script.
func filesOfModule(module string, scripts []string) (files []string) {
	for _, script := range append([]string{"."}, scripts...) {
		name := path.Join(path.Dir(script), module)
		files = append(files, name, name+".py", name+".js")
	}
	return files
}

// piecesOf returns the texts in a message that may be names. One with spaces stands between quotes or colons.
func piecesOf(message string) (pieces []string) {
	for _, separators := range []string{":", "'", `"`, "‘’“”`", " \t:,;()'\"‘’“”`"} {
		for piece := range strings.FieldsFuncSeq(message, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
			piece = strings.TrimSpace(piece)
			pieces = append(pieces, piece, strings.TrimSuffix(piece, "."))
		}
	}
	return pieces
}

// endsAtMissingFile reports whether one of the last lines is about a file that is missing in the private folder.
func (o output) endsAtMissingFile() bool {
	const lastLines = 5
	return slices.ContainsFunc(o[max(0, len(o)-lastLines):], func(line string) bool {
		subject := line
		if strings.Count(line, ": ") > 1 { // the line begins with its program, which may have an absolute path
			_, subject, _ = strings.Cut(line, ": ")
		}
		return noSuchFile().MatchString(line) && !notAboutInput().MatchString(line) && !absolutePath().MatchString(subject)
	})
}

package crontab

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

var (
	separator = lazy.Regexp(`[;&|()]+`)
	// preparation matches the programs that only lead up to the work of a line.
	preparation = lazy.Regexp(`^(cd|test|\[+|sleep|\.|source|export|set|umask|pgrep|pidof|mountpoint|command|if|for|while|!)$`)
	// wrapper matches the words that may come before the program that does the work.
	wrapper    = lazy.Regexp(`^(nice|ionice|nohup|env|sudo|flock|timeout|chronic|exec|time|then|do|\{|(ba|z|da)?sh|python[\d.]*|perl|php[\d.]*|node|ruby|-.*|\d+\w?|.*\.(lock|lck|pid))$`)
	subcommand = lazy.Regexp(`^[a-z]+$`)
	localPath  = lazy.Regexp(`^(/|~/|\$\{?HOME)`)
)

// newName returns a name that is not taken, such as backup-nas. It ends with the machine, so that imports on two machines at the same
// time cannot replace each other's schedules.
func newName(script, machine string, taken map[string]bool) string {
	const longestSubject = 24
	subject := strings.Trim(clip.Bytes(subjectOf(script), longestSubject), "-")
	subject = cmp.Or(subject, "cron")
	name := subject + "-" + machine
	for n := 2; ; n++ {
		name = strings.TrimRight(clip.Bytes(name, task.MaxNameLength), "-")
		if !taken[name] {
			return name
		}
		name = subject + "-" + strconv.Itoa(n) + "-" + machine
	}
}

// subjectOf guesses what a script does: its main program, with a subcommand or the first path. Other arguments may be secrets.
func subjectOf(script string) string {
	for _, simple := range separator().Split(script, -1) {
		simple, _, _ = strings.Cut(simple, ">")
		words := strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(simple))
		first := slices.IndexFunc(words, func(word string) bool { return !strings.Contains(word, "=") && !wrapper().MatchString(path.Base(word)) })
		if first < 0 || preparation().MatchString(path.Base(words[first])) {
			continue
		}
		program, args := words[first], words[first+1:]
		isOwnScript := path.Ext(program) != ""
		firstPath := slices.IndexFunc(args, localPath().MatchString)
		switch {
		case len(args) > 0 && subcommand().MatchString(args[0]):
			return stem(program) + "-" + args[0]
		case firstPath >= 0 && !isOwnScript:
			return stem(program) + "-" + stem(args[firstPath])
		}
		return stem(program)
	}
	return ""
}

// stem returns the name of a file without its folder and extension, in the characters that a name may have.
func stem(file string) string {
	base, _, _ := strings.Cut(strings.TrimLeft(path.Base(file), "."), ".")
	words := strings.FieldsFunc(strings.ToLower(base), func(r rune) bool { return !names.IsLowerOrDigit(r) })
	return strings.Join(words, "-")
}

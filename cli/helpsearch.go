package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/lazy"
)

// helpPage is the help of a recipe, topic or command.
type helpPage struct {
	command string // what to type to read the page
	title   string
	text    string
	flags   []command.Flag
}

// helpPages returns all help that is written for people.
func helpPages() (pages []helpPage) {
	for _, r := range recipe.Views() {
		lines := []string{r.Description}
		for _, p := range r.Params {
			lines = append(lines, p.Name+" "+p.Help)
		}
		pages = append(pages, helpPage{command: "lanjobs run " + r.Name + " --help", title: r.Description, text: strings.Join(lines, "\n")})
	}
	for _, name := range topicNames() {
		text, _ := topic(name)
		title, _, _ := strings.Cut(strings.ReplaceAll(text, "\n", " "), ". ")
		switch {
		case name == "job.yaml":
			title = "All keys of a job file"
		case strings.Contains(name, "."):
			title, text = "A configuration file for another program", ""
		}
		pages = append(pages, helpPage{command: "lanjobs help " + name, title: title, text: text})
	}
	return append(pages, commandPages(Tree(), "lanjobs")...)
}

func commandPages(cmd *command.Command, path string) (pages []helpPage) {
	if cmd.Run != nil && !cmd.Hidden {
		text := strings.TrimSuffix(helpOn(cmd, path), commonFlagList(cmd.Takes)) // they would match on every page
		pages = append(pages, helpPage{command: path + " --help", title: cmd.Short, text: text, flags: cmd.Flags})
	}
	for _, sub := range cmd.Commands {
		pages = append(pages, commandPages(sub, path+" "+sub.Name)...)
	}
	return pages
}

// titleWeight is how many mentions in the text of a page count as much as one in its name or title.
const titleWeight = 10

// searchHelp lists the pages that mention all words of a query, best first. It returns "" if there is none.
func searchHelp(query string) string {
	pages, scores := helpPages(), map[string]int{}
	for word := range strings.FieldsSeq(query) {
		mention := mentionOf(word)
		count := func(text string) int { return len(mention.FindAllStringIndex(text, -1)) }
		pages = slices.DeleteFunc(pages, func(p helpPage) bool {
			score := titleWeight*count(p.command+" "+p.title) + count(p.text)
			scores[p.command] += score
			return score == 0
		})
	}
	if len(pages) == 0 {
		return ""
	}
	slices.SortStableFunc(pages, func(a, b helpPage) int { return cmp.Compare(scores[b.command], scores[a.command]) })
	var b strings.Builder
	fmt.Fprintf(&b, "Help that mentions %q, best match first:\n", query)
	w := columns(&b)
	for _, p := range pages {
		fmt.Fprintf(w, "  %s\t%s\n", p.command, p.title)
	}
	w.Flush()
	if example := pages[0].example(query); example != "" {
		fmt.Fprintf(&b, "\nFor example:\n%s\n", example)
	}
	b.WriteString(flagsAbout(query, pages))
	return foldHelp(b.String())
}

// mentionOf matches a word of a query, with any ending.
func mentionOf(word string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)(^|[^a-z])` + regexp.QuoteMeta(stem(strings.ToLower(word))))
}

// exampleLine matches an indented command line that is complete, with no description beside it.
var exampleLine = lazy.Regexp(`(?m)^  ((\S+ )+\| )?lanjobs( \S+)*[^\\\s]$`)

// example returns the first command line of the page that mentions all words of a query, or "".
func (p helpPage) example(query string) string {
	for _, line := range exampleLine().FindAllString(p.text, -1) {
		if mentionsAll(line, query) {
			return line
		}
	}
	return ""
}

// flagsAbout describes the flags that mention all words of a query, from one page. That is the best page, or else one whose
// short help leaves them out.
func flagsAbout(query string, pages []helpPage) string {
	isOther := func(f command.Flag) bool { return f.Hidden || !mentionsAll(f.Name+" "+f.Usage, query) }
	isRare := func(f command.Flag) bool { return f.Rare }
	for i, p := range pages {
		flags := ungrouped(p.flags, isOther)
		isBest := i == 0 && len(flags) > 0
		if isBest || slices.ContainsFunc(flags, isRare) {
			return flagList("Flags of "+strings.TrimSuffix(p.command, " --help"), flags)
		}
	}
	return ""
}

func mentionsAll(text, query string) bool {
	isMissing := func(word string) bool { return !mentionOf(word).MatchString(text) }
	return !slices.ContainsFunc(strings.Fields(query), isMissing)
}

// stem removes the ending of a word, so that "gpus" finds "GPU" and "transcoding" finds "transcode".
func stem(word string) string {
	for _, ending := range []string{"ing", "s"} {
		if rest, ok := strings.CutSuffix(word, ending); ok && len(rest) >= 3 {
			return rest
		}
	}
	return word
}

package jobs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/itemlist"
	"lanjobs/task/names"
	"lanjobs/task/shell"
)

// itemPlaceholders maps the placeholders of GNU parallel to the variables of a task.
var itemPlaceholders = map[string]string{
	"{}":   "${LANJOBS_ITEM}",
	"{+}":  "${LANJOBS_ITEMS}",
	"{.}":  "${LANJOBS_ITEM_ROOT}",
	"{/}":  "${LANJOBS_ITEM_NAME}",
	"{/.}": "${LANJOBS_ITEM_STEM}",
	"{//}": "${LANJOBS_ITEM_DIR}",
	"{#}":  "${LANJOBS_SHARD}",
}

var (
	inBraces = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\{\{[^{}]*\}\}|\{[^{}]*\}`) })
	// likeColumn matches what a person may have meant as a column, unlike {a,b}, {1..9} or {"a": 1}.
	likeColumn = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\pL\pN_]([\pL\pM\pN_ -]*[\pL\pM\pN_])?$`) })
)

// placeholders replaces placeholders, such as {} and {lr}, with variables, such as ${LANJOBS_ITEM}.
type placeholders struct {
	list    *itemlist.List // nil for the files of a pattern
	several bool           // a shard has several items
}

func (p placeholders) isTable() bool { return p.list != nil && len(p.list.Columns) > 0 }

// command returns the words of a command with variables. If it has no placeholder, the item becomes its last argument.
func (p placeholders) command(words []string) ([]string, error) {
	out, err := p.replace(words)
	if err != nil {
		return nil, err
	}
	text := strings.Join(words, " ")
	switch {
	case !slices.Equal(out, words):
	case p.several && strings.Contains(text, "task next"):
	case (p.list != nil || p.several) && strings.Contains(text, "LANJOBS_ITEM"):
	case p.several:
		out = append(out, itemPlaceholders["{+}"])
	case p.isTable():
		out = append(out, task.Map(p.list.Columns, func(column string) string { return "${" + task.ColumnVar(column) + "}" })...)
	default:
		out = append(out, itemPlaceholders["{}"])
	}
	if p.list != nil {
		out = shell.QuoteItems(out)
	}
	return out, nil
}

// replace replaces the placeholders in the words of a command, or in patterns.
func (p placeholders) replace(words []string) ([]string, error) {
	out := make([]string, len(words))
	for i, word := range words {
		done := 0
		for _, at := range inBraces().FindAllStringIndex(word, -1) {
			text, err := p.one(words, i, at[0], at[1])
			if err != nil {
				return nil, err
			}
			out[i], done = out[i]+word[done:at[0]]+text, at[1]
		}
		out[i] += word[done:]
	}
	return out, nil
}

// one returns what stands for the text in braces at words[i][from:to].
func (p placeholders) one(words []string, i, from, to int) (string, error) {
	text := words[i][from:to]
	name, doubled := strings.Trim(text, "{}"), strings.HasPrefix(text, "{{")
	variable, known := itemPlaceholders["{"+name+"}"]
	switch {
	case p.list != nil && strings.HasSuffix(words[i][:from], "$"): // ${HOME} and ${#} belong to the shell
		return text, nil
	case known && p.isTable() && strings.ContainsAny(name, "./"):
		return "", fmt.Errorf("%s is a part of a file's name, but a row has columns: %s", text, p.headings())
	case known:
		if name == "." && p.list == nil { // the first release lacks the variable
			variable = "${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}"
		}
		return strings.Replace(text, "{"+name+"}", variable, 1), nil
	case !p.isTable() || from > 0 && strings.IndexByte(`%@^\`, words[i][from-1]) >= 0: // as in %{http_code}, HEAD@{1} and \d{2}
		return text, nil
	}
	column, found := p.list.Column(name)
	near := task.Nearest(p.list.Headings, name)
	switch {
	case !found && !likeColumn().MatchString(name):
		return text, nil
	case doubled:
		return "{" + name + "}", nil
	case found:
		return "${" + task.ColumnVar(column) + "}", nil
	case near == "" && shell.InProgram(words, i, from):
		return text, nil
	case near != "":
		return "", fmt.Errorf("line %d has no column %s. Did you mean {%s}? To keep the braces, write {%s}", p.list.HeaderLine, names.Quote(name), near, text)
	}
	return "", fmt.Errorf("line %d has no column %s. It has %s. To keep the braces, write {%s}", p.list.HeaderLine, names.Quote(name), p.headings(), text)
}

// headings lists the placeholders of a table.
func (p placeholders) headings() string {
	var all []string
	for i, heading := range p.list.Headings {
		if heading == "" || strings.ContainsAny(heading, "{}") || names.HasControl(heading, false) {
			heading = p.list.Columns[i]
		}
		all = append(all, "{"+heading+"}")
	}
	return task.FirstFew(all, 12, " ")
}

package origin

import (
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/itemlist"
	"lanjobs/task/text/lazy"
)

// This file undoes what cli/commands/run/typed does to the placeholders of a command.

var plainPlaceholders = map[string]string{"LANJOBS_ITEM": "{}", task.ItemsVar: "{+}", "LANJOBS_SHARD": "{#}"}

var partSuffixes = map[task.Part]string{task.PartStem: "/.", task.PartDir: "//", task.PartName: "/", task.PartRoot: "."}

// rootOfEach is what {.} becomes after --each with a pattern.
const rootOfEach = "${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}"

// inBraces matches a name in braces, with the signs before it that make it a variable, or keep it from being a placeholder.
var inBraces = lazy.Regexp(`(\$+|[%@^\\])?\{([\pL\pM\pN_]+)\}`)

var needsNoQuotesInTable = lazy.Regexp(`^([\pL\pN_@%+=:,./-]|\{[\pL\pM\pN_+#]*/*\.?\})+$`)

// typedWord returns a word of a typed command with a list, as a person writes it for sh.
func (o Origin) typedWord(st *task.StageSpec, word string) string {
	word = o.withPlaceholders(st, word)
	if len(st.Columns) > 0 && needsNoQuotesInTable().MatchString(word) {
		return word
	}
	return quote(word)
}

// withPlaceholders returns a word of a typed command with {} and {lr} in place of their variables.
func (o Origin) withPlaceholders(st *task.StageSpec, word string) string {
	if strings.Contains(word, rootOfEach) && o.hasPatterns() {
		word = strings.ReplaceAll(word, rootOfEach, "{.}")
	}
	return inBraces().ReplaceAllStringFunc(word, func(text string) string {
		sign, name, _ := strings.Cut(strings.TrimSuffix(text, "}"), "{")
		isColumn := slices.Contains(st.Columns, name) || slices.Contains(st.Headings, name)
		isHeading := isColumn && strings.Trim(name, "0123456789") != ""
		if sign == "" && isHeading { // only doubled braces have kept it from being replaced
			return "{" + text + "}"
		}
		if placeholder, found := placeholderOf(st, name); found && sign == "$" {
			return placeholder
		}
		return text
	})
}

func (o Origin) hasPatterns() bool {
	list := ListIn(o.File())
	return len(list.Files) > 0 && !list.IsPiped()
}

func placeholderOf(st *task.StageSpec, variable string) (placeholder string, found bool) {
	for i, column := range st.Columns { // first, because a column may be called name or dir
		rest, isOfColumn := strings.CutPrefix(variable, task.ColumnVar(column))
		if !isOfColumn {
			continue
		}
		name := itemlist.Of(st).NameOf(i)
		if rest == "" {
			return "{" + name + "}", true
		}
		for part, suffix := range partSuffixes {
			if variable == task.PartVar(column, part) {
				return "{" + name + suffix + "}", true
			}
		}
	}
	for part, suffix := range partSuffixes {
		if variable == task.ColumnPrefix+string(part) && len(st.Columns) == 0 {
			return "{" + suffix + "}", true
		}
	}
	placeholder, found = plainPlaceholders[variable]
	return placeholder, found
}

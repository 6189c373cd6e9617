//go:build e2e && linux

package e2e

import (
	"bytes"
	"encoding/csv"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
	"lanjobs/task/text/plaintext"
)

// textPrograms work on an item that names no file.
var textPrograms = []trialProgram{
	{words: []string{"printf", `<%s>\n`}},
	{words: []string{"printf", "<%s>", "a{}b", "{}"}},
	shTrial(`printf '<%s>' {} x{}y "in {} quotes"; echo`),
	shTrial(`v={}; printf '%s\n' "$v" >&2; test ${#v} -gt 2 || exit 5`),
}

// randomListTrial returns a trial on texts, and a way to give them to lanjobs: as lines, separated by zero bytes, or as a table.
func randomListTrial(r *rand.Rand, node string) (trial, trialForm) {
	w := trial{trialProgram: harness.AnyOf(r, textPrograms...), each: true}
	flag := harness.AnyOf(r, "--lines", "--null", "--csv")
	for range 1 + r.IntN(5) {
		if item := harness.AnyOf(r, awkwardNames...); flag != "--lines" || !strings.Contains(item, "\n") {
			w.files = append(w.files, item)
		}
	}
	w.files = append(w.files, "last")

	f := trialForm{args: append([]string{"run", "--lines", jobFileName}, onNode(node, false)...)}
	if node != "a" { // b may lack the folder
		f.args = append(f.args, "--anywhere")
	}
	words, lineEnd := w.words, harness.AnyOf(r, "\n", "\r\n")
	switch flag {
	case "--null":
		f.args, f.jobFile = append(f.args, flag), []byte(strings.Join(w.files, "\x00")+harness.AnyOf(r, "", "\x00"))
	case "--csv":
		words = task.Map(w.command(), strings.NewReplacer("{}", "{word}").Replace)
		f.args[1], f.jobFile = flag, asSaved(r, tableOf(w.files, harness.AnyOf(r, ',', ';', '\t'), lineEnd))
	default:
		f.jobFile = asSaved(r, strings.Join(w.files, lineEnd)+harness.AnyOf(r, "", lineEnd, lineEnd+lineEnd))
	}
	if f.ordered = r.IntN(2) == 0; f.ordered {
		f.args = append(f.args, "-k")
	}
	f.args = slices.Concat(f.args, []string{"--"}, words)
	return w, f
}

// tableOf returns a table with the items in its column "word". As in a spreadsheet's file, a line break in a cell is always \n.
func tableOf(items []string, separator rune, lineEnd string) string {
	text := strings.Join([]string{"n", "word", "rest"}, string(separator)) + lineEnd
	for i, item := range items {
		var row bytes.Buffer
		w := csv.NewWriter(&row)
		w.Comma = separator
		_ = w.WriteAll([][]string{{strconv.Itoa(i), item, items[0]}}) // a buffer takes everything
		text += strings.TrimSuffix(row.String(), "\n") + lineEnd
	}
	return text
}

// asSaved returns a text as one of several programs would save it.
func asSaved(r *rand.Rand, text string) []byte {
	return harness.AnyOf(r, []byte(text), []byte(text), []byte("\uFEFF"+text), plaintext.UTF16(text))
}

// inBatches returns a form that gives each task several files. It reports false if the program needs more of an item than its name.
func (w *trial) inBatches(r *rand.Rand, node string) (trialForm, bool) {
	words := w.command()
	text, last := strings.Join(words, " "), len(words)-1
	switch {
	case strings.Contains(text, "{.}") || strings.Contains(text, "{/.}") || strings.Contains(text, "{//}"):
		return trialForm{}, false
	case words[0] == "sh":
		words = []string{"sh", "-c", "while f=$(lanjobs task next); do (" + quotePlaceholders(words[2], "$f", "", "${f##*/}", "", "") + ") || exit; done"}
	case words[last] != "{}":
		return trialForm{}, false
	case words[0] == "wc" || r.IntN(2) == 0: // for several files, wc prints their sum too
		words = slices.Concat([]string{"sh", "-c", `while f=$(lanjobs task next); do "$@" "$f" || exit; done`, "sh"}, words[:last])
	default:
		words = append(slices.Clone(words[:last]), "{+}")
	}
	inFolder := r.IntN(4) == 0
	args := append([]string{"run", "-k", "--each", w.pattern, "--size", strconv.Itoa(2 + r.IntN(3))}, onNode(node, inFolder)...)
	switch {
	case inFolder:
	case w.inPlace:
		args = append(args, "--results", w.pattern, "--force")
	case len(w.results) > 0:
		args = append(args, "--results", w.results[0])
	default:
		args = append(args, "--workdir", "")
	}
	return trialForm{args: slices.Concat(args, []string{"--"}, words), ordered: true}, true
}

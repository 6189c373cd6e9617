//go:build e2e && linux

package e2e

import (
	"encoding/json"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"lanjobs/cli/tests/harness"
	"lanjobs/task"
)

// trialProgram is a command as a person would type it, with the files that it leaves.
type trialProgram struct {
	words   []string
	results []string // patterns that each match all files that it writes; none if it only prints
	inPlace bool     // it changes its input, so it needs --force
}

func shTrial(text string, results ...string) trialProgram {
	return trialProgram{words: []string{"sh", "-c", text}, results: results}
}

// filePrograms work on one file.
var filePrograms = []trialProgram{
	{words: []string{"cat", "{}"}},
	{words: []string{"wc", "-c"}},
	{words: []string{"stat", "-L", "-c", "%a %s %Y %n", "{}"}},
	{words: []string{"cp", "-p", "{}", "out/{/}.out"}, results: []string{"out/*", "out/**", "out/{/}.out"}},
	{words: []string{"cp", "-p", "-t", "out", "{}"}, results: []string{"out/*"}},
	{words: []string{"sed", "-i", "s/a/b/g", "{}"}, results: []string{"{}"}, inPlace: true},
	{words: []string{"touch", "-d", "@1234567890", "{}"}, results: []string{"{}"}, inPlace: true},
	{words: []string{"chmod", "700", "{}"}, results: []string{"{}"}, inPlace: true},
	shTrial(`printf '<%s>' {} {/} {/.} {//}`),
	shTrial(`printf '<%s>' "in {} quotes" "$(wc -c < {})"; echo {/} >&2`),
	shTrial(`cksum < {} > out/{/}.out`, "out/*.out", "out/{/}.out"),
	shTrial(`mkdir -p out/{//} && cp -p {} out/{.}.out`, "out/**", "out/{.}.out"),
	shTrial(`umask 077; cat {} > out/{/}.out; test -s {} || exit 4`, "out/*"),
	shTrial(`USER=$(wc -c < {}); cd /; echo "${USER}" ${PWD}`),
}

// folderPrograms work on all files at once, and get their names as arguments.
var folderPrograms = []trialProgram{
	{words: []string{"cat"}},
	{words: []string{"stat", "-L", "-c", "%a %s %Y %n"}},
	{words: []string{"cp", "-p", "-t", "out"}, results: []string{"out/*", "out/**"}},
	{words: []string{"sh", "-c", `cksum "$@" > out/sums; cat "$@" >&2; exit $(($# % 2 * 3))`, "sh"}, results: []string{"out/sums"}},
}

var inputPatterns = []string{"*", "*", "*.dat", "*.dat", "**", "**/*.dat", "*/*", "?*.???", "[!a-m]*", "[^-]*", "[]a-z*-]*"}

// trial is a command, and what it runs on.
type trial struct {
	trialProgram
	pattern string   // matches the files
	each    bool     // the command runs once for each file
	files   []string // what a shell makes of the pattern, or the items of a list
}

func randomTrial(r *rand.Rand, tree *fileTree) trial {
	w := trial{pattern: path.Join(tree.inputs, harness.AnyOf(r, inputPatterns...)), each: r.IntN(4) > 0, trialProgram: harness.AnyOf(r, folderPrograms...)}
	if w.each {
		w.trialProgram = harness.AnyOf(r, filePrograms...)
	}
	return w
}

// placeholderValues returns what GNU parallel's placeholders stand for, as pairs for strings.NewReplacer.
func placeholderValues(item string) []string {
	name := path.Base(item)
	stem := name
	if i := strings.LastIndexByte(name, '.'); i > 0 {
		stem = name[:i]
	}
	return []string{"{}", item, "{.}", strings.TrimSuffix(item, name) + stem, "{/}", name, "{/.}", stem, "{//}", path.Dir(item)}
}

// command returns the command of the work with its placeholders.
func (w *trial) command() []string {
	switch {
	case !w.each:
		return slices.Concat(w.words, w.files)
	case !strings.Contains(strings.Join(w.words, " "), "{"):
		return append(slices.Clone(w.words), "{}")
	}
	return w.words
}

// byHand returns the commands that a careful person would run without lanjobs.
func (w *trial) byHand() (commands [][]string) {
	words := w.command()
	if !w.each {
		return [][]string{words}
	}
	for _, item := range w.files {
		values := placeholderValues(item)
		if words[0] != "sh" {
			commands = append(commands, task.Map(words, strings.NewReplacer(values...).Replace))
			continue
		}
		text := quotePlaceholders(words[2], "$1", "$2", "$3", "$4", "$5")
		commands = append(commands, []string{"sh", "-c", text, "sh", values[1], values[3], values[5], values[7], values[9]})
	}
	return commands
}

// quotePlaceholders replaces the placeholders of a script by variables in quotes.
func quotePlaceholders(text, item, noExt, name, stem, dir string) string {
	return strings.NewReplacer(`"in {} quotes"`, `"in `+item+` quotes"`,
		"{}", `"`+item+`"`, "{.}", `"`+noExt+`"`, "{/}", `"`+name+`"`, "{/.}", `"`+stem+`"`, "{//}", `"`+dir+`"`).Replace(text)
}

// jobFileName is the name of a job file or list. It is hidden, so that no pattern matches it.
const jobFileName = ".lanjobs-job.yaml"

// trialForm is a way to give work to lanjobs.
type trialForm struct {
	args    []string
	jobFile []byte // the content of jobFileName, if args names that
	ordered bool   // the output comes in the order of the items, without prefixes
	fetch   bool   // the results must be fetched with lanjobs get
}

// onNode returns the flag that chooses a machine, or none for "". Work on the files in the folder is not given to b: that would mean its files.
func onNode(node string, inFolder bool) []string {
	if node == "" || node == "b" && inFolder {
		return nil
	}
	return []string{"--on", node}
}

// randomForm returns a way to run the work on a machine, or on any if node is "".
func randomForm(r *rand.Rand, w *trial, node string) trialForm {
	var results []string
	if len(w.results) > 0 {
		results = []string{harness.AnyOf(r, w.results...)}
	}
	if w.each && r.IntN(3) == 0 {
		return w.asJobFile(r, results, node)
	}
	if w.each && r.IntN(3) == 0 {
		if f, possible := w.inBatches(r, node); possible {
			return f
		}
	}
	inFolder, ordered := r.IntN(3) == 0, w.each && r.IntN(2) == 0
	args := append([]string{"run"}, onNode(node, inFolder)...)
	if ordered {
		args = append(args, "-k")
	}
	switch {
	case inFolder && w.each:
		args, results = append(args, "--each", w.pattern), nil
	case inFolder:
		results = nil
	case w.each:
		args = append(args, "--each", w.pattern, "--workdir", "")
	case r.IntN(5) == 0: // the person has forgotten --results
		args, results = append(args, "--files", w.pattern), nil
	default:
		args = append(args, "--files", w.pattern)
	}
	for _, pattern := range results {
		args = append(args, "--results", pattern)
	}
	if w.inPlace && results != nil {
		args = append(args, "--force")
	}
	if w.each {
		return trialForm{args: slices.Concat(args, []string{"--"}, w.words), ordered: ordered}
	}
	return trialForm{args: slices.Concat(args, []string{"--"}, w.command())}
}

var itemVariables = strings.NewReplacer("{}", "${LANJOBS_ITEM}", "{.}", "${LANJOBS_ITEM_DIR}/${LANJOBS_ITEM_STEM}", "{/}", "${LANJOBS_ITEM_NAME}",
	"{/.}", "${LANJOBS_ITEM_STEM}", "{//}", "${LANJOBS_ITEM_DIR}")

// asJobFile returns the work as a job file with a shard for each file.
func (w *trial) asJobFile(r *rand.Rand, results []string, node string) trialForm {
	words := w.command()
	job := map[string]any{"name": "direct", "shards": map[string]any{"files": []string{w.pattern}}, "retry": map[string]int{"attempts": 1},
		"results": task.Map(results, itemVariables.Replace)}
	if node != "" {
		job["placement"] = map[string]any{"require": []string{"node=" + node}}
	} else {
		job["placement"] = map[string]any{"programs": words[:1]}
	}
	if words[0] == "sh" && r.IntN(2) == 0 {
		job["run"] = "mkdir -p out; " + quotePlaceholders(words[2], "$LANJOBS_ITEM", "$LANJOBS_ITEM_DIR/$LANJOBS_ITEM_STEM", "$LANJOBS_ITEM_NAME", "$LANJOBS_ITEM_STEM", "$LANJOBS_ITEM_DIR")
	} else {
		job["command"] = task.Map(words, itemVariables.Replace)
	}
	f := trialForm{args: []string{"run", jobFileName}}
	f.jobFile, _ = json.Marshal(job) // it has only texts and numbers
	if w.inPlace {
		f.args = append(f.args, "--force")
	} else if results != nil && r.IntN(2) == 0 {
		f.args, f.fetch = []string{"submit", "--wait", jobFileName}, true
	}
	return f
}

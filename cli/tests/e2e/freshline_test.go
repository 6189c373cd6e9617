//go:build e2e && linux

package e2e

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"lanjobs/cli/tests/harness"
)

// listKind says what the items of a line are.
type listKind int

const (
	noList   listKind = iota // a single command
	csvRows                  // --csv
	eachFile                 // --each
)

// inputWay says how a task gets its inputs.
type inputWay int

const (
	namedInPlace  inputWay = iota // it runs in the current folder, and the command names the script and the data
	hiddenInPlace                 // it runs in the current folder, and the command names only a subfolder
	sentByName                    // --files NAME
	sentWhole                     // --files .
)

// userLine is a command line that a user types again and again.
type userLine struct {
	list       listKind
	argument   string // of a single command
	inputs     inputWay
	hasResults bool
	hasReports bool
	hasLock    bool   // --reports matches lock.json too, which tasks write again
	format     string // the flags that choose the output
	redirect   string // the file in the folder that takes the output, if any
}

// lineOfSeed returns a line that lanjobs accepts. Ten seeds in a row have each pair of a list and a way of inputs.
func lineOfSeed(seed int, r *rand.Rand) userLine {
	pairs := []userLine{
		{list: csvRows, inputs: namedInPlace},
		{list: csvRows, inputs: hiddenInPlace},
		{list: csvRows, inputs: sentByName},
		{list: csvRows, inputs: sentWhole},
		{list: noList, inputs: namedInPlace},
		{list: noList, inputs: hiddenInPlace},
		{list: noList, inputs: sentByName},
		{list: noList, inputs: sentWhole},
		{list: eachFile, inputs: sentByName},
		{list: eachFile, inputs: sentWhole},
	}
	l := pairs[seed%len(pairs)]
	l.argument = "all"
	l.hasResults = l.list == eachFile || l.sendsFiles() && r.IntN(2) == 0
	l.hasReports = l.sendsFiles() && r.IntN(2) == 0
	l.hasLock = l.hasReports && r.IntN(2) == 0
	l.redirect = harness.AnyOf(r, "", "table.txt")
	l.format = harness.AnyOf(r, "", "-k", "-o csv")
	if l.list == eachFile {
		l.format = harness.AnyOf(r, "", "-k")
	}
	return l
}

// preparation returns a second command for the same folder and script. The line reads what that command prints.
func (l userLine) preparation() userLine {
	return userLine{list: noList, argument: "prepare", inputs: l.inputs, redirect: "new.dat"}
}

func (l userLine) sendsFiles() bool { return l.inputs == sentByName || l.inputs == sentWhole }

// runsEachTime reports whether --sync has nothing to compare.
func (l userLine) runsEachTime() bool { return l.list == noList && l.inputs == hiddenInPlace }

// printsAllWithSync reports whether --sync prints the items that are up to date too.
func (l userLine) printsAllWithSync() bool {
	return l.list == noList || l.list == csvRows && l.format != ""
}

func resultOfItem(name string) string { return "out/" + name + ".txt" }
func reportOfItem(name string) string { return "reports/" + name + ".xml" }
func fileOfItem(name string) string   { return "in/" + name + ".txt" }

// command returns what runs for an item. name stands for the item in its result and its report.
func (l userLine) command(item, name string) string {
	if l.inputs == hiddenInPlace {
		return fmt.Sprintf("sh -c 'cd bin && sh start %s'", item)
	}
	text := "sh job.sh data.txt " + item
	if l.hasResults {
		text += " " + resultOfItem(name)
	}
	if l.hasReports {
		text += " " + reportOfItem(name)
	}
	if l.hasLock {
		text += " install"
	}
	return text
}

// text returns the line for a shell, with some more flags.
func (l userLine) text(flags ...string) string {
	words := append([]string{"lanjobs run"}, flags...)
	item, name := l.argument, l.argument
	switch l.list {
	case csvRows:
		words = append(words, "--csv grid.csv")
		item, name = "{x}", "{x}"
	case eachFile:
		words = append(words, "--each 'in/*.txt'")
		item, name = "{}", "{/.}"
	}
	switch l.inputs {
	case namedInPlace, hiddenInPlace:
		words = append(words, "--here")
	case sentByName:
		words = append(words, "--files job.sh --files lib.sh --files data.txt --files '*.dat' --files '*.json'")
	case sentWhole:
		words = append(words, "--files .")
	}
	if l.hasResults {
		words = append(words, "--results", resultOfItem(name))
	}
	if l.hasReports {
		words = append(words, "--reports", reportOfItem(name))
	}
	if l.hasLock {
		words = append(words, "--reports '*.json'")
	}
	if l.format != "" {
		words = append(words, l.format)
	}
	words = append(words, "--", l.command(item, name))
	if l.redirect != "" {
		words = append(words, ">", l.redirect)
	}
	return strings.Join(words, " ")
}

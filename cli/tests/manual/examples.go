package manual

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// GeneralTest runs each example for which its page names no other test.
const GeneralTest = "TestNetExamplesOfTheManual"

// Example is a block of code that a reader types or saves.
type Example struct {
	Place    string // page and line
	Language string // the first word of its kind, such as sh or yaml; "" if it has none
	File     string // the name under which the reader saves it, if its kind says so
	IsJob    bool   // it is a job file, or a part of one
	IsTask   bool   // it is a part of a task's script
	Text     string
	Output   string // the block of the kind text directly below it, or ""
	Coverage
}

// Coverage has either the test that runs an example, or the reason why none does.
type Coverage struct{ Test, WhyNotRun string }

// Examples returns the blocks of code of a page, except those that show output.
func (p Page) Examples() (examples []Example) {
	var ofBlock, ofSection, ofPage Coverage
	level, sectionLevel := 0, 0 // of the last heading, and of the one that has ofSection
	for i, block := range p.Blocks {
		coverage, scope := coverageOf(block.comment())
		switch {
		case scope == "block":
			ofBlock = coverage
		case scope == "section":
			ofSection = coverage
			sectionLevel = level
		case scope == "page":
			ofPage = coverage
		case block.Form == Heading:
			level = strings.Index(block.Lines[0], " ")
			if level <= sectionLevel {
				ofSection = Coverage{}
			}
		case block.Form == Code && !block.isOutput():
			example := exampleOf(p.Path, block)
			example.Output = leadingOutput(p.Blocks[i+1:])
			example.Coverage = cmp.Or(ofBlock, ofSection, ofPage, Coverage{Test: GeneralTest})
			examples = append(examples, example)
			ofBlock = Coverage{}
		}
	}
	return examples
}

// coverageOf reads a mark. scope is "" for any other comment.
func coverageOf(comment string) (coverage Coverage, scope string) {
	const this = ` runs this (block|section|page)`
	if match := regexp.MustCompile(`^(Test\w+)` + this + `\b`).FindStringSubmatch(comment); match != nil {
		return Coverage{Test: match[1]}, match[2]
	}
	if match := regexp.MustCompile(`^No test` + this + `: (.+)`).FindStringSubmatch(comment); match != nil {
		return Coverage{WhyNotRun: match[2]}, match[1]
	}
	return Coverage{}, ""
}

func (b Block) isOutput() bool {
	language, _, _ := strings.Cut(b.Kind, " ")
	return language == "text" || language == "json"
}

// leadingOutput returns the text of the first block that a reader sees, if its kind is text.
func leadingOutput(blocks []Block) string {
	first := slices.IndexFunc(blocks, func(b Block) bool { return b.Form != Comment })
	if first < 0 || blocks[first].Kind != "text" {
		return ""
	}
	return blocks[first].Text()
}

func exampleOf(page string, block Block) Example {
	language, rest, _ := strings.Cut(block.Kind, " ")
	example := Example{Place: fmt.Sprintf("%s:%d", page, block.Line), Language: language, Text: block.Text()}
	if name, isFile := strings.CutPrefix(rest, "file "); isFile {
		example.File = name
	}
	example.IsJob = language == "yaml" && (rest == "" || example.File != "")
	example.IsTask = block.Kind == "sh task"
	return example
}

// WholeJob returns the example as a job file. A part of one gets the name and the command that it lacks.
func (e Example) WholeJob() string {
	job := e.Text
	if !regexp.MustCompile(`(?m)^(run|command|stages):`).MatchString(job) {
		job += "run: echo hello\n"
	}
	if !regexp.MustCompile(`(?m)^name:`).MatchString(job) {
		job += "name: example\n"
	}
	return job
}

// Mention is a command of lanjobs in a sentence or a table. It may lack operands.
type Mention struct{ Place, Text string }

// Mentions returns the code spans of a page that have a command of lanjobs.
func (p Page) Mentions() (mentions []Mention) {
	command := regexp.MustCompile(`(^|^sudo |\| |&& )lanjobs `)
	for _, block := range p.Blocks {
		if block.Form == Code || block.Form == Comment {
			continue
		}
		for i, part := range strings.Split(strings.Join(block.Lines, " "), "`") {
			isCode := i%2 == 1
			if isCode && command.MatchString(part) {
				text := strings.ReplaceAll(part, `\|`, "|") // a table escapes its bars
				mentions = append(mentions, Mention{fmt.Sprintf("%s:%d", p.Path, block.Line), text})
			}
		}
	}
	return mentions
}

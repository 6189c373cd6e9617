package cmdline

import (
	"bytes"
	"io/fs"
	"path/filepath"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/paste"
)

// This file is for a program that is mistaken for a job file, because the "--" before it is missing.

// IsProgram reports whether a file may be started, and does not look like a job. On some disks, all files may be started.
func IsProgram(text []byte, info fs.FileInfo) bool {
	hasName := func(job jobfile.Outline) bool { return job.Name != "" }
	isExecutable := info.Mode().IsRegular() && info.Mode()&0o100 != 0
	return isExecutable && !hasJobKey(text) && !slices.ContainsFunc(jobfile.Outlines(text), hasName)
}

// hasJobKey reports whether a line of a text begins with a main key of a job file. The text need not be valid YAML.
func hasJobKey(text []byte) bool {
	for line := range bytes.Lines(text) {
		key, _, hasColon := bytes.Cut(line, []byte(":"))
		if hasColon && slices.Contains([]string{"name", "run", "stages"}, string(key)) {
			return true
		}
	}
	return false
}

// RunLocalProgram returns the step that runs the file which the first operand names.
func RunLocalProgram(c *command.Call, name string) report.Step {
	line, _ := c.WithDashes().RetypeWithout()
	words := c.FromFirstOperand()
	if filepath.Base(name) == name { // a bare name would be looked up on the PATH
		words[0] = "./" + name
	}
	return report.Typing(report.MeantProgram, paste.Words(slices.Concat(line, []string{"--"}, words)...))
}

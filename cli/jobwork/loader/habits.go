package loader

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
)

// This file refuses operands that other programs take, with the line that does the same here.

// retypeExtra returns the error for operands that no parameter takes, if they are further input files or the name of the result.
// Otherwise it returns nil.
func (l *Loader) retypeExtra(o *Operands, extra []string) error {
	c, params := l.Call, o.params()
	inputs := slices.DeleteFunc(slices.Clone(params), func(p task.ParamDef) bool { return !p.Required || p.Type != task.ParamFile })
	if len(o.Files) != 1 || len(inputs) != 1 {
		return nil
	}
	job, input := o.Files[0].Name, inputs[0].Name
	values := maps.Clone(o.values)
	results := slices.DeleteFunc(params, func(p task.ParamDef) bool { return p.Type != task.ParamResult })
	isMissing := func(name string) bool {
		_, err := os.Stat(c.Input.Path(name))
		return err != nil
	}
	if !slices.ContainsFunc(extra, isMissing) {
		files := append([]string{values[input]}, extra...)
		delete(values, input)
		var flags []string
		var lost strings.Builder
		for _, p := range results { // all files would get the same result
			switch name := values[p.Name]; {
			case name == "":
			case l.mayMeanFolder(name) && flags == nil:
				flags = []string{"--into", name}
			default:
				fmt.Fprintf(&lost, " The line below lacks %s, which names one result.", p.Name)
			}
			delete(values, p.Name)
		}
		shell := paste.ShellOf(c.Machine.GOOS)
		line := shell.Join(c.Retype(slices.Concat(flags, []string{job}, pairs(values))...)) + " " + input + `="$f"`
		loop := report.Typing(report.EachInput, shell.ForEach(files, line))
		return c.Usage("unexpected operand %q: %s takes one %s.%s\n%s%s", extra[0], job, input, lost.String(), exit.Indent, loop)
	}
	mayNameResult := len(extra) == 1 && len(results) == 1 && filepath.Ext(extra[0]) != ""
	if !mayNameResult || values[results[0].Name] != "" {
		return nil
	}
	values[results[0].Name] = extra[0]
	return c.Usage("unexpected operand %q: there is no such file.\n%s%s", extra[0], exit.Indent, l.retype(report.NameResult, o, values))
}

// mayMeanFolder reports whether --into can stand for a value that names a result.
func (l *Loader) mayMeanFolder(result string) bool {
	takesInto := command.FindFlag(l.Call.Command.Flags, "into") != nil && l.Fetches && l.Into == ""
	return takesInto && filepath.Ext(result) == ""
}

// retype returns the line with other values for its only job file.
func (l *Loader) retype(kind report.StepKind, o *Operands, values map[string]string) report.Step {
	line := l.Call.Retype(append([]string{o.Files[0].Name}, pairs(values)...)...)
	return report.Typing(kind, paste.Words(line...))
}

func pairs(values map[string]string) []string {
	return task.Map(slices.Sorted(maps.Keys(values)), func(name string) string { return name + "=" + values[name] })
}

// checkVideoWords returns an error if the recipe video gets a value that it knows by another name.
func (l *Loader) checkVideoWords(o *Operands) error {
	if len(o.Files) != 1 || !recipe.TakesFolder(o.Files[0].Text) {
		return nil
	}
	values := maps.Clone(o.values)
	var facts []string
	if pixels := shorterSide(strings.ToLower(values["resolution"])); pixels != "" {
		values["resolution"] = pixels
		facts = append(facts, "resolution is a number: the pixels of the shorter side.")
	}
	if codec := codecs[strings.ToLower(values["codec"])]; codec != "" {
		facts = append(facts, fmt.Sprintf("the codec %s is called %s here.", values["codec"], codec))
		values["codec"] = codec
	}
	if len(facts) == 0 {
		return nil
	}
	return l.Call.Usage("%s\n%s%s", strings.Join(facts, " And "), exit.Indent, l.retype(report.UseVideoWords, o, values))
}

var (
	codecs      = map[string]string{"h265": "hevc", "h.265": "hevc", "x265": "hevc", "h.264": "h264", "x264": "h264", "avc": "h264"}
	resolutions = map[string]string{"hd": "720", "fhd": "1080", "fullhd": "1080", "qhd": "1440", "uhd": "2160", "4k": "2160", "8k": "4320"}
)

// shorterSide returns the pixels for a resolution such as 720p, 4k or 1280x720. It returns "" for any other text, and for a number.
func shorterSide(text string) string {
	for _, unit := range []string{"p", "i", "px"} {
		number, hasUnit := strings.CutSuffix(text, unit)
		if _, err := strconv.ParseUint(number, 10, 16); hasUnit && err == nil {
			return number
		}
	}
	first, second, _ := strings.Cut(text, "x")
	width, badWidth := strconv.ParseUint(first, 10, 16)
	height, badHeight := strconv.ParseUint(second, 10, 16)
	if badWidth == nil && badHeight == nil && min(width, height) > 0 {
		return fmt.Sprint(min(width, height))
	}
	return resolutions[text]
}

package loader

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

// RequiredOperands returns the words that stand for the required parameters in a usage line.
func RequiredOperands(params []task.ParamDef) (words []string) {
	for _, p := range params {
		if p.Required {
			words = append(words, strings.ToUpper(p.Name))
		}
	}
	return words
}

// ParamsOf implements Command.Params for the commands whose first operand is a job file or a recipe. It reads no pipe or terminal.
func ParamsOf(ctx context.Context, in *command.Input, path, operand string) ([]task.ParamDef, string) {
	info, err := os.Stat(in.Path(operand))
	isPipeOrDevice := err == nil && !info.Mode().IsRegular() && !info.IsDir()
	if operand == "-" || isPipeOrDevice {
		return nil, ""
	}
	f := ReadFile(ctx, in, operand)
	if len(f.Params) == 0 {
		return nil, ""
	}
	help := usageOf(path, &f) + "\nThe flags of the command: " + path + " --help\n"
	if about := jobfile.Outlines(f.Text)[0].Description; about != "" {
		help = screen.OneLine(operand+": "+about) + "\n\n" + help
	}
	return f.Params, help
}

// usageOf returns the usage line of a job file, and the list of its parameters.
func usageOf(path string, f *File) string {
	const width, widestName = 80, 24
	words := append([]string{"Usage:", path, task.ShowFile(f.Name)}, RequiredOperands(f.Params)...)
	if slices.ContainsFunc(f.Params, func(p task.ParamDef) bool { return !p.Required }) {
		words = append(words, "[NAME=VALUE…]")
	}
	form := func(p task.ParamDef) string { return p.Name + "=" + p.Type.Placeholder() }
	column := min(slices.Max(task.Map(f.Params, func(p task.ParamDef) int { return len(form(p)) })), widestName)
	lines := []string{strings.Join(words, " "), ""}
	for _, p := range f.Params {
		lines = append(lines, screen.Fill(screen.OneLine(describeParam(p)), width, fmt.Sprintf("  %-*s  ", column, form(p)), strings.Repeat(" ", column+4))...)
	}
	return strings.Join(lines, "\n") + "\n"
}

// describeParam returns the help of a parameter, followed by the values that it takes and its default.
func describeParam(p task.ParamDef) string {
	var facts []string
	switch {
	case len(p.Choices) > 0:
		facts = append(facts, "one of "+strings.Join(p.Choices, ", "))
	case p.Min != "" && p.Max != "":
		facts = append(facts, "from "+p.Min+" to "+p.Max)
	case p.Min != "":
		facts = append(facts, "at least "+p.Min)
	case p.Max != "":
		facts = append(facts, "at most "+p.Max)
	}
	switch {
	case p.Required:
		facts = append(facts, "required")
	case p.Default == "":
		facts = append(facts, "optional")
	default:
		facts = append(facts, "default: "+p.Default)
	}
	return strings.TrimSpace(p.Help + " (" + strings.Join(facts, "; ") + ")")
}

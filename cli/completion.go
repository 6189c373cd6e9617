package cli

import (
	"cmp"
	"context"
	"embed"
	"regexp"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/apitype"
)

//go:embed completion/*
var completionScripts embed.FS

var shells = []string{"bash", "zsh", "fish", "pwsh"}

func completionCommand() *command.Command {
	return &command.Command{
		Name: "completion", Operands: "bash|zsh|fish|pwsh", Min: 1, Max: 1, Short: "print a completion script for your shell",
		Long: `bash: source <(lanjobs completion bash)      zsh: source <(lanjobs completion zsh)
fish: lanjobs completion fish | source       pwsh: lanjobs completion pwsh | Out-String | Invoke-Expression
Add the line for your shell to its startup file, such as ~/.bashrc.`,
		Run: func(_ context.Context, c *command.Call) error {
			if err := command.OneOf("shell", c.Args[0], shells); err != nil {
				return c.Usage("%v", err)
			}
			text, err := completionScripts.ReadFile("completion/" + c.Args[0])
			return cmp.Or(err, c.Screen.Write(string(text)))
		},
	}
}

// completeCommand returns the hidden command that shell completion scripts call with the words typed so far.
func completeCommand() *command.Command {
	return &command.Command{
		Name: "__complete", Operands: "-- WORD…", Max: 0, Line: true, Hidden: true, Takes: command.TakesNode, Short: "print completions for the shell's completion script",
		Run: func(ctx context.Context, c *command.Call) error {
			return c.Screen.Print(completions(ctx, c, c.After)...)
		},
	}
}

const completeWithin = 300 * time.Millisecond

func completions(ctx context.Context, c *command.Call, words []string) []string {
	if len(words) == 0 {
		words = []string{""}
	}
	typed, before := words[len(words)-1], words[:len(words)-1]
	out := slices.DeleteFunc(candidates(ctx, c, before, typed), func(w string) bool { return !strings.HasPrefix(w, typed) })
	slices.Sort(out)
	return slices.Compact(out)
}

func candidates(ctx context.Context, c *command.Call, before []string, typed string) []string {
	cmd, _, rest := find(before)
	switch {
	case cmd.Run == nil && strings.HasPrefix(typed, "-"):
		return []string{"--help"}
	case cmd.Run == nil:
		return cmd.Names()
	case slices.Contains(rest, "--"):
		return nil
	}
	if last := before[len(before)-1]; command.IsFlag(last) && !strings.Contains(last, "=") {
		if f := command.FindFlag(cmd.AllFlags(), last); f != nil && f.TakesValue() {
			return slices.Concat(f.Choices, knownValues(ctx, c, f.Name))
		}
	}
	if strings.HasPrefix(typed, "-") {
		shown := slices.DeleteFunc(cmd.AllFlags(), func(f command.Flag) bool { return f.Hidden })
		return task.Map(shown, func(f command.Flag) string { return "--" + f.Name })
	}
	return operandValues(ctx, c, cmd)
}

func operandValues(ctx context.Context, c *command.Call, cmd *command.Command) []string {
	switch cmd.Name {
	case "help":
		return append(topicNames(), tree().Names()...)
	case "completion":
		return slices.Clone(shells)
	}
	return knownValues(ctx, c, regexp.MustCompile(`[A-Z]+`).FindString(cmd.Operands))
}

// completionPaths maps flags and operands to the API lists that provide their values for shell completion.
var completionPaths = map[string]string{
	"JOB": "/v1/jobs", "job": "/v1/jobs", "name": "/v1/jobs", "SCHEDULE": "/v1/schedules", "CLIENT": "/v1/clients",
	"QUEUE": "/v1/queues", "queue": "/v1/queues", "refuse-queue": "/v1/queues", "NODE": "/v1/nodes", "node": "/v1/nodes", "on": "/v1/nodes",
}

// knownValues returns completions for a flag or operand, usually from the API. It returns nothing if the node does not respond in time.
func knownValues(ctx context.Context, c *command.Call, what string) []string {
	path := completionPaths[what]
	switch {
	case what == "state":
		return task.Strings(task.JobStates)
	case what == "cluster":
		return c.Reach.Logins().Names()
	case path == "":
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, completeWithin)
	defer cancel()
	var l apitype.List[struct{ ID, Name string }]
	_ = c.API.Probe(ctx, path, &l)
	var out []string
	for _, item := range l.Items {
		switch what {
		case "JOB", "job":
			out = append(out, item.ID, item.Name)
		case "CLIENT":
			out = append(out, item.ID)
		default:
			out = append(out, item.Name)
		}
	}
	return out
}

package cli

import (
	"context"
	"embed"
	"io"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/access"
	"lanjobs/cli/command"
	"lanjobs/cli/jobs"
	"lanjobs/cli/reach"
	"lanjobs/task"
)

//go:embed completion/*
var completionScripts embed.FS

var shells = []string{"bash", "zsh", "fish", "pwsh"}

func completionCommand() *command.Command {
	return &command.Command{
		Name: "completion", Operands: "bash|zsh|fish|pwsh", Min: 1, Max: 1, Short: "print a completion script for your shell",
		Long: `bash: source <(lanjobs completion bash)      zsh: source <(lanjobs completion zsh)
fish: lanjobs completion fish | source       pwsh: lanjobs completion pwsh | Out-String | Invoke-Expression
Put the line into the file that your shell reads at its start.`,
		Run: func(_ context.Context, c *command.Call) error {
			shell, err := command.OneOf("shell", c.Args[0], shells)
			if err != nil {
				return c.Usage("%v", err)
			}
			text, err := completionScripts.ReadFile("completion/" + shell)
			if err != nil {
				return err
			}
			_, err = c.Screen.Stdout.Write(text)
			return err
		},
	}
}

// completeCommand is called by the completion scripts with the words so far.
func completeCommand() *command.Command {
	return &command.Command{
		Name: "__complete", Operands: "-- WORD…", Max: 0, Line: true, Hidden: true, Takes: command.TakesNode, Short: "for the completion scripts",
		Run: func(ctx context.Context, c *command.Call) error {
			for _, word := range completions(ctx, c, c.After) {
				if _, err := io.WriteString(c.Screen.Stdout, word+"\n"); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

const completeWithin = 300 * time.Millisecond

func completions(ctx context.Context, c *command.Call, words []string) []string {
	if len(words) == 0 {
		words = []string{""}
	}
	typed, before := words[len(words)-1], words[:len(words)-1]
	var out []string
	for _, w := range candidates(ctx, c, before, typed) {
		if strings.HasPrefix(w, typed) {
			out = append(out, w)
		}
	}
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
			return flagValues(ctx, c, f.Name)
		}
	}
	if strings.HasPrefix(typed, "-") {
		var out []string
		for _, f := range cmd.AllFlags() {
			out = append(out, "--"+f.Name)
		}
		return out
	}
	return operandValues(ctx, c, cmd)
}

func flagValues(ctx context.Context, c *command.Call, name string) []string {
	switch name {
	case "output":
		return command.Outputs
	case "color":
		return command.Colors
	case "state":
		return jobs.States
	case "balance":
		return jobs.Balances()
	case "role":
		return access.Roles
	case "cluster":
		return c.Reach.LoggedInTo()
	default:
		return live(ctx, c, name)
	}
}

func operandValues(ctx context.Context, c *command.Call, cmd *command.Command) []string {
	switch {
	case cmd.Name == "help":
		out := topicNames()
		for _, s := range sections {
			out = append(out, s.names...)
		}
		return out
	case cmd.Name == "completion":
		return shells
	}
	if words := strings.FieldsFunc(cmd.Operands, notCapital); len(words) > 0 {
		return live(ctx, c, words[0])
	}
	return nil
}

func notCapital(r rune) bool { return r < 'A' || r > 'Z' }

// lists names the API lists from which flags and operands are completed.
var lists = map[string]string{
	"JOB": "/v1/jobs", "job": "/v1/jobs", "name": "/v1/jobs", "SCHEDULE": "/v1/schedules", "CLIENT": "/v1/clients",
	"QUEUE": "/v1/queues", "queue": "/v1/queues", "refuse-queue": "/v1/queues", "NODE": "/v1/nodes", "node": "/v1/nodes", "on": "/v1/nodes",
}

// live asks the node here for the values of a flag or operand. Without an answer in time there are no suggestions.
func live(ctx context.Context, c *command.Call, what string) []string {
	path := lists[what]
	if path == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, completeWithin)
	defer cancel()
	var l task.List[struct{ ID, Name string }]
	_ = c.Reach.Client().Try(ctx, reach.Request{Method: "GET", Path: path}, &l)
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

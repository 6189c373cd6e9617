package jobs

import (
	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/jobfile"
)

// checkGPUFlags checks --gpu and --gpu-memory, so that an error names the flag and not a key of the generated job file.
func checkGPUFlags(c *command.Call) error {
	part, memory := c.Flags.String("gpu"), c.Flags.String("gpu-memory")
	if part != "" && memory != "" {
		return c.Usage("give --gpu or --gpu-memory, not both.")
	}
	if advice := jobfile.GPUAdvice(part, "--gpu-memory"); part != "" && advice != "" {
		return c.Usage("--gpu %q: %s", part, advice)
	}
	if advice := jobfile.SizeAdvice(memory); memory != "" && advice != "" {
		return c.Usage("--gpu-memory %q: %s", memory, advice)
	}
	return nil
}

// noteUnreservedCard warns about a command that asks for a machine with a card, but not for the card.
func noteUnreservedCard(c *command.Call, st *task.StageSpec) {
	if r, found := jobfile.UnreservedCard(st); found {
		c.Screen.Say("lanjobs: note: --require %s: this reserves no card. Add --gpu 1", r)
	}
}

package view

import (
	"slices"
	"testing"

	"lanjobs/task"
)

func TestCommandLineIsAsTyped(t *testing.T) {
	for want, spec := range map[string]task.Spec{
		`gzip -9 {}`:                   {FromCommand: true, Stages: []task.StageSpec{{Command: []string{"gzip", "-9", "${LANJOBS_ITEM}"}}}},
		`sh -c 'echo it'\''s {/.}' ''`: {FromCommand: true, Stages: []task.StageSpec{{Command: []string{"sh", "-c", "echo it's ${LANJOBS_ITEM_STEM}", ""}}}},
		`gzip '${LANJOBS_ITEM}'`:       {Stages: []task.StageSpec{{Command: []string{"gzip", "${LANJOBS_ITEM}"}}}},
		``:                             {Stages: []task.StageSpec{{Command: []string{"a"}}, {Command: []string{"b"}}}},
	} {
		if got := commandLine(&spec); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	long := commandLine(&task.Spec{Stages: []task.StageSpec{{Command: slices.Repeat([]string{"é"}, 100_000)}}})
	if n := len([]rune(long)); n != maxCommand {
		t.Errorf("a long command has %d characters", n)
	}
}

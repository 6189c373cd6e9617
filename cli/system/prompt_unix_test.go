//go:build unix

package system

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

func TestOnlyTheLeaderOfALaterGroupWasStartedAtAPrompt(t *testing.T) {
	const childVariable = "LANJOBS_TEST_PROMPT"
	if os.Getenv(childVariable) != "" {
		fmt.Println("at a prompt:", StartedAtPrompt())
		return
	}
	child := []string{os.Args[0], "-test.run=^" + t.Name() + "$"}
	script := append([]string{"sh", "-c", `"$@"; true`, "sh"}, child...)
	for name, c := range map[string]struct {
		command []string
		start   syscall.SysProcAttr
		want    bool
	}{
		"a typed command":       {child, syscall.SysProcAttr{Setpgid: true}, true},
		"the command of ssh -t": {child, syscall.SysProcAttr{Setsid: true}, false},
		"a typed script":        {script, syscall.SysProcAttr{Setpgid: true}, false},
		"a script of ssh -t":    {script, syscall.SysProcAttr{Setsid: true}, false},
	} {
		cmd := exec.CommandContext(t.Context(), c.command[0], c.command[1:]...)
		cmd.Env = append(os.Environ(), childVariable+"=1")
		cmd.SysProcAttr = &c.start
		out, err := cmd.CombinedOutput()
		if err != nil || !strings.Contains(string(out), fmt.Sprint("at a prompt: ", c.want)) {
			t.Errorf("%s: %v\n%s", name, err, out)
		}
	}
}

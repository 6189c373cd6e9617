package power

import (
	"context"
	"fmt"
	"os"
	"strings"

	"lanjobs/task/system/reading"
)

// sudoRule is the file with which lanjobs service install lets the node run pmset.
const sudoRule = "/etc/sudoers.d/lanjobs"

func systemWaking() Waking {
	m := mac{run: runProgram, sudo: os.Geteuid() != 0, allowed: func() bool {
		_, err := os.Stat(sudoRule)
		return err == nil
	}}
	// Wake-on-LAN gives only a dark wake, which -i does not prolong and whose end macOS does not announce. -u makes it a full one.
	return Waking{Alarm: macAlarm{m}, Suspender: macSuspender{m}, Inhibitor: caffeinated{"-isu"}, Cards: m.cards}
}

func runProgram(program string, args ...string) (string, error) {
	out, err := reading.Process.CombinedOutput(context.Background(), program, args...)
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", program, err, strings.TrimSpace(out))
	}
	return out, nil
}

// WithholdAlarmRight does nothing, because on macOS no process holds that right.
func WithholdAlarmRight() {}

// SystemDarkWakes returns the means to tell a dark wake from a full one.
func SystemDarkWakes() DarkWakes { return macDarkWakes{mac{run: runProgram}} }

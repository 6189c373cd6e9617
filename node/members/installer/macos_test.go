//go:build unix

package installer

import (
	"os/exec"
	"strings"
	"testing"
)

// The member has no program, so a Mac that passes the check of its version stops at the next one.
func TestInstallerRefusesAMacThatIsTooOld(t *testing.T) {
	for version, says := range map[string]string{"10.15.7": "needs macOS 13", "12.7.6": "needs macOS 13", "13.0": "has no program", "26": "has no program", "": "has no program"} {
		mac := "uname() { echo Darwin; }; sw_vers() { echo " + version + "; }\n"
		out, err := exec.Command("sh", "-c", mac+scriptFacts{}.render("install.sh"), "sh", "token").CombinedOutput()
		if err == nil || !strings.Contains(string(out), says) {
			t.Errorf("macOS %q: %s", version, out)
		}
	}
}

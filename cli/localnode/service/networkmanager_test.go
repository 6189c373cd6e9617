//go:build unix

package service

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheSystemServiceMakesNetworkManagerWait(t *testing.T) {
	for _, installed := range []bool{true, false} {
		b := newBox()
		if installed {
			b.files[networkManagerFolder+"/NetworkManager.conf"] = ""
		}
		m := manager(t, b, "linux", false)
		if err := m.Install(t.Context(), spec); err != nil || b.Exists(networkHook) != installed {
			t.Errorf("NetworkManager %v: %v, hook %v", installed, err, b.Exists(networkHook))
		}
		if err := m.Uninstall(t.Context()); err != nil || b.Exists(networkHook) {
			t.Errorf("after uninstall: %v, hook %v", err, b.Exists(networkHook))
		}
	}
}

// The busctl of this test prints what that of systemd 252 does. The node holds its lock for the first $HELD seconds.
const fakeBusctl = `#!/bin/sh
case $* in
*PreparingForSleep*) printf 'b %s\nt %s\n' "$SLEEPS" "$DELAY" ;;
*ListInhibitors*)
	printf 'a(ssssuu) 3 "sleep" "lanjobs" "tasks are running" "block" 1000 497 "sleep" "NetworkManager" "NetworkManager needs to turn off networks" "delay" 0 216'
	[ "$(wc -l <"$WAITED")" -gt "$HELD" ] || echo ' "sleep" "lanjobs" "moves its tasks to other machines first" "delay" 1000 497' ;;
esac
`

func TestTheHookWaitsOnlyWhileTheNodeDelaysASleep(t *testing.T) {
	for settings, want := range map[string]int{
		"SLEEPS=false DELAY=5000000 HELD=99":             0,
		"SLEEPS=true DELAY=5000000 HELD=2":               3,
		"SLEEPS=true DELAY=5000000 HELD=99":              5,
		"SLEEPS=true DELAY=18446744073709551615 HELD=99": 30,
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"busctl": fakeBusctl, "sleep": "#!/bin/sh\necho >>\"$WAITED\"\n", "waited": ""} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		hook := exec.Command("sh", "-c", string(networkHookText), "hook", "eth0", "pre-down")
		hook.Env = append(strings.Fields(settings), "PATH="+dir+":"+os.Getenv("PATH"), "WAITED="+filepath.Join(dir, "waited"))
		out, err := hook.CombinedOutput()
		if waited, _ := os.ReadFile(filepath.Join(dir, "waited")); err != nil || len(out) > 0 || len(waited) != want {
			t.Errorf("%s: waited %d s, want %d: %v %s", settings, len(waited), want, err, out)
		}
	}
}

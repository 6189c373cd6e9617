//go:build unix

package host

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestAskStopReason(t *testing.T) {
	const noBus = "echo 'Failed to connect to bus: Connection refused' >&2; exit 1"
	for _, c := range []struct {
		name, manager, jobs, state string
		caller                     string // the control group of a systemctl that runs
		service                    bool
		want                       StopReason
	}{
		{name: "systemctl stop", service: true, jobs: "echo '412 lanjobs.service stop running'", state: "echo running", want: StaysOff},
		{name: "a person's systemctl", service: true, caller: "/user.slice/session-3.scope", jobs: "echo '412 lanjobs.service stop running'", state: "echo running", want: StaysOff},
		{name: "a task's systemctl", service: true, caller: "/system.slice/lanjobs.service/node", jobs: "echo '412 lanjobs.service stop running'", state: "echo running", want: Unknown},
		{name: "a task's reboot", service: true, caller: "/system.slice/lanjobs.service", jobs: "echo '412 lanjobs.service stop running'", state: "echo stopping", want: StaysOff},
		{name: "systemctl restart", service: true, jobs: "echo '412 lanjobs.service restart running'", state: "echo running", want: Restarts},
		{name: "systemctl --user stop", service: true, manager: "733", jobs: "echo ' 21 lanjobs.service stop running'", state: "echo running", want: StaysOff},
		{name: "a signal to the service", service: true, jobs: ":", state: "echo degraded; exit 1", want: Unknown},
		{name: "no D-Bus", service: true, jobs: noBus, state: noBus, want: Unknown},
		{name: "a shutdown without the service", jobs: ":", state: "echo stopping; exit 1", want: StaysOff},
		{name: "the job of another node's service", jobs: "echo '412 lanjobs.service stop running'", state: "echo running", want: Unknown},
	} {
		dir, listJobs := t.TempDir(), "list-jobs"
		if c.manager != "" {
			listJobs = "--user"
		}
		script := "#!/bin/sh\ncase $1 in\n" + listJobs + ") " + c.jobs + " ;;\nis-system-running) " + c.state + " ;;\nesac\n"
		if err := os.WriteFile(filepath.Join(dir, "systemctl"), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		processes = fstest.MapFS{"77/comm": {Data: []byte("systemctl\n")}, "77/cgroup": {Data: []byte("0::" + c.caller + "\n")}}
		t.Setenv("PATH", dir)
		t.Setenv("MANAGERPID", c.manager)
		if got := AskStopReason(t.Context(), c.service); got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

package identity

import (
	"os"
	"strings"
)

// machineID returns the id that systemd or D-Bus has assigned to this installation.
func machineID() string {
	return machineIDIn("/run/machine-id", "/etc/machine-id", "/var/lib/dbus/machine-id") // systems without systemd may have only the D-Bus file
}

// machineIDIn returns the first permanent machine id found in the files. It ignores the temporary id that systemd generates at each boot when
// it cannot store one.
func machineIDIn(boot string, files ...string) string {
	transient, _ := os.Stat(boot)
	for _, name := range files {
		info, err := os.Stat(name)
		if err != nil || transient != nil && os.SameFile(info, transient) {
			continue
		}
		b, err := os.ReadFile(name)
		// The file contains "uninitialized" in an image that has never been booted.
		if id := strings.TrimSpace(string(b)); err == nil && id != "" && id != "uninitialized" {
			return id
		}
	}
	return ""
}

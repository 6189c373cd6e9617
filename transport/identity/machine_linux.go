package identity

import (
	"os"
	"strings"
)

// machineID is systemd's or D-Bus' id of this installation.
func machineID() string {
	return machineIDIn("/run/machine-id", "/etc/machine-id", "/var/lib/dbus/machine-id") // a small system may have only the last
}

// machineIDIn reads the first id that one of the files has. A system that cannot keep its id makes a new one at each boot, and systemd
// mounts it over the other files. Such an id is ignored.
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

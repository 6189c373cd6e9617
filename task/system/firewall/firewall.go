// Package firewall tells people how to let a port through the firewall of each operating system.
package firewall

import "fmt"

// Advice says what to do on which machine to open a port. Unknown systems get the commands of Linux.
func Advice(machine, goos string, port int) string {
	switch goos {
	case "darwin":
		return "On " + machine + ": System Settings > Network > Firewall: allow lanjobs; and Privacy & Security > Local Network"
	case "windows":
		return "On " + machine + ": As administrator: lanjobs doctor --fix"
	}
	return fmt.Sprintf("On %s: sudo ufw allow %d   or: sudo firewall-cmd --permanent --add-port=%[2]d/tcp --add-port=%[2]d/udp && sudo firewall-cmd --reload", machine, port)
}

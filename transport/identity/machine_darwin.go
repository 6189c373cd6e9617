package identity

import (
	"context"
	"regexp"

	"lanjobs/task/system/reading"
)

var platformUUID = regexp.MustCompile(`"IOPlatformUUID" = "([0-9A-Fa-f-]+)"`)

// machineID is the hardware's UUID. Without cgo the I/O registry can only be read with ioreg.
func machineID() string {
	out, err := reading.Process.Output(context.Background(), "/usr/sbin/ioreg", "-rd1", "-c", "IOPlatformExpertDevice")
	if err != nil {
		return ""
	}
	m := platformUUID.FindStringSubmatch(out)
	if m == nil {
		return ""
	}
	return m[1]
}

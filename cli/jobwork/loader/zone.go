package loader

import (
	"os"
	"strings"
	"time"

	"github.com/thlib/go-timezone-local/tzlocal"
)

// LocalZone returns this machine's time zone with its IANA name, such as Europe/Berlin. It returns nil if the name is unknown.
func LocalZone() *time.Location {
	if name := strings.TrimPrefix(os.Getenv("TZ"), ":"); name != "" && name != "/etc/localtime" {
		zone, _ := time.LoadLocation(name)
		return zone
	}
	system, _ := tzlocal.LocalTZ()
	written, _ := os.ReadFile("/etc/timezone") // where /etc/localtime is a copy and no link
	for _, name := range []string{system, strings.TrimSpace(string(written)), "UTC"} {
		if zone, err := time.LoadLocation(name); name != "" && err == nil && agreesWithLocal(zone) {
			return zone
		}
	}
	return nil
}

// agreesWithLocal reports whether a zone has this machine's time in winter and in summer.
func agreesWithLocal(zone *time.Location) bool {
	at := func(month time.Month, in *time.Location) int64 {
		return time.Date(2030, month, 1, 0, 0, 0, 0, in).Unix()
	}
	return at(time.January, zone) == at(time.January, time.Local) && at(time.July, zone) == at(time.July, time.Local)
}

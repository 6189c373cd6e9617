package schedule

import (
	_ "embed"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // for machines without time zone data; imported here so that tests use it too

	"lanjobs/task/text/typo"
)

// zoneList has the names of the built-in time zones, one per line. It is used for suggestions and to check spelling, because only macOS
// accepts europe/berlin. A machine may know further zones.
//
//go:embed zones.txt
var zoneList string

// zonesOf maps abbreviations and cities that users mistake for time zone names to the IANA names to suggest.
var zonesOf = map[string]string{
	"pst": "America/Los_Angeles", "pdt": "America/Los_Angeles", "pt": "America/Los_Angeles", "mdt": "America/Denver",
	"cst": "America/Chicago, or Asia/Shanghai", "cdt": "America/Chicago", "edt": "America/New_York", "et": "America/New_York",
	"bst": "Europe/London", "ist": "Asia/Kolkata, Asia/Jerusalem or Europe/Dublin", "cest": "Europe/Berlin", "mez": "Europe/Berlin",
	"mesz": "Europe/Berlin", "eest": "Europe/Athens", "msk": "Europe/Moscow", "jst": "Asia/Tokyo", "kst": "Asia/Seoul",
	"hkt": "Asia/Hong_Kong", "sgt": "Asia/Singapore", "aest": "Australia/Sydney", "nzst": "Pacific/Auckland", "z": "UTC",
	"beijing": "Asia/Shanghai", "mumbai": "Asia/Kolkata", "delhi": "Asia/Kolkata", "bangalore": "Asia/Kolkata", "san_francisco": "America/Los_Angeles",
	"seattle": "America/Los_Angeles", "boston": "America/New_York", "washington": "America/New_York", "munich": "Europe/Berlin",
	"hamburg": "Europe/Berlin", "frankfurt": "Europe/Berlin", "geneva": "Europe/Zurich", "milan": "Europe/Rome", "barcelona": "Europe/Madrid",
}

const maxZoneName = 64

// loadZone returns the zone with an IANA name. If there is none, it returns the reason and what to write instead.
func loadZone(name string) (zone *time.Location, message, suggestion string) {
	folded := strings.ToLower(name)
	switch {
	case name == "UTC":
		return time.UTC, "", ""
	case name == "":
		return nil, "the time zone is empty", "leave timezone out for UTC, or write one as in  timezone: Europe/Berlin"
	case folded == "local" || folded == "localtime":
		return nil, fmt.Sprintf("the time zone %q differs from machine to machine", name), "write its name, as in  timezone: Europe/Berlin"
	case len(name) <= maxZoneName && strings.Contains(name, " "):
		return nil, fmt.Sprintf("%.64q is not a time zone", name), suggestZone(strings.ReplaceAll(folded, " ", "_"))
	case len(name) > maxZoneName || strings.Trim(folded, "abcdefghijklmnopqrstuvwxyz0123456789_+-/:") != "":
		return nil, fmt.Sprintf("%.64q is not a time zone", name), "as in  timezone: Europe/Berlin"
	}
	for _, prefix := range []string{"posix/", "right/"} {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			return nil, fmt.Sprintf("the time zone %q is not available on every machine", name), "write " + rest
		}
	}
	for known := range strings.Lines(zoneList) {
		known = strings.TrimSpace(known)
		if known != name && strings.EqualFold(known, name) {
			return nil, fmt.Sprintf("there is no time zone %q", name), "write " + known
		}
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Sprintf("there is no time zone %q", name), suggestZone(folded)
	}
	return zone, "", ""
}

// suggestZone guesses which time zone the user meant by an invalid name, given in lower case.
func suggestZone(name string) string {
	if s := suggestOffset(name); s != "" {
		return s
	}
	city := strings.ReplaceAll(name[strings.LastIndexByte(name, '/')+1:], "-", "_")
	if z := zonesOf[city]; z != "" {
		return "write " + z
	}
	best, limit := "", 3
	for known := range strings.Lines(zoneList) {
		known = strings.TrimSpace(known)
		folded := strings.ToLower(known)
		if !strings.Contains(name, "/") && strings.HasSuffix(folded, "/"+city) {
			return "write " + known
		}
		if len(name) < 4 || len(folded)-len(name) > 2 || len(name)-len(folded) > 2 {
			continue
		}
		if d := typo.EditDistance(folded, name); d < limit {
			best, limit = known, d
		}
	}
	if best != "" {
		return fmt.Sprintf("did you mean %q?", best)
	}
	return "continent and city, as in  timezone: Europe/Berlin"
}

// suggestOffset returns a hint for a user who wrote an offset such as +08:00 or UTC+8 as the time zone, and "" for other names.
func suggestOffset(name string) string {
	rest := strings.TrimPrefix(strings.TrimPrefix(name, "utc"), "gmt")
	if rest == "" || rest[0] != '+' && rest[0] != '-' {
		return ""
	}
	hours, minutes, _ := strings.Cut(rest[1:], ":")
	if len(hours) == 4 {
		hours, minutes = hours[:2], hours[2:]
	}
	n, ok := number(hours)
	isOffTheMap := n > 14 || rest[0] == '-' && n > 12
	if !ok || strings.Trim(minutes, "0") != "" || isOffTheMap {
		return "an offset is not a zone; write continent and city, as in  timezone: Asia/Kolkata"
	}
	if n == 0 {
		return "write UTC"
	}
	turned := "-"
	if rest[0] == '-' {
		turned = "+"
	}
	return fmt.Sprintf("write continent and city, or Etc/GMT%s%d for UTC%c%d without daylight saving time (its sign is reversed)", turned, n, rest[0], n)
}

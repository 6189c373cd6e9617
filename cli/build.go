package cli

import (
	"runtime/debug"
	"strings"
	"time"
)

// Commit is the commit that this program was built from, or "" if that is unknown. Package main sets it.
var Commit string

// Build says which sources a program was built from.
type Build struct{ Version, Commit string }

// BuildOf returns the version and commit of a program that go build made without make. It reads what Go recorded about the git checkout,
// and writes the version as cli/packaging/version.sh does. info may be nil.
func BuildOf(info *debug.BuildInfo, nextRelease string) Build {
	b := Build{Version: nextRelease + "-dev"}
	if info == nil {
		return b
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	revision := settings["vcs.revision"]
	committed, err := time.Parse(time.RFC3339, settings["vcs.time"])
	if err != nil || len(revision) < 8 {
		return b
	}
	b.Commit = revision[:8]
	stamp := committed.UTC().Format("20060102150405")
	tag, named := strings.CutPrefix(info.Main.Version, "v")
	if strings.HasPrefix(tag, nextRelease+"-rc") {
		candidate := strings.TrimSuffix(tag, "+dirty")
		candidate, _, _ = strings.Cut(candidate, ".0."+stamp) // Go appends this to the tag for a later commit
		b.Version = candidate + ".dev"
	}
	b.Version += "." + stamp + ".0+" + b.Commit
	switch {
	case settings["vcs.modified"] == "true":
		b.Version += ".dirty"
	case named && !strings.Contains(tag, b.Commit): // Go names a commit without a tag by its hash
		b.Version = tag
	}
	return b
}

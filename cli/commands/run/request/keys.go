package request

import (
	"maps"
	"slices"
	"strings"

	"lanjobs/cli/command"
)

// flagByKey maps a job file key to the single-valued flag that sets it. --set KEY=VALUE is then an alias for that flag.
var flagByKey = map[string]string{
	"name": "name", "workdir": "workdir", "setup": "setup", "image": "image", "parallelism": "jobs", "broadcast": "all",
	"shards.count": "shards", "shards.lines": "lines", "shards.csv": "csv", "shards.size": "size", "shards.colsep": "colsep",
	"resources.gpu": "gpu", "resources.gpu_memory": "gpu-memory",
}

// conflictingFlags maps a job file key that takes a list or map to the flags that also set it.
var conflictingFlags = map[string][]string{
	"files": {"files"}, "results": {"results"}, "optional_results": {"optional-results"}, "reports": {"reports"}, "setup_files": {"setup-files"},
	"placement.require": {"require", "on", "here"}, "placement": {"require", "on", "here"}, "resources": {"gpu", "gpu-memory"},
	"shards": listFlags, "shards.files": listFlags, "shards.items": listFlags, "shards.range": listFlags, "shards.header": {"header", "no-header"},
	"stdin": {"pipe", "stdin"},
}

var listFlags = []string{"shards", "each", "lines", "csv", "pipe", "stdin"}

// resolveSetAliases converts each --set that is an alias for a flag into that flag, and returns the new flags and the remaining --set
// values. It fails if any key conflicts with a flag (checkKey). A value that the flag would refuse stays a --set.
func resolveSetAliases(typed flagValues, set map[string]string) (flagValues, map[string]string, error) {
	g, rest := maps.Clone(typed), maps.Clone(set)
	for _, key := range slices.Sorted(maps.Keys(set)) {
		flag, value := flagByKey[key], set[key]
		namesOnlyTheJob := key == "name" && g.has("name") && g.has("schedule") // --name then names the schedule
		if namesOnlyTheJob {
			continue
		}
		if err := checkKey(g, key); err != nil {
			return nil, nil, err
		}
		isEmpty := value == "" && key != "workdir"
		if flag == "" || isEmpty || value == "0" {
			continue
		}
		if command.FindFlag(flags, flag).Check(value) == nil { // package jobfile explains any other value
			g[flag] = []string{value}
			delete(rest, key)
		}
	}
	return g, rest, nil
}

// checkKey returns an error if --set key conflicts with one of the flags or with having a command, or makes a schedule without --detach.
func checkKey(g flagValues, key string) error {
	for _, same := range append([]string{flagByKey[key]}, conflictingFlags[key]...) {
		if g.has(same) {
			return usage("--set %s and --%s cannot be used together: both set %[1]s", key, same)
		}
	}
	if key == "command" || key == "run" || key == "stages" {
		return usage(`--set %s and a command after "--" cannot be used together`, key)
	}
	if isWithin(key, "schedule") && !g.isOn("detach") {
		return usage("--set %s makes a schedule, which has no output to wait for. Add --detach. To repeat the command on this machine, as cron does, write --schedule WHEN instead", key)
	}
	return nil
}

// isWithin reports whether a dotted key equals outer, or is nested in it.
func isWithin(key, outer string) bool { return strings.HasPrefix(key+".", outer+".") }

// SetsWithin reports whether --set has one of the outer keys, or a key nested in one of them.
func (r *Request) SetsWithin(outer ...string) bool {
	for key := range r.Set {
		if slices.ContainsFunc(outer, func(o string) bool { return isWithin(key, o) }) {
			return true
		}
	}
	return false
}

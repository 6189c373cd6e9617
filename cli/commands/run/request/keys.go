package request

import (
	"maps"
	"slices"
	"strings"

	"lanjobs/cli/command"
)

// flagKeys are the keys of a job file that a flag with one value writes. --set KEY=VALUE then means that flag.
var flagKeys = map[string]string{
	"name": "name", "workdir": "workdir", "setup": "setup", "image": "image", "parallelism": "jobs", "broadcast": "all",
	"shards.count": "shards", "shards.lines": "lines", "shards.csv": "csv", "shards.size": "size", "shards.colsep": "colsep",
	"resources.gpu": "gpu", "resources.gpu_memory": "gpu-memory",
}

// listKeys are the keys that take a list or a map, with the flags that write them too.
var listKeys = map[string][]string{
	"files": {"files"}, "results": {"results"}, "optional_results": {"optional-results"}, "reports": {"reports"}, "setup_files": {"setup-files"},
	"placement.require": {"require", "on", "here"}, "placement": {"require", "on", "here"}, "resources": {"gpu", "gpu-memory"},
	"shards": listFlags, "shards.files": listFlags, "shards.items": listFlags, "shards.range": listFlags, "shards.header": {"header", "no-header"},
	"stdin": {"pipe", "stdin"},
}

var listFlags = []string{"shards", "each", "lines", "csv", "pipe", "stdin"}

// takeKeys returns the flags of a command with those that keys of --set stand for, and the other keys.
func takeKeys(typed given, set map[string]string) (given, map[string]string, error) {
	g, rest := maps.Clone(typed), maps.Clone(set)
	for _, key := range slices.Sorted(maps.Keys(set)) {
		flag, value := flagKeys[key], set[key]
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

// checkKey returns an error if a command with these flags cannot have a key of --set.
func checkKey(g given, key string) error {
	for _, same := range append([]string{flagKeys[key]}, listKeys[key]...) {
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

// isWithin reports whether a key of --set is outer, or a key inside it.
func isWithin(key, outer string) bool { return strings.HasPrefix(key+".", outer+".") }

// SetsWithin reports whether --set has one of the keys, or a key inside one.
func (r *Request) SetsWithin(outer ...string) bool {
	for key := range r.Set {
		if slices.ContainsFunc(outer, func(o string) bool { return isWithin(key, o) }) {
			return true
		}
	}
	return false
}

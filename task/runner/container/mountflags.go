package container

import (
	"encoding/csv"
	"path"
	"slices"
	"strconv"
	"strings"
)

// givenMount is a mount that image_args add.
type givenMount struct {
	target string // in the container; "" for --volumes-from
	// isUserFolder says that the task can change files there that outlive the container.
	isUserFolder bool
}

// givenMounts returns the mounts of image_args. The runtime reports those that are malformed.
func givenMounts(args []string) (mounts []givenMount) {
	for i, arg := range args {
		flag, value, isJoined := strings.Cut(arg, "=")
		if rest, isShort := strings.CutPrefix(arg, "-v"); isShort && rest != "" {
			flag = "-v"
			value = strings.TrimPrefix(rest, "=")
		} else if !isJoined && i+1 < len(args) {
			value = args[i+1]
		}
		switch flag {
		case "-v", "--volume":
			mounts = append(mounts, parseVolume(value))
		case "--mount":
			mounts = append(mounts, parseMount(value))
		case "--tmpfs":
			target, _, _ := strings.Cut(value, ":")
			mounts = append(mounts, givenMount{target: path.Clean(target)})
		case "--volumes-from":
			_, options, _ := strings.Cut(value, ":")
			mounts = append(mounts, givenMount{isUserFolder: !hasOption(options, "ro")})
		}
	}
	return mounts
}

// parseVolume parses [SOURCE:]TARGET[:OPTIONS].
func parseVolume(value string) givenMount {
	source, rest, hasSource := strings.Cut(value, ":")
	if !hasSource {
		return givenMount{target: path.Clean(value)}
	}
	target, options, _ := strings.Cut(rest, ":")
	return givenMount{target: path.Clean(target), isUserFolder: source != "" && !hasOption(options, "ro")}
}

func hasOption(options, name string) bool { return slices.Contains(strings.Split(options, ","), name) }

// parseMount parses the value of --mount, which is a line of CSV.
func parseMount(value string) givenMount {
	fields, _ := csv.NewReader(strings.NewReader(value)).Read()
	var target string
	var hasSource, isReadOnly bool
	for _, field := range fields {
		key, text, hasText := strings.Cut(field, "=")
		switch strings.ToLower(key) {
		case "source", "src":
			hasSource = text != ""
		case "target", "destination", "dest", "dst":
			target = path.Clean(text)
		case "readonly", "ro":
			isTrue, _ := strconv.ParseBool(text)
			isReadOnly = isTrue || !hasText
		}
	}
	return givenMount{target: target, isUserFolder: hasSource && !isReadOnly}
}

package validate

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/names"
)

const (
	maxImageName = 512
	maxImageArgs = 256
)

const (
	imageRegistry = `(?:[a-zA-Z0-9][a-zA-Z0-9.-]*|\[[0-9a-fA-F:]+\])(?::[0-9]+)?/`
	imageWord     = `[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*`
)

// imageName matches [REGISTRY[:PORT]/]PATH[:TAG][@DIGEST].
var imageName = lazy.Regexp(`^(?:` + imageRegistry + `)?` + imageWord + `(?:/` + imageWord + `)*` +
	`(?::\w[\w.-]{0,127})?(?:@sha(?:256|512):[0-9a-f]{64,128})?$`)

// image checks the image of a stage and its image_args.
func (c *checker) image(s *task.StageSpec) {
	switch {
	case s.Image == "":
		if len(s.ImageArgs) > 0 {
			c.report("image_args needs image", "add  image: NAME", "image_args")
		}
		return
	case strings.Contains(s.Image, "$"):
		c.report(fmt.Sprintf("image %s has a variable, which is not replaced there", names.Quote(s.Image)), "write the whole name, as in python:3.13", "image")
	case len(s.Image) > maxImageName || !imageName().MatchString(s.Image):
		c.report(fmt.Sprintf("image %s is not the name of an image", names.Quote(s.Image)), "write it in lower case, as in python:3.13 or ghcr.io/owner/name:tag", "image")
	}
	if s.User != "" {
		c.report("user and image cannot be used together, because access to Docker is root", "remove user; the container runs as the user of the node", "user", "image")
	}
	if s.Shell == "cmd" {
		c.report("shell cmd and image cannot be used together, because containers run on Linux", "", "shell", "image")
	}
	if len(s.ImageArgs) > maxImageArgs {
		c.report(fmt.Sprintf("image_args has more than %d entries", maxImageArgs), "", "image_args")
		return
	}
	for i, arg := range s.ImageArgs {
		c.argument("image_args", i, arg)
		if message, hint := badImageArg(s.ImageArgs, i); message != "" {
			c.report(message, hint, fmt.Sprintf("image_args[%d]", i))
		}
	}
}

// badImageArg says why an entry of image_args cannot be passed on, or returns "".
func badImageArg(args []string, i int) (message, hint string) {
	arg := args[i]
	flag, _, _ := strings.Cut(arg, "=")
	isValue := i > 0 && takesValue(args[i-1])
	isOperand := !strings.HasPrefix(arg, "-") && !isValue
	switch {
	case arg == "-" || arg == "--" || isOperand:
		return fmt.Sprintf("image_args has %s, which is neither a flag nor its value", names.Quote(arg)), "the image belongs in image, and its arguments in command"
	case !strings.HasPrefix(arg, "-"):
		return "", ""
	case strings.ContainsAny(flag, " \t"):
		flag, value, _ := strings.Cut(strings.ReplaceAll(arg, "\t", " "), " ")
		return fmt.Sprintf("image_args has several words in the entry %s", names.Quote(arg)), fmt.Sprintf("write each as an entry of its own: [%s, %s]", flag, names.Quote(strings.TrimSpace(value)))
	case !strings.HasPrefix(arg, "--"):
		letters := strings.TrimLeft(arg[1:], shortSwitches) // as in -dit, or -itu0
		switches := arg[1 : len(arg)-len(letters)]
		switch {
		case strings.Contains(switches, "d"):
			flag = "--detach"
		case strings.ContainsAny(switches, "it"):
			flag = "--tty"
		case letters != "":
			flag = map[byte]string{'a': "--attach", 'u': "--user", 'w': "--workdir"}[letters[0]]
			if len(letters) > 1 {
				args, i = []string{flag + "=" + strings.TrimPrefix(letters[1:], "=")}, 0
			}
		}
	}
	return reservedFlag(flag, arg, valueAt(args, i))
}

// shortSwitches are the flags of one letter that take no value.
const shortSwitches = "ditqP"

// takesValue reports whether the entry after a flag may be its value.
func takesValue(flag string) bool {
	if !strings.HasPrefix(flag, "--") {
		return strings.HasPrefix(flag, "-") && len(strings.TrimLeft(flag[1:], shortSwitches)) == 1
	}
	return !strings.Contains(flag, "=") && !slices.Contains([]string{"--rm", "--privileged", "--read-only", "--publish-all", "--quiet", "--no-healthcheck"}, flag)
}

func valueAt(args []string, i int) string {
	if _, value, joined := strings.Cut(args[i], "="); joined || i+1 == len(args) {
		return value
	}
	return args[i+1]
}

// reservedFlag says why lanjobs must decide about a flag itself, or returns "". written is the flag as the job file has it.
func reservedFlag(flag, written, value string) (message, hint string) {
	remove := "; remove " + written
	switch flag {
	case "--rm":
		if written == flag || value == "true" {
			return "", ""
		}
		fallthrough
	case "--detach", "--name", "--restart", "--replace", "--cidfile", "--rootfs":
		return "lanjobs starts and ends the container" + remove, ""
	case "--pid", "--init", "--init-path":
		return "lanjobs is the first process of the container, so that it can end it with the lease" + remove, ""
	case "--tty", "--interactive", "--attach":
		return "a task has no terminal and no input" + remove, ""
	case "--entrypoint":
		return "run or command takes the place of the entrypoint" + remove, "write the program as the first word of command"
	case "--workdir":
		return "the task starts in its workdir or private directory" + remove, "for a folder of the image, begin run with cd FOLDER"
	case "--user":
		if user, _, _ := strings.Cut(value, ":"); user != "root" && user != "0" {
			return "the container runs as the user of the node, who owns the task's files" + remove, "only --user root is possible too"
		}
	}
	return "", ""
}

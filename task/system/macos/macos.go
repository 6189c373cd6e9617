// Package macos says how to lift the limits that macOS puts on the network and the folders of a program, recognises the
// stubs of Apple's developer tools, and keeps folders out of Time Machine.
package macos

import (
	"cmp"
	"os"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// macOS keeps programs out of Desktop, Documents, Downloads, external disks and network shares until a person allows them. It refuses with
// EPERM, while ordinary file permissions give EACCES. A service has no window in which macOS could ask.

// ResponsibleVariable has the path of the installed program if that has started the node with a newer one (node/machine/upgrade). macOS holds the
// program that launchd has started responsible for all its descendants.
const ResponsibleVariable = "LANJOBS_LAUNCHER_PATH"

// FullDiskAccess says how to let the program at a path, and its tasks, use the folders that macOS protects.
func FullDiskAccess(program string) string {
	return "Add " + cmp.Or(os.Getenv(ResponsibleVariable), program) + " in System Settings > Privacy & Security > Full Disk Access, also after you replace that file, then: lanjobs restart"
}

// ExplainProtected adds the setting of macOS to the message of a failure, if the message or the task's last output shows EPERM or EDEADLK. It has to
// search the text, because a task's programs report the error in no other way.
func ExplainProtected(goos, program, message, output string) string {
	hint := hintFor(program, strings.ToLower(message+"\n"+output))
	if goos != "darwin" || hint == "" {
		return message
	}
	if message == "" {
		return task.OneLine(hint)
	}
	if room := task.MaxMessageLength - len(hint) - len("…; "); len(message) > room && room > 0 {
		message = clip.ValidBytes(message, room) + clip.Ellipsis
	}
	return task.OneLine(message + "; " + hint)
}

func hintFor(program, text string) string {
	switch {
	case strings.Contains(text, "operation not permitted"):
		return "macOS may protect a folder. " + FullDiskAccess(program)
	case strings.Contains(text, "resource deadlock avoided"):
		return "a file may be only in iCloud. " + CloudFix
	}
	return ""
}

// CloudFix says how to let the node download a file that is only in iCloud. A service gets EDEADLK for it (getiopolicy_np(3)), unless its
// property list has MaterializeDatalessFiles. That of 0.6.0 and earlier lacks the key.
const CloudFix = "To let the service download such files, install it again: lanjobs service install"

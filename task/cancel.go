package task

import (
	"strconv"
	"strings"
)

// NoGrace is the grace period of a cancel that kills at once. A grace period of 0 stands for the stop_grace of the job.
const NoGrace Millis = 1

// MaxKeepTime limits how long a machine may take to store the files of a cancelled task, and so how long a command waits for them.
const MaxKeepTime = Hour

// StopCancelTask stops a task that is cancelled alone. If it has exited already, it may still save its results. It occurs only
// in stop orders: the task itself reads "cancel".
const StopCancelTask StopReason = "cancel_task"

// CancelledBy returns why a task has failed that a person has cancelled. by is a name of the audit log. It is a fixed text.
func CancelledBy(by string) string {
	account, _, _ := strings.Cut(by, " (")
	if account == "" {
		return "cancelled"
	}
	return "cancelled by " + account
}

const cancelledFolderPrefix = "cancelled-attempt-"

// CancelledFileName returns the name under which a file of a cancelled attempt is kept if an earlier attempt has taken its own.
func CancelledFileName(attempt int, name string) string {
	return cancelledFolderPrefix + strconv.Itoa(attempt) + "/" + name
}

// IsCancelledFileName reports whether a name has the form of CancelledFileName.
func IsCancelledFileName(name string) bool {
	folder, _, isInFolder := strings.Cut(name, "/")
	return isInFolder && strings.HasPrefix(folder, cancelledFolderPrefix)
}

// FilesNotKept begins the message of an attempt whose machine could not keep all of its files. It is a fixed text.
const FilesNotKept = "not all of its files were kept: "

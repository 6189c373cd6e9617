package container

import (
	"fmt"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// Overwritten describes originals that are gone without a copy, and the moved originals that have replaced them. If the machine has a folder at
// the path of such a file, the task has meant that folder: mv renames each file to a target that does not exist. Only the node can tell.
type Overwritten struct {
	Targets []string // new regular files of the container, the likeliest first
	Mounts  []string // the job's folders. If one is a link, ".." leads elsewhere on the machine.
	Gone    []string // the first of those originals, relative to the workdir if they are below it
	Count   int      // of all those originals
	// Unnamed is how many of them have a kept copy after all, which could be that of several.
	Unnamed int
}

// Link is a folder of a job that is a symlink on the machine.
type Link struct {
	Path, Resolved string
}

// Message explains the loss of files that were meant for a folder. link is the one through which the task has meant it, or nil.
// It names as many originals as the message of an outcome has room for.
func (o *Overwritten) Message(folder string, link *Link) string {
	cause := fmt.Sprintf("its container has no folder %s, so files that it moved there are lost. ", task.ShowFile(folder))
	advice := fmt.Sprintf("To mount the folder, which must not be empty, set placement.paths: [%s]", listEntry(folder))
	if link != nil {
		advice += fmt.Sprintf(", and replace the link %s by %s", task.ShowFile(link.Path), task.ShowFile(link.Resolved))
	}
	gone := "Gone since the task began: "
	if o.Unnamed > 0 {
		gone = fmt.Sprintf("Gone since the task began (lanjobs has kept a copy of only %d of them): ", o.Unnamed)
	}
	start := cause + advice + ". " + gone
	shown := len(o.Gone)
	for shown > 1 && len(start+o.names(shown)) > task.MaxMessageLength {
		shown--
	}
	return clip.ValidBytes(start+o.names(shown), task.MaxMessageLength)
}

func (o *Overwritten) names(shown int) string {
	names := strings.Join(task.Map(o.Gone[:shown], task.ShowFile), ", ")
	if shown < o.Count {
		return fmt.Sprintf("%s and %d more", names, o.Count-shown)
	}
	return names
}

// listEntry writes a path as an entry of a YAML list in brackets.
func listEntry(path string) string {
	if strings.ContainsAny(path, ",[]{}:#") {
		return fmt.Sprintf("%q", path)
	}
	return task.ShowFile(path)
}

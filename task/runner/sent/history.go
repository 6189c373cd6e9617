package sent

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
)

// History is what a node knows about the files of a workdir.
type History struct {
	Files map[string]File   `json:"files,omitempty"` // by name
	Sends map[string][]Send `json:"sends,omitempty"` // by name
}

// File is what this machine remembers about a name.
type File struct {
	Written task.Sum `json:"written,omitempty"` // the last content that it has put there
}

// AddWritten adds what another node of this machine has written.
func (h *History) AddWritten(files map[string]File) {
	if h.Sends == nil {
		h.Sends = map[string][]Send{}
	}
	for name, f := range files {
		h.Sends[name] = append(h.Sends[name], Send{Sum: f.Written}) // at any time
	}
}

// HasWritten reports whether lanjobs has put a version into the workdir.
func (h *History) HasWritten(v replaced.Version) bool {
	if h.Files[v.Name].Written == v.Sum {
		return true
	}
	sends := h.Sends[v.Name]
	isSource := func(s Send) bool { return s.isOf(v) && s.SourceDate == task.DateOf(v.Modified) }
	return slices.ContainsFunc(sends, func(s Send) bool { return s.mayHaveWritten(v) }) && !slices.ContainsFunc(sends, isSource)
}

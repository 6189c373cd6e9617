package guess

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/paste"
)

// absoluteResult is for optional results and reports. A task may succeed without them, and may write them beside its item.
func (s *stage) absoluteResult() []Finding {
	result := jobfile.FindAbsoluteResult(s.StageSpec, slices.Concat(s.OptionalResults, s.Reports), s.Items)
	if result == nil {
		return nil
	}
	return []Finding{{What: task.ShowFile(result.Name) + " is an absolute path, so it is not fetched. To fetch such files, name the items by relative paths."}}
}

// needsFolder lists programs that fail if the folder of their output is missing.
const needsFolder = "tesseract ocrmypdf pdftotext ffmpeg convert magick sox flac lame tar zip cp mv"

// unmadeFolder is for a script that begins by writing a result into a folder. Only for a command does lanjobs create that.
func (s *stage) unmadeFolder() []Finding {
	if s.Run == "" || s.Workdir != "" {
		return nil
	}
	first := slices.IndexFunc(s.run.calls, func(c call) bool { return len(c.Writes) > 0 || c.name() != "." && !listed("for echo set", c.name()) })
	for _, u := range s.uses {
		if u.call != first || u.role < asArgument || u.role == asText {
			continue
		}
		c, folder := s.run.calls[first], path.Dir(u.name)
		isWritten := listed(needsFolder, c.name()) || slices.ContainsFunc(c.Writes, func(file string) bool { return path.Clean(file) == u.name })
		isFixed := folder != "." && filepath.IsLocal(folder) && !strings.ContainsAny(folder, "$~*?")
		if !isWritten || !isFixed || s.gets(folder) || !s.keeps(folder, s.firstItem()) {
			continue
		}
		create := "mkdir -p " + paste.QuoteForSh(folder)
		if path.Dir(u.file) != folder { // the item has a folder too
			create = fmt.Sprintf(`mkdir -p "$(dirname "%s")"`, u.name)
		}
		return []Finding{{What: fmt.Sprintf("a task starts without the folder %s. Begin the script with: %s", task.ShowFile(folder), create)}}
	}
	return nil
}

package series

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
)

// Whoever renames the folder of the results or of the sources must change the line too. That changes its work, and would run all files
// again. So a record also has the digest of the job without these names (folder.Line.Unnamed).
// Records store that digest, so the text is rewritten byte by byte, as it always was. A parser would find other places.

// namedFolder is a folder as a line names it, and the text that stands for it under any name.
type namedFolder struct{ name, standIn string }

// withoutFolderNames returns the outline with stand-ins for the folders of its results and sources.
func (s *Series) withoutFolderNames() *task.Spec {
	folders := []namedFolder{{s.resultDirName(), "\x00results"}}
	if dirs := slices.Compact(task.Map(s.Patterns, glob.Dir)); len(dirs) == 1 {
		folders = append(folders, namedFolder{dirs[0], "\x00sources"})
	}
	slices.SortStableFunc(folders, func(a, b namedFolder) int { return cmp.Compare(len(b.name), len(a.name)) }) // one may contain the other
	spec := s.Outline
	for _, f := range folders {
		if f.name != "." {
			spec = f.replaceIn(spec)
		}
	}
	return spec
}

// replaceIn replaces the name only where it certainly means the folder. In "tesseract -l deu", it may not, and the results would differ.
func (f namedFolder) replaceIn(spec *task.Spec) *task.Spec {
	name := `(?:\./)?` + regexp.QuoteMeta(strings.ToValidUTF8(f.name, "?"))
	startOfPath := regexp.MustCompile(`(^|[\s"'=<>(:#])` + name + `/`)
	operandOfMkdir := regexp.MustCompile(`(\bmkdir (?:-p )?["']?)` + name + `(["'\s;&]|$)`)
	inText := func(text string) string {
		text = startOfPath.ReplaceAllString(text, "${1}"+f.standIn+"/")
		return operandOfMkdir.ReplaceAllString(text, "${1}"+f.standIn+"${2}")
	}
	out := *spec
	out.Params = task.Map(spec.Params, func(p task.Param) task.Param {
		isFolder := p.Type == task.ParamFolder || p.Type == task.ParamResult
		if isFolder && path.Clean(p.Value) == f.name {
			p.Value = f.standIn
		}
		return p
	})
	out.Stages = task.Map(spec.Stages, func(st task.StageSpec) task.StageSpec {
		st.Run = inText(st.Run)
		st.Command = task.Map(st.Command, inText)
		st.Results = task.Map(st.Results, inText)
		return st
	})
	return &out
}

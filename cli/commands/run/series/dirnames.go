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

// A user who renames the source or result folder must edit the command too. That changes the cache key, and would run all items again. So the
// manifest also stores a key computed without these folder names (syncer.Invocation.KeyWithoutDirs). Stored keys must stay valid, so the names are
// replaced by these regexps, and not with a shell parser, which would find other occurrences.

// namedFolder is the name of a folder in the command, and the fixed token that replaces it for hashing.
type namedFolder struct{ name, standIn string }

// withoutFolderNames returns s.Outline with the names of the result and source folders replaced by fixed tokens. It does not change s.Outline.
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

// replaceIn returns a copy of spec with the folder's name replaced by its token, but only where the name certainly is a path: before a slash, after
// mkdir, or in a folder parameter. In "tesseract -l deu", deu is a language even if a folder has that name.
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

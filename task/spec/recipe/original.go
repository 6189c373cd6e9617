package recipe

import (
	"path"
	"slices"
	"strings"

	"lanjobs/task"
)

// CanSaveAs reports whether the recipes video and film can write the result of one video under a name.
func CanSaveAs(input, output string) bool {
	ext := path.Ext(input)
	isDefaultOfFilm := path.Clean(output) == strings.TrimSuffix(path.Base(input), ext)+"-small"+ext // it becomes .mkv
	return isDefaultOfFilm || slices.Contains(resultExtensions, strings.ToLower(path.Ext(output)))
}

var resultExtensions = strings.Fields(".mp4 .m4v .mov .mkv .ts .mts .m2ts")

// DeliversVideos reports whether the result of each shard of a stage is a whole converted video.
func DeliversVideos(st *task.StageSpec) bool {
	step := videoStep(st)
	return step == "join" || step == "convert"
}

// Original returns the video that a shard of such a stage converts. It returns the zero value if the job does not carry the file.
func Original(spec *task.Spec, st *task.StageSpec, shard int) task.File {
	if shard < len(st.ItemFiles) {
		return st.ItemFiles[shard]
	}
	input, _ := task.Lookup(task.ParamVars(spec.Params))(task.ParamVar(Input))
	i := slices.IndexFunc(st.Files, func(f task.File) bool { return f.Name == path.Clean(input) })
	if i < 0 {
		return task.File{}
	}
	f := st.Files[i]
	f.Size = max(f.Size, int64(len(f.Data))) // a small file is embedded in the spec
	return f
}

package web

import (
	"cmp"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/recipe"
)

// videoLabels are everyday words for the parameters of the recipe video. The first plainVideoFields are shown at once.
var videoLabels = []task.KV{
	{Name: recipe.Input, Value: "A video"},
	{Name: recipe.Output, Value: "Save as"},
	{Name: "resolution", Value: "Resolution"},
	{Name: "crf", Value: "Quality"},
	{Name: "codec", Value: "Video format"},
	{Name: "preset", Value: "Speed"},
	{Name: "deinterlace", Value: "Remove comb lines"},
	{Name: "compatible", Value: "Play on most devices"},
	{Name: "allow_incomplete", Value: "Accept incomplete files"},
	{Name: "careful", Value: "Take care with damaged files"},
	{Name: "filter", Value: "Filter"},
	{Name: "options", Value: "Encoder options"},
	{Name: "part", Value: "Length of a part"},
	{Name: recipe.Exclude, Value: "Leave out of a folder"},
}

const plainVideoFields = 4

// useVideoWords turns the fields of the recipe video into a form for people who do not know ffmpeg.
func (f *jobForm) useVideoWords() {
	for _, p := range f.Fields {
		i := slices.IndexFunc(videoLabels, func(kv task.KV) bool { return kv.Name == p.Name })
		if i < 0 {
			continue
		}
		p.Label, p.Folded = videoLabels[i].Value, i >= plainVideoFields && p.Value == ""
		switch p.Name {
		case recipe.Input:
			p.Help, p.OrFolder = "", true
		case recipe.Output:
			p.Default = "the same name, with -small"
		}
	}
}

// checkSaveAs refuses a name under which one video cannot be saved. The API takes it, and the job would fail after the upload.
func (f *jobForm) checkSaveAs(posted *formReader) {
	const field = task.ParamField + recipe.Output
	input := cmp.Or(posted.input, f.keptVideo)
	output := posted.values.Get(field)
	isOneVideo := f.convertsVideo && input != "" && !strings.Contains(input, "/")
	if isOneVideo && output != "" && !recipe.CanSaveAs(input, output) {
		wrong := task.Diagnostic{Path: field, Message: "The name must end with .mp4, .mov, .mkv or .ts."}
		f.blame(&task.Problem{Diagnostics: []task.Diagnostic{wrong}}, false)
	}
}

// FoldedFields returns the fields behind "More settings". They have no value yet.
func (f *jobForm) FoldedFields() []*formField {
	return slices.DeleteFunc(slices.Clone(f.Fields), func(p *formField) bool { return !p.Folded })
}

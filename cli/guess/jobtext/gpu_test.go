package jobtext

import (
	"strings"
	"testing"

	"lanjobs/task/spec/jobfile"
)

func TestNotesAboutCards(t *testing.T) {
	for text, want := range map[string]string{
		"run: x\nplacement: {require: [gpu=true]}":                      "this reserves no GPU. Add resources: {gpu: 1}",
		"run: x\nplacement: {require: [gpu]}":                           "this reserves no GPU",
		"run: x\nplacement: {require: [gpu.vendor=amd]}":                "this reserves no GPU",
		"run: x\nplacement: {require: [gpu=true]}\nresources: {gpu: 1}": "",
		"run: x\nplacement: {require: [gpu!=true, gpu=false]}":          "",
		"run: x $LANJOBS_GPU":                                           "is not set",
		"run: x\nenv: {CUDA_VISIBLE_DEVICES: '1'}":                      "",
		"run: x\nenv: {CUDA_VISIBLE_DEVICES: '1'}\nresources: {gpu: 1}": "lanjobs sets CUDA_VISIBLE_DEVICES",
	} {
		job, diags := jobfile.LoadJob("f", []byte("name: j\n"+text), jobfile.Options{})
		if len(diags) > 0 {
			t.Fatalf("%s: %v", text, diags)
		}
		if notes := strings.Join(allNotes(job), "\n"); !strings.Contains(notes, want) || want == "" && notes != "" {
			t.Errorf("%s: %q lacks %q", text, notes, want)
		}
	}
}

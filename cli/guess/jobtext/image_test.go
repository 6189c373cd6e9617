package jobtext

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestImageNotes(t *testing.T) {
	for want, st := range map[string]task.StageSpec{
		"":                     {Programs: []string{"ffmpeg"}},
		"the image has ffmpeg": {Image: "a", Programs: []string{"ffmpeg"}},
		"${HOME}/a:/a":         {Image: "a", ImageArgs: []string{"-v", "${HOME}/a:/a"}},
	} {
		if got := strings.Join(imageNotes(&st), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

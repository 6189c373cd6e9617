package recipe

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/validate"
)

func someVideos(n int) (videos []Video) {
	for i := range n {
		videos = append(videos, Video{Name: fmt.Sprintf("V/%d.mov", i), Size: 10, Long: i%2 == 0, Namesake: i%3 == 0})
	}
	return videos
}

func TestOneJobHasEachVideoOnce(t *testing.T) {
	for _, output := range []string{"Small", "-a [b] {c,d} ${E} ~*"} {
		l, diags := NewLibrary("V", map[string]string{Output: output}, nil)
		if l == nil {
			t.Fatal(diags)
		}
		spec, made := l.Job(someVideos(100)), 0
		for i, st := range spec.Stages {
			if spec.FeedsLaterStage(i) {
				continue
			}
			made += len(st.Items)
			if name := l.ResultNames(Video{File: st.ItemFiles[0]})[0]; !glob.Match(st.Results[0], name) || st.Success.FailFast {
				t.Fatalf("%s: %q does not match %s, or one failure stops all", st.Name, st.Results, name)
			}
		}
		if spec.Stages[spec.Stage("convert")].Retry.ExitCodes.HasMissing() {
			t.Error("a bad clip would count as a fault of its machine")
		}
		if diags := validate.Spec(spec, time.Time{}); made != 100 || len(diags) > 0 || !IsLibrary(spec) {
			t.Errorf("%d results, %v", made, diags)
		}
	}
}

func TestARoundHasOneLongVideoOrAllShortOnes(t *testing.T) {
	got := task.Map(Rounds(someVideos(7)), func(round []Video) int { return len(round) })
	if !slices.Equal(got, []int{3, 1, 1, 1, 1}) {
		t.Error(got)
	}
}

// Another text would convert every library again.
func TestLookHasOnlyValuesThatChangeAResult(t *testing.T) {
	l, _ := NewLibrary("V", map[string]string{Output: "S", "resolution": "720", "crf": "30", "preset": "medium", "careful": "true", Exclude: "Raw"}, nil)
	if got := l.Look(); got != "crf=30\x00resolution=720" {
		t.Errorf("%q", got)
	}
}

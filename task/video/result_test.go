package video

import (
	"testing"

	"lanjobs/task/video/measure"
)

func TestResultIsShorterIfItsVideoOrItsAudioIs(t *testing.T) {
	streams := func(video, lastFrame float64, audio ...float64) (l measure.Length) {
		l.AddVideo(video, lastFrame)
		for _, end := range audio {
			l.AddAudio(end)
		}
		return l
	}
	for _, c := range []struct {
		name        string
		has, wanted measure.Length
		isShorter   bool
	}{
		{"half a second is missing", streams(19.5, 19.4), streams(20, 19.9), true},
		{"the last slide has lost its duration", streams(15.1, 15), streams(20, 15), false},
		{"the audio under a still picture ends early", streams(1, 0, 30), streams(1, 0, 60), true},
		{"the audio is left out", streams(20, 19.9), streams(20, 19.9, 25), false},
		{"a longer audio stream is left out", streams(20, 19.9, 20), streams(20, 19.9, 20, 25), false},
		{"only the header of the original is known", streams(19, 18.9, 19), measure.Length{Total: 20}, true},
		{"only the header of the result is known", measure.Length{Total: 19}, streams(20, 19.9), true},
	} {
		if err := compareLengths(c.has, c.wanted); (err != nil) != c.isShorter {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

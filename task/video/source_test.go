package video

import (
	"fmt"
	"testing"
)

// steps returns the pts of frames that last 40 ms.
func steps(frames int) (times []int64) {
	for i := range int64(frames) {
		times = append(times, 40*i)
	}
	return times
}

func streamOf(kind, codec string) stream {
	return stream{Kind: kind, picture: picture{Codec: codec}, TimeBase: "1/1000"}
}

// clip returns a healthy video with a key frame in each second. Each further stream has a packet for each frame.
func clip(format string, frames int, more ...stream) *source {
	s := &source{&media{}, &listing{tracks: map[int]track{}}, streamOf(kindVideo, "h264")}
	s.Format.Name, s.Streams = format, append([]stream{s.main}, more...)
	for i := range s.Streams {
		s.Streams[i].Index = i
		for _, pts := range steps(frames) {
			flags := map[bool]string{true: "K_", false: "__"}[pts%1000 == 0]
			s.add(fmt.Sprintf("%d,%d,%f,%[3]f,0.04,100,%s", i, pts, float64(pts)/1000, flags), 0)
		}
	}
	return s
}

func TestAFileIsIncompleteIfItsHeaderPromisesMore(t *testing.T) {
	for _, c := range []struct {
		format   string
		duration float64
		frames   int64
		damage   string
		want     bool
	}{
		{"matroska,webm", 4.5, 0, "", false},
		{"matroska,webm", 4.5, 0, "[error] File ended prematurely", true},
		{"matroska,webm", 0, 0, "[error] File ended prematurely", false}, // from a browser
		{"flv", 9, 0, "", true},
		{"mov,mp4", 9, 100, "", false},
		{"mov,mp4", 9, 225, "", true},
		{"avi", 4, 9000, "", true},
		{"mpegts", 9, 0, "Packet corrupt", false},
		{"mpegvideo", 9, 0, "Estimating duration from bitrate", false},
	} {
		s := clip(c.format, 100)
		s.Format.Duration, s.main.Frames, s.damage = c.duration, c.frames, c.damage
		if has, promised, got := s.shortfall(); got != c.want {
			t.Errorf("%+v: has %v of %v s", c, has, promised)
		}
	}
}

func TestOnlyARecordingWhoseClockJumpsIsRepaired(t *testing.T) {
	for format, want := range map[string]container{"mpegts": ts, "mpeg": vob, "avi": ""} {
		s := clip(format, 50)
		before := s.repairAs()
		s.add("0,0,0,0,0.04,100,K_", 0)
		if before != "" || s.repairAs() != want {
			t.Errorf("%s: %q, and with a jump %q", format, before, s.repairAs())
		}
	}
}

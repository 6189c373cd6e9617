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
	return stream{Kind: kind, Codec: codec, TimeBase: "1/1000"}
}

// frameBytes is the distance between the frames in the file of a clip.
const frameBytes = 100

// clip returns a healthy video with a key frame in each second. Each further stream has a packet for each frame.
func clip(format string, frames int, more ...stream) *source {
	s := &source{media: &media{}, listing: &listing{tracks: map[int]track{}}, main: streamOf(kindVideo, "h264")}
	s.Format.Size = int64(frames) * frameBytes
	s.Format.Name, s.Streams = format, append([]stream{s.main}, more...)
	for i := range s.Streams {
		s.Streams[i].Index = i
		for _, pts := range steps(frames) {
			flags := map[bool]string{true: "K_", false: "__"}[pts%1000 == 0]
			s.add(fmt.Sprintf("%d,%d,%f,%[3]f,0.04,100,%d,%s", i, pts, float64(pts)/1000, pts/40*frameBytes, flags), 0)
		}
	}
	return s
}

func TestOnlyARecordingWhoseClockJumpsIsRepaired(t *testing.T) {
	for format, want := range map[string]container{"mpegts": ts, "mpeg": vob, "avi": ""} {
		s := clip(format, 50)
		before := s.repairAs()
		s.add("0,0,0,0,0.04,100,N/A,K_", 0)
		if before != "" || s.repairAs() != want {
			t.Errorf("%s: %q, and with a jump %q", format, before, s.repairAs())
		}
	}
}

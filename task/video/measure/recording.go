package measure

import (
	"bytes"
	"math"
)

// This file knows the transport stream (TS, M2TS) and the program stream (MPG, VOB). Both carry PES packets, which have the times.

const (
	packStart  = "\x00\x00\x01\xba"
	videoStart = "\x00\x00\x01\xe0" // of a PES packet of the first video stream
)

// The clock is read in some windows, from the start of the file to its end.
const (
	windows     = 8
	windowBytes = 1 << 20
)

func hasTransportPackets(head []byte) bool {
	const syncByte, enough = 0x47, 8
	for start := range head {
		for _, size := range []int{188, 192, 204} {
			packets := 0
			for at := start; at < len(head) && head[at] == syncByte; at += size {
				packets++
			}
			if packets >= enough {
				return true
			}
		}
	}
	return false
}

// secondsByClock returns the time from the first frame to the last one. It returns 0 if the clock goes back, as in joined files.
func (f *File) secondsByClock() float64 {
	const reordered = 1 // seconds by which a frame may be stored behind a later one
	first, last := math.Inf(1), math.Inf(-1)
	var end int64
	for n := range int64(windows) {
		at := max(n*(f.size-windowBytes)/(windows-1), end)
		end = at + windowBytes
		times := timesIn(f.read(at, windowBytes))
		if len(times) == 0 && f.size-at >= windowBytes {
			return 0
		}
		for _, t := range times {
			if t < last-reordered {
				return 0
			}
			first, last = min(first, t), max(last, t)
		}
	}
	return max(last-first, 0)
}

// timesIn returns the seconds at which the frames are shown whose packets begin in some bytes.
func timesIn(data []byte) (times []float64) {
	for {
		_, rest, found := bytes.Cut(data, []byte(videoStart))
		if !found {
			return times
		}
		if t, has := timeOfPacket(rest); has {
			times = append(times, t)
		}
		data = rest
	}
}

// timeOfPacket reads the header of a PES packet, from behind its start code.
func timeOfPacket(packet []byte) (seconds float64, has bool) {
	const lengthBytes, timeBytes, longestHeader, ticks = 2, 5, 32, 90_000
	h := make([]byte, longestHeader)
	copy(h, packet)
	h = h[lengthBytes:]
	for len(h) > 0 && h[0] == 0xff { // MPEG-1 may have stuffing
		h = h[1:]
	}
	switch {
	case len(h) < 3+timeBytes:
		return 0, false
	case h[0]>>6 == 2 && h[1]&0x80 != 0: // MPEG-2, with a time
		h = h[3:]
	case h[0]>>6 == 1: // MPEG-1, with the size of a buffer
		h = h[2:]
	}
	hasMarkers := h[0]>>5 == 1 && h[0]&h[2]&h[4]&1 == 1
	time := int64(h[0]>>1&7)<<30 | int64(h[1])<<22 | int64(h[2]>>1)<<15 | int64(h[3])<<7 | int64(h[4]>>1)
	return float64(time) / ticks, hasMarkers
}

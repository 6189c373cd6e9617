package video

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"lanjobs/task/video/framing"
)

// This file measures damage by the audio, where the video stream has too few frames for that: under one picture, between slides, and
// before or behind the video stream. As in holes.go, a gap in the times counts only at a place where the file is damaged.

// audioRuler has the audio streams of a file.
type audioRuler struct {
	src    *source
	video  *ruler
	tracks []audioTrack

	first, last int64   // the places of the first and the last packet
	start, end  float64 // their times
	byteSeconds float64 // the mean for one byte of the file
}

func newAudioRuler(s *source, video *ruler) *audioRuler {
	a := &audioRuler{src: s, video: video, first: math.MaxInt64, start: math.Inf(1)}
	var played float64
	for _, st := range s.streamsOf(kindAudio) {
		if s.tracks[st.Index].packets == 0 {
			continue
		}
		t := s.newAudioTrack(st)
		a.tracks = append(a.tracks, t)
		a.first, a.last = min(a.first, t.firstRun().first), max(a.last, t.lastRun().last)
		a.start, a.end = min(a.start, t.firstRun().From), max(a.end, t.lastRun().To)
		played = max(played, t.played)
	}
	bytes := a.last
	for _, b := range s.framing.Breaks {
		if b.To <= a.last {
			bytes -= b.Bytes
		}
	}
	a.byteSeconds = played / float64(max(bytes, 1))
	return a
}

// interleaving is the most seconds by which the streams of an ordinary file are apart at one place.
const interleaving = 1

// tellsStart reports whether the video stream has too few frames at the start of the audio to measure a hole.
func (a *audioRuler) tellsStart() bool {
	return !isFine(a.video.step) || a.frameTime(0) > a.start+interleaving
}

// tellsEnd reports whether the video stream has too few frames at the end of the audio to measure a hole.
func (a *audioRuler) tellsEnd() bool {
	return len(a.tracks) > 0 && (!isFine(a.video.step) || a.lastFrameTime()+interleaving < a.end)
}

// frameTime returns the time of a frame on the scale of the audio.
func (a *audioRuler) frameTime(index int) float64 {
	first := a.video.packets[0]
	start := firstKnown(first.shown, first.decoded, 0) - a.src.Format.Start
	return start + a.video.times[index] - a.video.times[0]
}

func (a *audioRuler) lastFrameTime() float64 { return a.frameTime(len(a.video.times) - 1) }

// videoCoversGap reports whether there are video frames on both sides of the damaged byte range [from, to), so that their timestamps give
// the lost duration. gap is the time span of the audio at that range. The frames after the range must be of that time too, because an
// encoder may store the last frames before a pause much later in the file.
func (a *audioRuler) videoCoversGap(from, to int64, gap span) bool {
	before, behind := a.video.firstFrom(from+1)-1, a.video.firstFrom(to)
	if !isFine(a.video.step) || before < 0 || behind == len(a.video.packets) {
		return false
	}
	return a.frameTime(behind)+interleaving > gap.From && a.lastFrameTime()+interleaving > gap.To
}

// measure adds what the audio lacks.
func (a *audioRuler) measure(d *damage) {
	if len(a.tracks) == 0 {
		return
	}
	d.audio = losses{length: a.end, step: sampleSeconds}
	if a.src.Format.Name == "avi" {
		d.audio.add(a.holesInAVI()...)
	} else {
		d.audio.add(a.holesAtStart()...)
		d.audio.add(a.holesInMiddle()...)
	}
	d.audio.add(a.dropouts()...)
	if !a.src.framing.Known && a.src.demuxerComplains() {
		d.audio.add(a.gapsWithoutFrames()...)
	}
	hasSharedOut := a.src.Format.Name == "avi" && d.audio.lacksAPart() // the holes have all that the header misses
	if a.tellsEnd() && !hasSharedOut {
		a.judgeEnd(d)
	}
}

// holesInMiddle returns what the breaks between the packets have cost.
func (a *audioRuler) holesInMiddle() (holes []hole) {
	for _, b := range a.src.framing.Breaks {
		var gaps []span
		for _, t := range a.tracks {
			if !t.crosses(b) {
				continue
			}
			gap := t.gapAt(b.From, b.To)
			isPaddedPause := b.MayBePadding || b.Zeros && !t.canHold(b.Bytes, gap.seconds())
			if isPaddedPause {
				gap = span{}
			}
			gaps = append(gaps, gap)
		}
		if len(gaps) == 0 {
			continue
		}
		// A break takes the same time from all streams. What one of them lacks beyond that is a pause.
		shortest := slices.MinFunc(gaps, func(x, y span) int { return cmp.Compare(x.seconds(), y.seconds()) })
		if shortest.seconds() > 0 && !a.videoCoversGap(b.From, b.To, shortest) {
			holes = append(holes, hole{span: shortest})
		}
	}
	return holes
}

// holesAtStart returns what the breaks before the first packet have cost.
func (a *audioRuler) holesAtStart() []hole {
	i := slices.IndexFunc(a.src.framing.Breaks, func(b framing.Break) bool {
		isHarmlessZeros := b.Zeros && !b.AfterZeros && !b.Interrupts
		mayBePadding := b.MayBePadding || isHarmlessZeros
		return b.To-b.Bytes <= a.first && !mayBePadding
	})
	if i < 0 || !a.tellsStart() {
		return nil
	}
	b := a.src.framing.Breaks[i]
	from := b.To - b.Bytes
	if from == 0 && (!b.Interrupts || b.Bytes < longestPacket) { // a device's own header
		return nil
	}
	seconds := float64(a.first-from) * a.byteSeconds
	if !a.src.isRecording() { // other containers count from 0, but the audio may also begin late
		seconds = min(2*seconds, a.start+a.src.Format.Start)
	}
	if seconds < shortestGap {
		return nil
	}
	return []hole{{span: span{0, seconds}}}
}

// dropouts returns what the lost packets of a transport stream have cost.
func (a *audioRuler) dropouts() (holes []hole) {
	for _, skip := range a.src.framing.Skips {
		i := slices.IndexFunc(a.tracks, func(t audioTrack) bool { return t.ID == fmt.Sprintf("%#x", skip.Stream) })
		if i < 0 {
			continue
		}
		gap := a.tracks[i].gapAt(skip.From, skip.To)
		// Counters also skip where two recordings are joined. The first may end inside a frame, but the second begins with a picture.
		isLoss := skip.MidFrame || skip.Interrupts && !a.hasKeyNear(skip.From, gap.To)
		if isLoss && gap.seconds() > 0 && !a.videoCoversGap(skip.From, skip.To, gap) {
			holes = append(holes, hole{span: gap, dropout: true})
		}
	}
	return holes
}

// hasKeyNear reports whether the first frame behind a place is a key frame at about some time.
func (a *audioRuler) hasKeyNear(at int64, time float64) bool {
	i := a.video.firstFrom(at)
	return i < len(a.video.packets) && a.video.packets[i].key && math.Abs(a.frameTime(i)-time) < interleaving
}

// gapsWithoutFrames returns the gaps for which the video stream has too few frames. Without a framing, nothing tells where the damage is.
func (a *audioRuler) gapsWithoutFrames() (holes []hole) {
	for _, t := range a.tracks {
		for i, behind := range t.runs[1:] {
			gap := span{t.runs[i].To, behind.From}
			if gap.seconds() > 0 && !a.videoCoversGap(t.runs[i].last, behind.first, gap) {
				holes = append(holes, hole{span: gap})
			}
		}
	}
	return holes
}

// holesInAVI shares the seconds that a stream lacks out among the breaks, as ruler.holesInAVI does.
func (a *audioRuler) holesInAVI() (holes []hole) {
	var breaks []framing.Break
	var bytes int64
	var needsAudio bool
	for _, b := range a.src.framing.Breaks {
		if b.To <= a.last {
			breaks = append(breaks, b)
			bytes += b.Bytes
			time := a.timeAt(a.tracks[0], b.From)
			needsAudio = needsAudio || !a.videoCoversGap(b.From, b.To, span{time, time})
		}
	}
	if !needsAudio {
		return nil
	}
	mayBeHarmless := !slices.ContainsFunc(breaks, func(b framing.Break) bool { return !b.Zeros && !b.HasAudio })
	var worst audioTrack
	var missing float64
	for _, t := range a.tracks {
		lacks := t.secondsInAVI() - t.played + a.listedInside(t, breaks)
		isFromPipe := t.secondsInAVI() == 0
		headerIsOff := isFromPipe || !a.src.framing.Cut && !t.canHold(bytes, lacks)
		switch {
		case headerIsOff && mayBeHarmless:
			lacks = 0
		case headerIsOff:
			lacks = float64(bytes) * a.byteSeconds
		}
		if lacks > missing {
			worst, missing = t, lacks
		}
	}
	if missing < shortestGap {
		return nil
	}
	timesAreCounted := len(worst.runs) == 1 && a.listedInside(worst, breaks) == 0 // and not taken from the index
	var earlier float64
	for _, b := range breaks {
		from := a.timeAt(worst, b.From) + earlier
		seconds := missing * float64(b.Bytes) / float64(bytes)
		holes = append(holes, hole{span: span{from, from + seconds}})
		if timesAreCounted {
			earlier += seconds
		}
	}
	return holes
}

// listedInside returns the seconds of a stream that lie inside breaks. If the streams of an AVI file are far apart, ffmpeg reads whatever is
// at the places in the index.
func (a *audioRuler) listedInside(t audioTrack, breaks []framing.Break) (seconds float64) {
	if len(t.runs) > 1 { // a parser has dropped those packets
		return 0
	}
	for _, b := range breaks {
		if !b.HasAudio {
			seconds += a.timeAt(t, b.To) - a.timeAt(t, b.To-b.Bytes)
		}
	}
	return seconds
}

// timeAt returns the time of a stream at about a place.
func (a *audioRuler) timeAt(t audioTrack, at int64) float64 {
	samples := a.src.tracks[t.Index].samples
	i := sort.Search(len(samples)-1, func(i int) bool { return samples[i].offset >= at })
	return firstKnown(samples[i].shown, 0) - a.src.Format.Start
}

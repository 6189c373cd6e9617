package video

import (
	"cmp"
	"slices"

	"lanjobs/task/video/framing"
)

// This file judges the end of a video whose audio goes on behind its last frame, or whose frames are few.

// goesOnBehind reports whether a break behind the last frame is one in the middle of the audio, which shows what it has cost.
func (a *audioRuler) goesOnBehind(b framing.Break) bool {
	hasNoTimes := a.src.Format.Name == "avi" && a.src.promisedSeconds() == 0
	return a.tellsEnd() && !hasNoTimes && b.To <= a.last
}

// isInterruptedBy reports whether a break has replaced the end of the audio. Any other may be padding, or a device's own data.
func (a *audioRuler) isInterruptedBy(b framing.Break) bool {
	if !a.tellsEnd() || b.To <= a.last || !a.lastsUntil(b) {
		return false
	}
	mayEndWithZeros := func(t audioTrack) bool { return !matches(`^(aac|e?ac3|opus|vorbis)$`, t.Codec) }
	zerosBeginInsideFrame := b.Zeros && b.AfterZeros
	return b.Interrupts || zerosBeginInsideFrame && !slices.ContainsFunc(a.tracks, mayEndWithZeros)
}

// judgeEnd finds out whether the end of the audio is missing.
func (a *audioRuler) judgeEnd(d *damage) {
	s := a.src
	i := slices.IndexFunc(s.framing.Breaks, func(b framing.Break) bool { return b.To > a.last })
	var tail framing.Break
	if i >= 0 {
		tail = s.framing.Breaks[i]
	}
	has, promised := a.promise()
	isInterrupted := s.framing.Interrupted || tail.Interrupts
	if isInterrupted && has+damageLimit.one <= promised {
		d.has = has
		d.promised = promised
		d.endsEarly = true
		return
	}
	if d.endsEarly || i < 0 || !a.isInterruptedBy(tail) {
		return
	}
	rest := span{a.end, a.end + float64(tail.Bytes)*a.byteSeconds}
	if promised > 0 && !s.isQuickTime() {
		rest.To = min(rest.To, promised-max(s.Format.Start, 0))
	}
	if rest.seconds() >= shortestGap {
		d.audio.add(hole{span: rest})
	}
}

// lastsUntil reports whether the audio has not ended by itself before a break.
func (a *audioRuler) lastsUntil(b framing.Break) bool {
	end := a.video.firstFrom(b.To - b.Bytes)
	framesBetween := end - a.video.firstFrom(a.last)
	return framesBetween <= 1 || a.frameTime(end-1) < a.end+interleaving
}

// promise returns the seconds that the file has, and those that its header names. The duration of the last picture does not count, because
// it is stored with its start and may last far beyond the place where the file is cut off.
func (a *audioRuler) promise() (has, promised float64) {
	s := a.src
	if s.Format.Name == "avi" {
		longest := slices.MaxFunc(a.tracks, func(x, y audioTrack) int { return cmp.Compare(x.secondsInAVI(), y.secondsInAVI()) })
		return longest.lastRun().To, longest.secondsInAVI()
	}
	has = max(a.end, a.lastFrameTime())
	return has + max(s.Format.Start, 0), s.promisedSeconds()
}

package measure

import (
	"bytes"
	"encoding/binary"
	"iter"

	"lanjobs/task/video/framing"
)

// This file knows MP4 and MOV (ISO/IEC 14496-12). A file is a row of boxes, and the box moov is the index of all frames.

// firstBoxes are those with which a file may begin.
var firstBoxes = []string{"ftyp", "moov", "mdat", "wide", "free", "skip"}

// maxIndexBytes bounds the memory. It is enough for a video of several days.
const maxIndexBytes = 256 << 20

// box is the data of a box. Whatever it lacks reads as zeros.
type box []byte

func (b box) uint32(at int64) int64 {
	if at+4 > int64(len(b)) {
		return 0
	}
	return int64(binary.BigEndian.Uint32(b[at:]))
}

func (b box) uint64(at int64) int64 { return (b.uint32(at)<<32 | b.uint32(at+4)) & (1<<62 - 1) }

func (b box) name(at int) string { return string(b[min(at, len(b)):min(at+4, len(b))]) }

// header returns the sizes of the header with which b begins, and of its whole box.
func (b box) header() (header, size int64) {
	if b.uint32(0) == 1 {
		return 16, b.uint64(8)
	}
	return 8, b.uint32(0)
}

// children returns the boxes of a name inside b.
func (b box) children(name string) (found []box) {
	for {
		header, size := b.header()
		if size < header || size > int64(len(b)) {
			return found
		}
		if b.name(4) == name {
			found = append(found, b[header:size])
		}
		b = b[size:]
	}
}

// child follows some names into b. It returns nil if there is no such box.
func (b box) child(path ...string) box {
	for _, name := range path {
		b = append(b.children(name), nil)[0]
	}
	return b
}

// isLong reports whether a box has version 1, whose dates and durations have 64 bits.
func (b box) isLong() bool { return b.uint32(0)>>24 == 1 }

// clock reads mvhd or mdhd.
func (b box) clock() (ticksPerSecond, duration float64) {
	if b.isLong() {
		return float64(b.uint32(20)), float64(b.uint64(24))
	}
	return float64(b.uint32(12)), float64(b.uint32(16))
}

// rows returns the places of the rows in a table whose number of rows is at a place. It leaves out those that the box lacks.
func (b box) rows(countAt, rowBytes int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		first := countAt + 4
		end := min(first+b.uint32(countAt)*rowBytes, int64(len(b)))
		for at := first; at+rowBytes <= end; at += rowBytes {
			if !yield(at) {
				return
			}
		}
	}
}

// index is what the box moov says.
type index struct {
	seconds    float64
	fragmented bool // further boxes list the frames
	tracks     []track
}

// track is a video or audio stream.
type track struct {
	isVideo        bool
	end, lastFrame float64 // as in Length
	tables         box     // stbl
}

func (f *File) readIndex() (index, Flaw) {
	for at := int64(0); at < f.size; {
		head := box(f.read(at, 16))
		header, size := head.header()
		switch {
		case size < header:
			return index{}, NoIndex
		case head.name(4) != "moov":
			at += size
		case size > f.size-at || size > maxIndexBytes:
			return index{}, NoIndex
		default:
			return parseIndex(f.read(at+header, size-header)), ""
		}
	}
	return index{}, NoIndex
}

func parseIndex(moov box) index {
	ticksPerSecond, duration := moov.child("mvhd").clock()
	x := index{seconds: duration / ticksPerSecond, fragmented: len(moov.children("mvex")) > 0}
	for _, trak := range moov.children("trak") {
		if kind := trak.child("mdia", "hdlr").name(8); kind == "vide" || kind == "soun" {
			t := parseTrack(trak, ticksPerSecond)
			t.isVideo = kind == "vide"
			x.tracks = append(x.tracks, t)
		}
	}
	return x
}

func parseTrack(trak box, ticksOfFile float64) track {
	t := track{tables: trak.child("mdia", "minf", "stbl")}
	ticksPerSecond, _ := trak.child("mdia", "mdhd").clock()
	if ticksPerSecond == 0 || ticksOfFile == 0 {
		return t
	}
	var lasts float64
	times := t.tables.child("stts")
	for at := range times.rows(4, 8) { // a number of frames, and the duration of each
		lasts = float64(times.uint32(at+4)) / ticksPerSecond
		t.end += float64(times.uint32(at)) * lasts
	}
	header := trak.child("tkhd")
	edited := header.uint32(20)
	if header.isLong() {
		edited = header.uint64(28)
	}
	if edited > 0 { // an edit list may hide frames
		t.end = min(t.end, float64(edited)/ticksOfFile)
	}
	t.lastFrame = max(t.end-lasts, 0)
	return t
}

func (x index) length() (l Length) {
	if x.fragmented {
		return l
	}
	l.Span = x.seconds
	for _, t := range x.tracks {
		if t.isVideo {
			l.AddVideo(t.end, t.lastFrame)
		} else {
			l.AddAudio(t.end)
		}
	}
	return l
}

// frame is the place of a frame of video or audio in the file.
type frame struct{ at, size int64 }

func (t track) frameCount() int64 { return t.tables.child("stsz").uint32(8) }

// frames returns the frames of a track, as far as its tables agree. They are stored in chunks, of which only the places are listed.
func (t track) frames() iter.Seq[frame] {
	sizes := t.tables.child("stsz")
	runs := t.tables.child("stsc")
	count := t.frameCount()
	places := t.tables.child("stco")
	placeBytes := int64(4)
	placeAt := box.uint32
	if places == nil {
		places = t.tables.child("co64")
		placeBytes = 8
		placeAt = box.uint64
	}
	return func(yield func(frame) bool) {
		const firstRun, runBytes, firstSize = 8, 12, 12
		var chunk, perChunk, n int64
		run := int64(firstRun) // it has the number of its first chunk, and the frames of each
		for row := range places.rows(4, placeBytes) {
			chunk++
			if runs.uint32(run) == chunk {
				perChunk = runs.uint32(run + 4)
				run += runBytes
			}
			at := placeAt(places, row)
			for range min(perChunk, count-n) {
				size := sizes.uint32(4) // of all frames, if they have only one
				if size == 0 {
					size = sizes.uint32(firstSize + 4*n)
				}
				if !yield(frame{at, size}) {
					return
				}
				at += size
				n++
			}
		}
	}
}

// codecs has ffprobe's names for the tags of the codecs that results usually have.
var codecs = map[string]string{"avc1": "h264", "avc3": "h264", "hvc1": "hevc", "hev1": "hevc", "av01": "av1", "vp09": "vp9", "mp4v": "mpeg4",
	"mp4a": "aac", "ac-3": "ac3", "ec-3": "eac3"}

func (t track) codec() string { return codecs[t.tables.child("stsd").name(12)] }

// Of a file up to smallBytes, all frames are looked at. Of a larger one, that many of each track, and the last one.
const (
	smallBytes   = 8 << 20
	framesToTest = 128
)

func (f *File) flawInFrames(x index) Flaw {
	for _, t := range x.tracks {
		if flaw := f.flawInTrack(t); flaw != "" {
			return flaw
		}
	}
	if x.length().Video == 0 {
		return NoVideo
	}
	return ""
}

func (f *File) flawInTrack(t track) Flaw {
	var gap, listed int64
	if f.size > smallBytes {
		gap = f.size / framesToTest
	}
	codec := t.codec()
	var tested []frame
	var last frame
	for k := range t.frames() {
		switch {
		case k.at == 0 || listed > f.size:
			return NoIndex
		case k.at+k.size > f.size:
			return CutOff
		}
		listed++
		if codec == "" || k.size < int64(len(framing.FrameHead{})) {
			continue
		}
		last = k
		if len(tested) == 0 || k.at >= tested[len(tested)-1].at+gap {
			tested = append(tested, k)
		}
	}
	switch {
	case listed < t.frameCount(), listed == 0 && t.end > 0:
		return NoIndex
	case len(tested) > 0 && f.hasBlankAmong(append(tested, last), codec):
		return HasBlanks
	}
	return ""
}

// hasBlankAmong reports whether zeros or other data have replaced one of the given frames.
func (f *File) hasBlankAmong(frames []frame, codec string) bool {
	headOf := func(k frame, offset int64) (head framing.FrameHead) {
		copy(head[:], f.read(k.at+offset, int64(len(head))))
		return head
	}
	isStoredAsUsual := headOf(frames[0], 0).BeginsLike(codec, frames[0].size)
	for _, k := range frames {
		head := headOf(k, 0)
		if head.IsBlank(codec) || isStoredAsUsual && !head.BeginsLike(codec, k.size) {
			return true
		}
	}
	last := frames[len(frames)-1]
	end := headOf(last, last.size-int64(len(framing.FrameHead{})))
	neverEndsWithZeros := codec == "h264" || codec == "hevc"
	return neverEndsWithZeros && bytes.Count(end[:], []byte{0}) == len(end)
}

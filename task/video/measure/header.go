package measure

import (
	"bytes"
	"encoding/binary"
	"math"
)

const week = 7 * 24 * 3600 // seconds; a header that claims more is not to be believed

// GuessSeconds returns the length that the file claims, or else one that follows from its size.
func (f *File) GuessSeconds() float64 {
	if seconds := f.secondsInHeader(); seconds > 0 {
		return seconds
	}
	return float64(f.size) / usualBytesPerSecond
}

// secondsInHeader returns 0 if the header has no length, or if its writer could not go back to correct it.
func (f *File) secondsInHeader() float64 {
	var seconds float64
	switch f.container {
	case quickTime:
		index, _ := f.readIndex()
		seconds = index.seconds
	case matroska:
		seconds = f.secondsOfMatroska()
	case avi: // the first stream has a scale, a rate and a length
		h := f.after("strh")
		little := binary.LittleEndian
		seconds = float64(little.Uint32(h[24:])) / float64(little.Uint32(h[28:])) * float64(little.Uint32(h[36:]))
	case flv: // a number in onMetaData
		seconds = math.Float64frombits(binary.BigEndian.Uint64(f.after("\x00\x08duration\x00")))
	case asf:
		seconds = f.secondsOfASF()
	}
	if seconds > 0 && seconds < week {
		return seconds
	}
	return 0
}

// after returns the bytes of the header that follow a mark, with zeros for what is missing.
func (f *File) after(mark string) []byte {
	const searched, returned = 8 << 10, 80
	_, rest, _ := bytes.Cut(f.head[:min(len(f.head), searched)], []byte(mark))
	data := make([]byte, returned)
	copy(data, rest)
	return data
}

func (f *File) secondsOfMatroska() float64 {
	size := f.after("\x18\x53\x80\x67") // of the element Segment
	sizeIsOpen := size[0] == 0xff || bytes.HasPrefix(size, []byte("\x01\xff\xff\xff\xff\xff\xff\xff"))
	if sizeIsOpen { // until it ends, ffmpeg has the length of its input in the header
		return 0
	}
	// The element Duration has milliseconds, in 8 or 4 bytes.
	long := math.Float64frombits(binary.BigEndian.Uint64(f.after("\x44\x89\x88")))
	if long > 0 {
		return long / 1000
	}
	return float64(math.Float32frombits(binary.BigEndian.Uint32(f.after("\x44\x89\x84")))) / 1000
}

func (f *File) secondsOfASF() float64 {
	const playsAt, prerollAt, flagsAt = 48, 64, 72 // in the object File Properties, behind its GUID
	h := f.after("\xa1\xdc\xab\x8c\x47\xa9\xcf\x11\x8e\xe4\x00\xc0\x0c\x20\x53\x65")
	isLive := h[flagsAt]&1 != 0
	if isLive {
		return 0
	}
	return float64(binary.LittleEndian.Uint64(h[playsAt:]))/1e7 - float64(binary.LittleEndian.Uint64(h[prerollAt:]))/1e3
}

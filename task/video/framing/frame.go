package framing

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// FrameHead is the start of a frame of video or audio.
type FrameHead [8]byte

// compressed lists codecs whose frames have a header. In others, zeros may be silence or black.
var compressed = []string{
	"h264", "hevc", "vvc", "av1", "vp8", "vp9", "mpeg1video", "mpeg2video", "mpeg4", "h263", "svq1", "svq3", "cinepak",
	"prores", "dnxhd", "cfhd", "mjpeg", "mjpegb", "jpeg2000", "png", "dvvideo", "qtrle", "hap",
	"aac", "ac3", "eac3", "mp2", "mp3", "dts", "flac", "alac", "opus",
}

// IsBlank reports whether zeros have replaced the start of a frame. codec is ffprobe's name.
func (h FrameHead) IsBlank(codec string) bool {
	return h == FrameHead{} && slices.Contains(compressed, codec)
}

// BeginsLike reports whether this can be the start of a frame of some size in MP4 or MOV. For an unknown codec, it can.
func (h FrameHead) BeginsLike(codec string, size int64) bool {
	hasStartCode := bytes.HasPrefix(h[:], startCode)
	switch codec {
	case "h264", "hevc": // the length of the first unit, and then a bit that is always 0
		length := int64(binary.BigEndian.Uint32(h[:]))
		return hasStartCode || length <= size-4 && h[4]&0x80 == 0
	case "mpeg1video", "mpeg2video", "mpeg4", "h263", "dnxhd":
		return h[0] == 0 && h[1] == 0
	case "dvvideo": // the ID of the first block
		return h[0]>>5 == 0 && h[1]>>4 == 0 && h[2] == 0
	case "prores":
		return string(h[4:]) == "icpf"
	case "mjpeg":
		return h[0] == 0xff && h[1] == 0xd8
	case "vp9": // the frame marker
		return h[0]>>6 == 2
	case "av1": // the forbidden bit, the highest bit of the type, and the reserved bit. Only padding and tile lists have such a type
		return h[0]&0xc1 == 0
	}
	return true
}

// IsUsualAudio reports whether a frame of audio begins as most encoders write it. A whole frame may begin otherwise, so this is only a
// reason to ask the decoder. For an unknown codec, it does.
func (h FrameHead) IsUsualAudio(codec string) bool {
	switch codec {
	case "aac", "alac": // three bits for the kind of the first element, and four for its number
		const firstSingle, firstPair = 0x00, 0x10
		element := h[0] >> 1
		return element == firstSingle || element == firstPair
	case "ac3", "eac3":
		return h[0] == 0x0b && h[1] == 0x77
	case "mp2", "mp3", "flac":
		return h[0] == 0xff && h[1]>>5 == 7
	case "dts":
		return string(h[:4]) == "\x7f\xfe\x80\x01"
	case "opus": // the packet has one frame
		return h[0]&3 == 0
	}
	return true
}

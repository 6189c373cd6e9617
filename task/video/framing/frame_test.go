package framing

import "testing"

func TestAFrameBeginsLikeItsCodec(t *testing.T) {
	garbage := FrameHead{0x5d, 0x13, 0xc7, 0x20, 0x9e, 0x41, 0x88, 0x02}
	for codec, head := range map[string]FrameHead{
		"h264":    {0, 0, 0, 96, 0x65},
		"hevc":    {0, 0, 1, 0x40, 0x01},
		"mpeg4":   {0, 0, 1, 0xb6},
		"prores":  {0, 0, 0, 100, 'i', 'c', 'p', 'f'},
		"dvvideo": {0x1f, 0x07, 0x00},
		"mjpeg":   {0xff, 0xd8},
		"vp9":     {0x82, 0x49, 0x83, 0x42},
		"av1":     {0x32, 0x10},
	} {
		if !head.BeginsLike(codec, 100) || garbage.BeginsLike(codec, 100) {
			t.Errorf("%s: a frame is refused, or garbage accepted", codec)
		}
	}
	if !garbage.BeginsLike("rawvideo", 100) {
		t.Error("a raw frame may begin with any bytes")
	}
}

func TestAFrameOfAudioBeginsAsUsual(t *testing.T) {
	garbage := FrameHead{0x5d, 0x13, 0xc7, 0x20, 0x9e, 0x41, 0x88, 0x02}
	for codec, head := range map[string]FrameHead{"aac": {0x21}, "alac": {}, "ac3": {0x0b, 0x77}, "mp3": {0xff, 0xfb}, "dts": {0x7f, 0xfe, 0x80, 1}, "opus": {0xfc}} {
		if !head.IsUsualAudio(codec) || garbage.IsUsualAudio(codec) {
			t.Errorf("%s: a frame is refused, or garbage accepted", codec)
		}
	}
}

package framing

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
)

const units = 100

// sample is a file with a header and some units of one size.
type sample struct {
	name, format string
	header       func(bodyBytes int) []byte
	unit         func(n int) []byte
}

func (s sample) bytes() []byte {
	var body []byte
	for n := range units {
		body = append(body, s.unit(n)...)
	}
	if s.header == nil {
		return body
	}
	return append(s.header(len(body)), body...)
}

// filled returns a unit whose data are zeros, but for the last byte.
func filled(head string, size int) []byte {
	unit := make([]byte, size)
	copy(unit, head)
	unit[size-1] = 1
	return unit
}

func transport(n int) []byte { return filled("\x47\x01\x00"+string(rune(0x10+n%16)), 188) }

func asfHeader(bodyBytes int) []byte {
	little := binary.LittleEndian
	properties, _ := binary.Append([]byte(guidFileProperties), little, fileProperties{Plays: 13e7, Preroll: 3000, PacketSize: 200})
	header := slices.Concat(little.AppendUint64(make([]byte, 16), uint64(24+len(properties))), properties)
	return slices.Concat(header, little.AppendUint64(make([]byte, 16), uint64(50+bodyBytes)), make([]byte, 26))
}

var samples = []sample{
	{"TS", "mpegts", nil, transport},
	{"M2TS", "mpegts", nil, func(n int) []byte { return append(make([]byte, 4), transport(n)...) }},
	{"VOB", "mpeg", nil, func(int) []byte {
		return append(filled("\x00\x00\x01\xba\x21", 12), filled("\x00\x00\x01\xe0\x00\xb6", 188)...)
	}},
	{"MKV", "matroska,webm",
		func(size int) []byte {
			return binary.BigEndian.AppendUint32([]byte("\x1a\x45\xdf\xa3\x80\x18\x53\x80\x67"), uint32(1<<28|size))
		},
		func(int) []byte { return filled("\x1f\x43\xb6\x75\xff\xa3\x40\xc0", 200) }},
	{"AVI", "avi",
		func(size int) []byte {
			return append(binary.LittleEndian.AppendUint32([]byte("RIFF"), uint32(4+size)), "AVI "...)
		},
		func(int) []byte { return filled("00dc\xbf", 200) }},
	{"FLV", "flv", func(int) []byte { return []byte("FLV\x01\x01\x00\x00\x00\x09\x00\x00\x00\x00") },
		func(int) []byte { return filled("\x09\x00\x00\xb9", 200) }},
	{"WMV", "asf", asfHeader, func(int) []byte { return filled(packetStart, 200) }},
	{"MP4", "mov,mp4,m4a,3gp,3g2,mj2", func(int) []byte { return []byte("\x00\x00\x00\x10moov\x00\x00\x00\x08mvex") },
		func(int) []byte { return filled("\x00\x00\x00\x08moof\x00\x00\x00\xc0mdat", 200) }},
}

func scan(t *testing.T, data []byte, format string) Report {
	t.Helper()
	report, err := Scan(bytes.NewReader(data), int64(len(data)), format)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func garbage(size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // it never fails
	return data
}

func TestZerosInsideUnitsAreNoDamage(t *testing.T) {
	for _, s := range samples {
		report := scan(t, s.bytes(), s.format)
		if !report.Known || report.Cut || len(report.Breaks)+len(report.Skips) > 0 {
			t.Errorf("%s: %+v", s.name, report)
		}
	}
}

func TestABreakIsFoundWhereItIs(t *testing.T) {
	const from, to, near = 5050, 9077, 400
	for _, s := range samples {
		for kind, instead := range map[string][]byte{"zeros": make([]byte, to-from), "garbage": garbage(to - from), "nothing": nil} {
			data := s.bytes()
			breaks := scan(t, slices.Concat(data[:from], instead, data[to:]), s.format).Breaks
			if len(breaks) != 1 {
				t.Errorf("%s with %s: %+v", s.name, kind, breaks)
				continue
			}
			b, end := breaks[0], int64(from+len(instead))
			covers := b.From <= from && b.To >= end && b.Bytes > 0
			if !covers || b.To-b.From > end-from+2*near || b.MayBePadding {
				t.Errorf("%s with %s: %+v", s.name, kind, b)
			}
		}
	}
}

func TestAnEndThatIsCutOffOrZeros(t *testing.T) {
	const at = 15_150
	for _, s := range samples {
		data := s.bytes()
		if report := scan(t, data[:at], s.format); !report.Cut || len(report.Breaks) > 0 {
			t.Errorf("%s, cut off: %+v", s.name, report)
		}
		clear(data[at:])
		if breaks := scan(t, data, s.format).Breaks; len(breaks) != 1 || breaks[0].MayBePadding {
			t.Errorf("%s, with zeros: %+v", s.name, breaks)
		}
	}
}

func TestOnlyAHeaderShowsACutBetweenUnits(t *testing.T) {
	for _, s := range samples {
		data := s.bytes()
		want := s.name == "MKV" || s.name == "AVI" || s.name == "WMV"
		if report := scan(t, data[:len(data)-len(s.unit(0))], s.format); report.Cut != want {
			t.Errorf("%s: %+v", s.name, report)
		}
	}
}

func TestZerosBehindAProperEndMayBePadding(t *testing.T) {
	ends := map[string][]byte{"TS": filled("\x47\x1f\xff\x10", 188), "M2TS": filled("time\x47\x01\x01\x30", 192), "VOB": {0, 0, 1, codeEnd}}
	for _, s := range samples {
		report := scan(t, slices.Concat(s.bytes(), ends[s.name], make([]byte, 4096)), s.format)
		if report.Cut || slices.ContainsFunc(report.Breaks, func(b Break) bool { return !b.MayBePadding }) {
			t.Errorf("%s: %+v", s.name, report)
		}
	}
	data := slices.Concat(samples[0].bytes(), ends["TS"], make([]byte, 20*188))
	if breaks := scan(t, data, "mpegts").Breaks; len(breaks) != 1 || breaks[0].MayBePadding {
		t.Errorf("zeros in the place of whole packets: %+v", breaks)
	}
}

func TestOnlyAnEndAmidTheDataInterruptsIt(t *testing.T) {
	cluster := slices.Concat([]byte("\x1f\x43\xb6\x75\x40\xc8"), filled("\xa3\xe2", 100), filled("\xa3\xe2", 100))
	tag := binary.BigEndian.AppendUint32(filled("\x08\x00\x00\xb9", 196), 196)
	for format, data := range map[string][]byte{
		"matroska,webm":           slices.Repeat(cluster, 3),
		"flv":                     slices.Concat([]byte("FLV\x01\x01\x00\x00\x00\x09\x00\x00\x00\x00"), slices.Repeat(tag, 3)),
		"mov,mp4,m4a,3gp,3g2,mj2": filled("\x00\x00\x00\x08moov\x00\x00\x02\x00mdat", 520),
	} {
		interrupts := func(data []byte) bool {
			report := scan(t, data, format)
			return report.Interrupted || slices.ContainsFunc(report.Breaks, func(b Break) bool { return b.Interrupts })
		}
		cut := data[:len(data)-150]
		if !interrupts(cut) || interrupts(data) || interrupts(slices.Concat(data, garbage(500))) {
			t.Errorf("%s: a cut is missed, or a whole file taken for one", format)
		}
		hasChain := format == "flv" || format == "matroska,webm"
		if hasChain && !interrupts(slices.Concat(cut, garbage(500))) {
			t.Errorf("%s: an overwritten end is missed", format)
		}
	}
}

func TestAClusterThatLacksWholeBlocksIsABreak(t *testing.T) {
	cluster := slices.Concat([]byte("\x1f\x43\xb6\x75\x40\xc8"), filled("\xa3\xe2", 100), filled("\xa3\xe2", 100))
	breaks := scan(t, slices.Concat(cluster[:106], cluster), "matroska,webm").Breaks
	if len(breaks) != 1 || breaks[0].To != 106 {
		t.Errorf("%+v", breaks)
	}
}

func TestATransportStreamShowsAnUnfinishedFrameOfAudio(t *testing.T) {
	begin := filled("\x47\x41\x00\x10\x00\x00\x01\xc0\x03\x92", 188) // of five packets
	frame := slices.Concat(begin, transport(1), transport(2), transport(3), transport(4))
	for packets, want := range map[int]bool{5: false, 9: true} {
		data := slices.Concat(frame, frame)[:packets*188]
		breaks := scan(t, slices.Concat(data, make([]byte, 1880)), "mpegts").Breaks
		skips := scan(t, slices.Concat(data, frame), "mpegts").Skips
		if breaks[0].Interrupts != want || skips[len(skips)-1].Interrupts != want {
			t.Errorf("after %d packets: %+v, %+v", packets, breaks, skips)
		}
	}
}

func TestLostPacketsShowInTheCounter(t *testing.T) {
	announced := filled("\x47\x01\x00\x39\x01\x80", 188)
	data := slices.Concat(transport(0), transport(1), transport(1), transport(5), transport(6), announced, transport(10))
	want := []Skip{{From: 2 * 188, To: 3 * 188, Stream: 0x100, MidFrame: true}}
	if got := scan(t, data, "mpegts").Skips; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestDataBehindAnOrdinaryMP4IsNoDamage(t *testing.T) {
	data := append(filled("\x00\x00\x00\x10moov\x00\x00\x00\x08trak\x00\x00\x00\xb8mdat", 200), garbage(5000)...)
	if report := scan(t, data, "mov,mp4,m4a,3gp,3g2,mj2"); report.Cut || len(report.Breaks) > 0 {
		t.Errorf("%+v", report)
	}
}

func TestTheLengthOfASFLacksThePreroll(t *testing.T) {
	if got := scan(t, asfHeader(0), "asf").Seconds; got != 10 {
		t.Errorf("got %v seconds", got)
	}
}

type unreadable struct{}

func (unreadable) ReadAt([]byte, int64) (int, error) { return 0, os.ErrDeadlineExceeded }

func TestAReadErrorIsNoFinding(t *testing.T) {
	if _, err := Scan(unreadable{}, 1000, "flv"); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

func FuzzScanStaysInsideTheFile(f *testing.F) {
	for i, s := range samples {
		f.Add(slices.Concat(s.bytes()[:700], garbage(300), s.bytes()[1000:2400]), uint8(i))
	}
	f.Fuzz(func(t *testing.T, data []byte, kind uint8) {
		for _, b := range scan(t, data, samples[int(kind)%len(samples)].format).Breaks {
			if b.From < 0 || b.Bytes <= 0 || b.From > b.To-b.Bytes || b.To > int64(len(data)) {
				t.Errorf("%+v in %d bytes", b, len(data))
			}
		}
	})
}

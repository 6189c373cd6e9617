package framing

import (
	"bytes"
	"encoding/binary"
)

// This file knows the two containers of ISO/IEC 13818-1: the transport stream (TS, M2TS) and the program stream (MPG, VOB).

// packetLayout is a way to store the 188 bytes of a transport packet.
type packetLayout struct{ size, prefix int64 }

// M2TS puts a time before each packet, and some receivers put a checksum behind it.
var packetLayouts = []packetLayout{{188, 0}, {192, 4}, {204, 0}}

func (l packetLayout) next(head []byte) int64 {
	const syncByte = 0x47
	if head[l.prefix] != syncByte {
		return 0
	}
	return l.size
}

func findPacketLayout(f *file) (packetLayout, bool) {
	for at := range f.size {
		for _, l := range packetLayouts {
			if l.next(f.head(at)) > 0 && f.hasChain(grammar{next: l.next}, at) {
				return l, true
			}
		}
	}
	return packetLayout{}, false
}

func scanTransportStream(f *file) Report {
	layout, found := findPacketLayout(f)
	if !found {
		return Report{}
	}
	c := counters{latest: map[uint16]counted{}}
	report := f.follow(grammar{
		next:      layout.next,
		packet:    layout.size,
		visit:     func(at int64, head []byte) { c.count(at, transportPacket(head[layout.prefix:])) },
		isPadding: func(last []byte) bool { return transportPacket(last[layout.prefix:]).mayBeLast() },
	})
	report.Skips = c.skips
	return report
}

// transportPacket begins with the sync byte.
type transportPacket []byte

func (p transportPacket) stream() uint16      { return binary.BigEndian.Uint16(p[1:]) & 0x1fff }
func (p transportPacket) isFiller() bool      { return p.stream() == 0x1fff }
func (p transportPacket) beginsFrame() bool   { return p[1]&0x40 != 0 }
func (p transportPacket) hasAdaptation() bool { return p[3]&0x20 != 0 }
func (p transportPacket) hasPayload() bool    { return p[3]&0x10 != 0 }
func (p transportPacket) number() byte        { return p[3] & 0x0f }

// announcesJump reports whether the sender has restarted its counter or its clock on purpose.
func (p transportPacket) announcesJump() bool { return p.hasAdaptation() && p[4] > 0 && p[5]&0x80 != 0 }

// mayBeLast reports whether a whole stream can end with this packet. The last packet of a frame or a table is filled up.
func (p transportPacket) mayBeLast() bool { return p.isFiller() || p.hasAdaptation() || p[187] == 0xff }

// counters checks the continuity counter of each stream.
type counters struct {
	latest map[uint16]counted
	skips  []Skip
}

type counted struct {
	at     int64
	number byte
}

// maxSkips bounds the memory for a file whose counters are nonsense. Later skips are not reported.
const maxSkips = 100_000

func (c *counters) count(at int64, p transportPacket) {
	if p.isFiller() || !p.hasPayload() {
		return
	}
	before, seen := c.latest[p.stream()]
	c.latest[p.stream()] = counted{at, p.number()}
	step := (p.number() - before.number) & 0x0f // 0 for a packet that is sent twice
	skips := seen && step > 1 && !p.announcesJump()
	if skips && len(c.skips) < maxSkips {
		c.skips = append(c.skips, Skip{From: before.at, To: at, MidFrame: !p.beginsFrame()})
	}
}

// The codes behind the start code of a program stream. All codes above codePack are followed by a length.
const (
	codeEnd     = 0xb9
	codePack    = 0xba
	codePadding = 0xbe
)

var startCode = []byte{0, 0, 1}

func nextInProgramStream(head []byte) int64 {
	code := head[3]
	switch {
	case !bytes.HasPrefix(head, startCode) || code < codeEnd:
		return 0
	case code == codeEnd:
		return 4
	case code == codePack && head[4]>>6 == 1: // MPEG-2
		return 14 + int64(head[13]&7)
	case code == codePack:
		return 12
	}
	return 6 + int64(binary.BigEndian.Uint16(head[4:]))
}

// endsProgramStream reports whether a whole stream can end with this unit: the end code, or the padding that fills up the last pack.
func endsProgramStream(last []byte) bool {
	return last[3] == codeEnd || last[3] == codePadding && last[len(last)-1] == 0xff
}

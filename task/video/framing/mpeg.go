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
	c := counters{file: f, latest: map[uint16]counted{}}
	packetAt := func(at int64) transportPacket { return f.peek(at+layout.prefix, 188) }
	report := f.follow(grammar{
		next:      layout.next,
		packet:    layout.size,
		visit:     func(at int64, head []byte) { c.count(at, layout.prefix, transportPacket(head[layout.prefix:])) },
		needsMore: func(last, _ int64) bool { return c.unfinished > 0 || packetAt(last).isSpoiledTable() },
		isPadding: func(last []byte) bool { return transportPacket(last[layout.prefix:]).mayBeLast() },
	})
	report.Skips = c.skips
	for i, b := range report.Breaks {
		report.Breaks[i].AfterZeros = b.AfterZeros && !packetAt(b.From).isFiller() // a filler may hold anything
	}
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

// headerBytes returns the size of all that is before the payload.
func (p transportPacket) headerBytes() int64 {
	if p.hasAdaptation() {
		return 5 + int64(p[4])
	}
	return 4
}

// announcesJump reports whether the sender has restarted its counter or its clock on purpose.
func (p transportPacket) announcesJump() bool { return p.hasAdaptation() && p[4] > 0 && p[5]&0x80 != 0 }

// mayBeLast reports whether a whole stream can end with this packet. The last packet of a frame or a table is filled up.
func (p transportPacket) mayBeLast() bool { return p.isFiller() || p.hasAdaptation() || p[187] == 0xff }

// isSpoiledTable reports whether a packet begins a table that ends inside it, and the stuffing behind that table stops too soon.
func (p transportPacket) isSpoiledTable() bool {
	const tableAt, stuffing = 5, 0xff
	beginsTable := p.beginsFrame() && !p.isFiller() && !p.hasAdaptation() && p[4] == 0 && !bytes.HasPrefix(p[4:], startCode)
	end := tableAt + 3 + int(binary.BigEndian.Uint16(p[tableAt+1:])&0xfff)
	return beginsTable && end < len(p) && p[end] == stuffing && p[len(p)-1] != stuffing
}

// counters checks the continuity counter of each stream, and the sizes of its frames.
type counters struct {
	file       *file
	latest     map[uint16]counted
	skips      []Skip
	unfinished int // the streams that owe bytes
}

type counted struct {
	at     int64
	number byte
	owes   int64 // the bytes that the frame still lacks, if its header names a size
}

// maxSkips bounds the memory for a file whose counters are nonsense. Later skips are not reported.
const maxSkips = 100_000

func (c *counters) count(at, prefix int64, p transportPacket) {
	if p.isFiller() || !p.hasPayload() {
		return
	}
	before, seen := c.latest[p.stream()]
	step := (p.number() - before.number) & 0x0f // 0 for a packet that is sent twice
	skips := seen && step > 1 && !p.announcesJump()
	if skips && len(c.skips) < maxSkips {
		c.skips = append(c.skips, Skip{From: before.at, To: at, Stream: p.stream(), MidFrame: !p.beginsFrame(), Interrupts: before.owes > 0})
	}
	stream, header := p.stream(), p.headerBytes()
	now := counted{at, p.number(), before.owes}
	if p.beginsFrame() {
		now.owes = frameBytes(c.file.head(at + prefix + header)) // p is invalid after this
	}
	now.owes = max(now.owes-(188-header), 0)
	c.latest[stream] = now
	c.unfinished += int(min(now.owes, 1) - min(before.owes, 1))
}

// frameBytes returns the size of the PES packet that begins with head, or 0 for a table and for video of an open size.
func frameBytes(head []byte) int64 {
	size := int64(binary.BigEndian.Uint16(head[4:]))
	if !bytes.HasPrefix(head, startCode) || size == 0 {
		return 0
	}
	return 6 + size
}

// The codes behind the start code of a program stream. All codes above codePack are followed by a length.
const (
	codeEnd     = 0xb9
	codePack    = 0xba
	codePadding = 0xbe
)

var startCode = []byte{0, 0, 1}

func scanProgramStream(f *file) Report {
	const sector, behindAudio = 2324, 20 // a Video CD has empty sectors, and zeros behind each packet of audio
	report := f.follow(grammar{next: nextInProgramStream, isPadding: endsProgramStream})
	for i, b := range report.Breaks {
		fitsVideoCD := b.Bytes%sector == 0 || b.Bytes%sector == behindAudio
		if b.Zeros && fitsVideoCD && b.To < f.size {
			report.Breaks[i].MayBePadding = true
		}
	}
	return report
}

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

package framing

import (
	"bytes"
	"encoding/binary"
)

// This file knows ASF (WMV). It has a header object, and then a data object with packets of one size. An object begins with a GUID and its size.

const (
	guidFileProperties = "\xa1\xdc\xab\x8c\x47\xa9\xcf\x11\x8e\xe4\x00\xc0\x0c\x20\x53\x65"
	// packetStart is the error correction data with which nearly all programs begin a packet.
	packetStart = "\x82\x00\x00"
)

// fileProperties is the object of that name, behind its GUID.
type fileProperties struct {
	Size                    uint64
	ID                      [16]byte
	FileSize, Date, Packets uint64
	Plays, Sends            uint64 // in units of 100 ns
	Preroll                 uint64 // in milliseconds; it is part of Plays
	Flags                   uint32
	PacketSize              uint32
}

func (p fileProperties) isLive() bool { return p.Flags&1 != 0 }

func scanASF(f *file) Report {
	const sizeAt, dataHeaderBytes, maxHeaderBytes = 16, 50, 16 << 20
	headerBytes := int64(binary.LittleEndian.Uint64(f.head(sizeAt)))
	if headerBytes < 0 || headerBytes > maxHeaderBytes {
		return Report{}
	}
	_, object, _ := bytes.Cut(f.peek(0, headerBytes), []byte(guidFileProperties))
	var p fileProperties
	if _, err := binary.Decode(object, binary.LittleEndian, &p); err != nil {
		return Report{}
	}
	g := grammar{start: headerBytes + dataHeaderBytes, packet: int64(p.PacketSize)}
	g.next = func(head []byte) int64 {
		if string(head[:len(packetStart)]) != packetStart {
			return 0
		}
		return g.packet
	}
	if p.isLive() { // the header has neither the size nor the length
		return f.follow(g)
	}
	g.end = headerBytes + int64(binary.LittleEndian.Uint64(f.head(headerBytes+sizeAt)))
	g.needsMore = func(_, end int64) bool { return end < g.end }
	report := f.follow(g)
	report.Seconds = float64(p.Plays)/1e7 - float64(p.Preroll)/1e3
	return report
}

package framing

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
)

// This file knows Matroska (RFC 9559), of which WebM is a kind. An element has an ID, a size and its data.

// The chain enters these two elements.
const (
	idSegment = 0x18538067
	idCluster = 0x1f43b675
)

// isSkipped reports whether an element may be beside a cluster or inside one.
func isSkipped(id uint64) bool {
	switch id {
	case 0x1a45dfa3, 0xec, 0xbf: // EBML, Void, CRC-32
	case 0x114d9b74, 0x1549a966, 0x1654ae6b, 0x1c53bb6b: // SeekHead, Info, Tracks, Cues
	case 0x1941a469, 0x1043a770, 0x1254c367: // Attachments, Chapters, Tags
	case 0xe7, 0xa7, 0xab, 0x5854: // Timestamp, Position, PrevSize, SilentTracks
	case 0xa3, 0xa0: // SimpleBlock, BlockGroup
	default:
		return false
	}
	return true
}

type element struct {
	id           uint64 // 0 if there is no element
	header, size int64
	sizeIsOpen   bool // as in a live recording
}

func readElement(head []byte) element {
	// The leading zeros of a number say how many more bytes it has.
	width := func(first byte) int { return bits.LeadingZeros8(first) + 1 }
	idBytes := width(head[0])
	if idBytes > 4 || head[idBytes] == 0 {
		return element{}
	}
	sizeBytes := width(head[idBytes])
	largest := uint64(1)<<(7*sizeBytes) - 1
	size := binary.BigEndian.Uint64(head[idBytes:]) >> (64 - 8*sizeBytes) & largest
	id := binary.BigEndian.Uint64(head) >> (64 - 8*idBytes)
	return element{id: id, header: int64(idBytes + sizeBytes), size: int64(size), sizeIsOpen: size == largest}
}

func nextElement(head []byte) int64 {
	e := readElement(head)
	switch {
	case e.id == idSegment || e.id == idCluster:
		return e.header
	case isSkipped(e.id):
		return e.header + e.size
	}
	return 0
}

func scanMatroska(f *file) Report {
	var endOfCluster int64 // as its header names it
	var shortClusters []Break
	report := f.follow(grammar{
		next: nextElement,
		end:  endOfSegment(f),
		visit: func(at int64, head []byte) {
			e := readElement(head)
			if e.id != idCluster {
				return
			}
			// Bytes are cut out. If the blocks before and behind them fit together by chance, the times jump only here.
			if at < endOfCluster {
				shortClusters = append(shortClusters, Break{From: at - 1, To: at, Bytes: 1})
			}
			endOfCluster = 0
			if !e.sizeIsOpen {
				endOfCluster = at + e.header + e.size
			}
		},
		needsMore: func(_, end int64) bool { return end < endOfCluster },
	})
	report.Breaks = append(report.Breaks, shortClusters...)
	slices.SortStableFunc(report.Breaks, func(a, b Break) int { return cmp.Compare(a.To, b.To) })
	return report
}

// endOfSegment returns the end that the header names, or 0.
func endOfSegment(f *file) int64 {
	at := nextElement(f.head(0))
	segment := readElement(f.head(at))
	if segment.id != idSegment || segment.sizeIsOpen || segment.size == 0 {
		return 0
	}
	return at + segment.header + segment.size
}

package framing

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file knows the containers whose units have a type and a size at fixed places: AVI, MP4 and FLV.

// isName reports whether four bytes can name a chunk or a box.
func isName(name []byte) bool {
	for _, c := range name {
		isLetter := c < utf8.RuneSelf && unicode.IsLetter(rune(c))
		isDigit := '0' <= c && c <= '9'
		if !isLetter && !isDigit && c != ' ' {
			return false
		}
	}
	return true
}

func scanAVI(f *file) Report {
	var endOfData int64 // as the header of the list movi names it
	report := f.follow(grammar{
		next: nextChunk,
		end:  endOfRIFF(f),
		visit: func(at int64, head []byte) {
			size := int64(binary.LittleEndian.Uint32(head[4:]))
			if string(head[:4]) == "LIST" && string(head[8:12]) == "movi" && size < math.MaxUint32 {
				endOfData = at + 8 + size
			}
		},
		needsMore: func(_, end int64) bool { return end < endOfData },
	})
	for i, b := range report.Breaks {
		report.Breaks[i].HasAudio = !b.Zeros && f.hasAudioChunk(b.To-b.Bytes, b.To)
	}
	return report
}

// hasAudioChunk reports whether a chunk with a name such as 01wb begins between two places.
func (f *file) hasAudioChunk(from, to int64) bool {
	const largest = 1 << 20
	for at := from; at < to; at++ {
		head := f.head(at)
		if head[0] == '0' && string(head[2:4]) == "wb" && binary.LittleEndian.Uint32(head[4:]) < largest {
			return true
		}
	}
	return false
}

// nextChunk enters the lists of an AVI file, and skips its other chunks.
func nextChunk(head []byte) int64 {
	name := head[:4]
	size := int64(binary.LittleEndian.Uint32(head[4:]))
	switch {
	case !isName(name):
		return 0
	case string(name) == "RIFF" || string(name) == "LIST":
		return 12
	}
	return 8 + size + size%2
}

// endOfRIFF returns the end that the headers of an AVI file name, or 0. A large file has one header for each gigabyte.
func endOfRIFF(f *file) (end int64) {
	for string(f.head(end)[:4]) == "RIFF" {
		size := int64(binary.LittleEndian.Uint32(f.head(end)[4:]))
		if size == 0 || size == math.MaxUint32 { // the program could not go back to write it
			return 0
		}
		end += 8 + size
	}
	return end
}

// scanBoxes looks for breaks in an MP4 file only if it is in fragments. Any other has an index of all frames, and cameras append data to it.
func scanBoxes(f *file) Report {
	index, end := f.findBox("moov", 0, f.size)
	if _, extendsTo := f.findBox("mvex", index, end); extendsTo == 0 {
		return Report{Interrupted: f.endsInsideData()}
	}
	return f.follow(grammar{next: nextBox})
}

// endsInsideData reports whether an MP4 file ends inside the box that holds its frames.
func (f *file) endsInsideData() bool {
	for at := int64(0); at < f.size; {
		head := f.head(at)
		size := boxSize(head)
		if size <= 0 {
			break
		}
		if size > f.size-at {
			return string(head[4:8]) == "mdat"
		}
		at += size
	}
	return false
}

// findBox returns where the data of a box begin and end, or zeros if it is not among the boxes between two places.
func (f *file) findBox(name string, at, end int64) (from, to int64) {
	for at < end {
		head := f.head(at)
		size := boxSize(head)
		if size <= 0 || size > end-at {
			break
		}
		if string(head[4:8]) == name {
			return at + 8, at + size
		}
		at += size
	}
	return 0, 0
}

// boxNames has the boxes that may be at the top of a fragmented file.
var boxNames = strings.Fields("moof mdat ftyp styp moov mfra sidx ssix prft emsg pdin meta udta uuid free skip wide")

func nextBox(head []byte) int64 {
	name := head[4:8]
	if !isName(name) || !slices.Contains(boxNames, string(name)) {
		return 0
	}
	return boxSize(head)
}

func boxSize(head []byte) int64 {
	size := int64(binary.BigEndian.Uint32(head))
	switch size {
	case 0:
		return toTheEnd
	case 1:
		size = int64(binary.BigEndian.Uint64(head[8:]))
	}
	if size < 8 {
		return 0
	}
	return size
}

func scanFLV(f *file) Report {
	const sizeBytes = 4
	repeatsSize := func(tag, end int64) bool {
		return end >= sizeBytes && int64(binary.BigEndian.Uint32(f.peek(end-sizeBytes, sizeBytes))) == end-tag-sizeBytes
	}
	first := nextTag(f.head(0))
	writesSizes := repeatsSize(first, first+nextTag(f.head(first))) // some programs get them all wrong
	return f.follow(grammar{next: nextTag, needsMore: func(last, end int64) bool {
		isOverwritten := writesSizes && last > 0 && !repeatsSize(last, end)
		return isOverwritten || nextTag(f.peek(end, headBytes)) > f.size-end
	}})
}

// nextTag skips the header or a tag of an FLV file, and the four bytes behind it that repeat its size.
func nextTag(head []byte) int64 {
	const audio, video, script = 8, 9, 18
	kind := head[0]
	hasKnownKind := kind == audio || kind == video || kind == script
	isTag := hasKnownKind && isZeros(head[8:11])
	switch {
	case isTag:
		return 11 + int64(binary.BigEndian.Uint32(head)&0xffffff) + 4
	case string(head[:4]) == "FLV\x01":
		return int64(binary.BigEndian.Uint32(head[5:])) + 4
	}
	return 0
}

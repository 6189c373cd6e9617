package nodeadmin

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// This file is a stored format. The key of a backup is derived from the text that it finds in a passphrase file, so each file must give the
// same text for ever. That is why it shares no code with plaintext.Decode.

// text returns the content as UTF-8 without a byte-order mark. It reports false if the content is neither UTF-8 nor UTF-16.
func (p passphrase) text() (string, bool) {
	switch {
	case bytes.HasPrefix(p, []byte{0xff, 0xfe}):
		return fromUTF16(p[2:], binary.LittleEndian)
	case bytes.HasPrefix(p, []byte{0xfe, 0xff}):
		return fromUTF16(p[2:], binary.BigEndian)
	case looksLikeUTF16(codeUnits(p, binary.LittleEndian)):
		return fromUTF16(p, binary.LittleEndian)
	case looksLikeUTF16(codeUnits(p, binary.BigEndian)):
		return fromUTF16(p, binary.BigEndian)
	}
	return strings.TrimPrefix(string(p), "\uFEFF"), utf8.Valid(p)
}

// codeUnits reads data as UTF-16. It ignores an odd last byte.
func codeUnits(data []byte, order binary.ByteOrder) []uint16 {
	units := make([]uint16, len(data)/2)
	for i := range units {
		units[i] = order.Uint16(data[2*i:])
	}
	return units
}

// looksLikeUTF16 recognises UTF-16 without a byte-order mark: of at least 4 code units, the first and over 60% of all are ASCII.
func looksLikeUTF16(units []uint16) bool {
	isASCII := func(unit uint16) bool { return unit > 0 && unit < utf8.RuneSelf }
	ascii := 0
	for _, unit := range units {
		if isASCII(unit) {
			ascii++
		}
	}
	return len(units) >= 4 && isASCII(units[0]) && 5*ascii > 3*len(units)
}

// fromUTF16 reports false for an odd length, for half a surrogate pair, and for a last line of single bytes that a shell has appended.
func fromUTF16(data []byte, order binary.ByteOrder) (string, bool) {
	units := codeUnits(data, order)
	runes := utf16.Decode(units)
	n := len(data)
	isWhole := n%2 == 0 && slices.Equal(utf16.Encode(runes), units)
	endsWithByteLine := order == binary.LittleEndian && n >= 4 && data[n-1] == '\n' && data[n-3] > ' '
	return string(runes), isWhole && !endsWithByteLine
}

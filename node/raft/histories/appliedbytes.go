package histories

import (
	"encoding/binary"
	"hash/crc32"

	"lanjobs/transport"
)

// This file converts the record of applied commands to and from the bytes of the file raft/applied. Each command overwrites that file
// without a sync, so a checksum must show whether it is whole.

// recordHead is the beginning of a stored record. The terms and a CRC-32 follow.
type recordHead struct {
	Last  transport.Point
	Since uint64
	Terms uint8
}

var byteOrder = binary.LittleEndian

// encodeTerms returns the bytes of the terms, for encode. The terms rarely change, so the caller keeps these bytes.
func encodeTerms(terms []transport.TermStart) []byte {
	data, _ := binary.Append(nil, byteOrder, terms) // it fails only for types without a fixed size
	return data
}

// encode appends a record to an empty buffer.
func encode(buffer []byte, a transport.Applied, terms []byte) []byte {
	head := recordHead{Last: a.Last, Since: a.Since, Terms: uint8(len(a.Terms))}
	data, _ := binary.Append(buffer, byteOrder, head)
	data = append(data, terms...)
	return byteOrder.AppendUint32(data, crc32.ChecksumIEEE(data))
}

// decode returns an empty record if the data is damaged. It ignores what an earlier, longer record has left behind.
func decode(data []byte) transport.Applied {
	var head recordHead
	headSize, _ := binary.Decode(data, byteOrder, &head) // the checksum also finds data that is too short
	terms := make([]transport.TermStart, head.Terms)
	termsSize, _ := binary.Decode(data[headSize:], byteOrder, terms)
	end := headSize + termsSize
	hasChecksum := len(data) >= end+crc32.Size
	isWhole := hasChecksum && byteOrder.Uint32(data[end:]) == crc32.ChecksumIEEE(data[:end])
	if !isWhole {
		return transport.Applied{}
	}
	return transport.Applied{Last: head.Last, Since: head.Since, Terms: terms}
}

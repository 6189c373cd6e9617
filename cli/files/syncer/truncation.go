package syncer

import (
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"strconv"
	"strings"

	"lanjobs/task"
)

// An interrupted copy of a library leaves the start of a source, and some formats do not show that. This file compares a source with what
// it has been before. A new recording under the same name has another start.

// headSample is the size of a source and the CRC of its first bytes, which a verdict stores to detect truncation. The zero value means unknown.
type headSample struct {
	size  int64
	start uint32 // the checksum of its first bytes
}

const headSampleBytes = 4 << 10

// sampleHead reads the start of the file at path, and returns its headSample with the given size, or the zero value if the file cannot be read.
func sampleHead(path string, size int64) headSample {
	file, err := os.Open(path)
	if err != nil {
		return headSample{}
	}
	defer file.Close()
	start, err := io.ReadAll(io.LimitReader(file, headSampleBytes))
	if err != nil {
		return headSample{}
	}
	return headSample{size: size, start: crc32.ChecksumIEEE(start)}
}

// doubtSince returns a CutSource doubt if the source starts as it did in earlier but is smaller now, and no doubt otherwise.
func (o headSample) doubtSince(earlier headSample) Doubt {
	hasShrunk := o.size > 0 && o.start == earlier.start && o.size < earlier.size
	if !hasShrunk {
		return Doubt{}
	}
	return Doubt{CutSource, fmt.Sprintf("begins as before, but has only %s of %s, so it may be cut off", task.Bytes(o.size), task.Bytes(earlier.size))}
}

// String returns "/SIZE/START", or "" for the zero value.
func (o headSample) String() string {
	if o.size == 0 {
		return ""
	}
	return "/" + strconv.FormatInt(o.size, 36) + "/" + strconv.FormatUint(uint64(o.start), 36)
}

// parseHeadSample reads "SIZE/START". It returns the zero value for any other text.
func parseHeadSample(text string) headSample {
	sizeText, startText, hasBoth := strings.Cut(text, "/")
	if !hasBoth {
		return headSample{}
	}
	size, sizeErr := strconv.ParseInt(sizeText, 36, 64)
	start, startErr := strconv.ParseUint(startText, 36, 32)
	if sizeErr != nil || startErr != nil {
		return headSample{}
	}
	return headSample{size: size, start: uint32(start)}
}

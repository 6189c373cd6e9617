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

// outline is what a verdict remembers of a source. The zero value says nothing.
type outline struct {
	size  int64
	start uint32 // the checksum of its first bytes
}

const outlineBytes = 4 << 10

func outlineOf(path string, size int64) outline {
	file, err := os.Open(path)
	if err != nil {
		return outline{}
	}
	defer file.Close()
	start, err := io.ReadAll(io.LimitReader(file, outlineBytes))
	if err != nil {
		return outline{}
	}
	return outline{size: size, start: crc32.ChecksumIEEE(start)}
}

// doubtSince returns a doubt if a source looks like the first part of what it has been.
func (o outline) doubtSince(earlier outline) Doubt {
	hasShrunk := o.size > 0 && o.start == earlier.start && o.size < earlier.size
	if !hasShrunk {
		return Doubt{}
	}
	return Doubt{CutSource, fmt.Sprintf("begins as before, but has only %s of %s, so it may be cut off", task.Bytes(o.size), task.Bytes(earlier.size))}
}

// String returns "/SIZE/START", or "" for the zero value.
func (o outline) String() string {
	if o.size == 0 {
		return ""
	}
	return "/" + strconv.FormatInt(o.size, 36) + "/" + strconv.FormatUint(uint64(o.start), 36)
}

// parseOutline reads "SIZE/START". It returns the zero value for any other text.
func parseOutline(text string) outline {
	sizeText, startText, hasBoth := strings.Cut(text, "/")
	if !hasBoth {
		return outline{}
	}
	size, sizeErr := strconv.ParseInt(sizeText, 36, 64)
	start, startErr := strconv.ParseUint(startText, 36, 32)
	if sizeErr != nil || startErr != nil {
		return outline{}
	}
	return outline{size: size, start: uint32(start)}
}

package receipts

import (
	"context"
	"fmt"
	"slices"

	"lanjobs/cli/files/syncer"
)

// Sources is a fingerprint of the files of one item, without their names. The zero value stands for no files.
type Sources struct {
	Count int    `json:"count"`
	Bytes int64  `json:"bytes"`
	Dates string `json:"dates,omitempty"` // a hash of their sizes and dates; "" if they may have been edited
	Sums  string `json:"sums,omitempty"`  // a hash of their contents; "" if they were not read
}

// Outdated returns the fingerprint for sources that are missing, or had changed by the time of the delivery. It always compares as Changed.
func Outdated() Sources { return Sources{Count: -1} }

// maxHashedBytes is the total size up to which contents are hashed: reading that much takes hardly longer than a stat.
const maxHashedBytes = 1 << 20

// SourcesAt returns the fingerprint of some files as they are now.
func SourcesAt(ctx context.Context, paths []string) Sources {
	paths = slices.Compact(slices.Sorted(slices.Values(paths)))
	if len(paths) == 0 {
		return Sources{}
	}
	s := Sources{Count: len(paths)}
	var dates, sums []string
	for _, path := range paths {
		stamp, err := syncer.StampOfSource(path)
		if err != nil {
			return Outdated()
		}
		s.Bytes += stamp.Size
		dates = append(dates, fmt.Sprint(stamp.Size, stamp.Modified))
	}
	s.Dates = hashUnordered(dates)
	if s.Bytes > maxHashedBytes {
		return s
	}
	for _, path := range paths {
		sums = append(sums, string(syncer.SumOf(ctx, path)))
	}
	if !slices.Contains(sums, "") {
		s.Sums = hashUnordered(sums)
	}
	return s
}

// hashUnordered returns a hash of texts that ignores their order. It sorts texts in place.
func hashUnordered(texts []string) string {
	slices.Sort(texts)
	return syncer.Digest(fmt.Sprintf("%q", texts))
}

// SizesOnly returns s without its mtimes and checksums, for files that may have been edited. They then never compare as Unchanged.
func (s Sources) SizesOnly() Sources { return Sources{Count: s.Count, Bytes: s.Bytes} }

// Change says whether files still have the content that a job got.
type Change int

// The values of Change, from the best to the worst.
const (
	Unchanged Change = iota
	Touched          // they may have been edited, but chmod, a new link or a copy looks the same
	Changed
)

// ChangeSince compares the current fingerprint s with the earlier fingerprint then. Checksums decide if both have them, or else mtimes.
func (s Sources) ChangeSince(then Sources) Change {
	switch {
	case s.Count < 0, then.Count < 0:
		return Changed
	case then.Count == 0 && s.Count > 0: // the job has not sent them, so nothing is known
		return Touched
	case s.Count != then.Count, s.Bytes != then.Bytes:
		return Changed
	case s.Sums != "" && s.Sums == then.Sums:
		return Unchanged
	case s.Sums != "" && then.Sums != "":
		return Changed
	case s.Dates == then.Dates:
		return Unchanged
	}
	return Touched
}

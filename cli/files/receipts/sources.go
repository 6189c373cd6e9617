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
	Dates string `json:"dates,omitempty"` // a digest of their sizes and dates; "" if they may have been edited
	Sums  string `json:"sums,omitempty"`  // a digest of their contents; "" if they were not read
}

// Outdated stands for files that had changed by the time of the delivery.
func Outdated() Sources { return Sources{Count: -1} }

// readBytes is the size up to which reading the files takes hardly longer than looking at their dates.
const readBytes = 1 << 20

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
	s.Dates = digestOf(dates)
	if s.Bytes > readBytes {
		return s
	}
	for _, path := range paths {
		sums = append(sums, string(syncer.SumOf(ctx, path)))
	}
	if !slices.Contains(sums, "") {
		s.Sums = digestOf(sums)
	}
	return s
}

func digestOf(texts []string) string {
	slices.Sort(texts)
	return syncer.Digest(fmt.Sprintf("%q", texts))
}

// SizesOnly returns the fingerprint for files that may have been edited.
func (s Sources) SizesOnly() Sources { return Sources{Count: s.Count, Bytes: s.Bytes} }

// Change says whether files still have the content that a job got.
type Change int

// The values of Change, from the best to the worst.
const (
	Unchanged Change = iota
	Touched          // they may have been edited, but chmod, a new link or a copy looks the same
	Changed
)

// ChangeSince compares some files with those from which a result was made.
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

package series

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
)

// addOwnFiles tells the items of a line about the files that placeholders in --files send for them.
func (s *Series) addOwnFiles(ctx context.Context, f *syncer.Folder, line *syncer.Line) error {
	x := newExtras(func(path string) (task.Sum, error) { return s.inputSum(ctx, f, path) })
	former := newExtras(func(path string) (task.Sum, error) { return f.Inputs.SharedSum(ctx, path) })
	filter := s.newInputFilter(ctx, f)
	siblings := s.newSiblings(filter, x)
	for i := range line.Items {
		item := &line.Items[i]
		lists, err := s.ownLists(item.Name)
		inputs, hadOwn := filter.inputsAmong(lists)
		if err == nil {
			err = x.describe(item, inputs)
		}
		if err == nil && hadOwn {
			err = siblings.note(item, lists)
		}
		if hadOwn || len(lists) > 0 && s.Streams.haveLog() {
			former.acceptUnfiltered(item, lists)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			item.Lack = err.Error()
		}
	}
	siblings.addTo(f, line)
	return nil
}

// extras computes syncer.Item.Extra, a digest of the contents of an item's other files. It leaves out their names, which change when the
// sources move. Records store it in one of two forms:
//
//   - The plain form is the digest of all their checksums, in the order of their names.
//   - The chained form is for items that share a long list, but not all of their other files. With --files '{//}', for example, each item has
//     all files of its folder but itself, so the plain form would cost items × files. Version 0.8.0 has stored the plain form for these too.
type extras struct {
	readSum func(path string) (task.Sum, error)
	sums    map[string]task.Sum // of the files in long lists, by their paths
	// The keys of these maps are the first files of long lists.
	plain  map[*syncer.File]string
	chains map[*syncer.File]*chain
}

// chainedMark begins the chained form. No digest has this letter.
const chainedMark = "x"

func newExtras(readSum func(path string) (task.Sum, error)) *extras {
	return &extras{readSum: readSum, sums: map[string]task.Sum{}, plain: map[*syncer.File]string{}, chains: map[*syncer.File]*chain{}}
}

func isLong(files []syncer.File) bool { return len(files) >= longList }

// placeOf returns the index of an item in a sorted list, and whether the list has it.
func placeOf(item *syncer.Item, files []syncer.File) (int, bool) {
	byName := func(file syncer.File, name string) int { return strings.Compare(file.Name, name) }
	return slices.BinarySearchFunc(files, item.Name, byName)
}

// describe sets the Extra of an item that gets some lists of files.
func (x *extras) describe(item *syncer.Item, lists [][]syncer.File) (err error) {
	if !slices.ContainsFunc(lists, isLong) {
		item.Extra, err = x.plainForm(item.Path, joinSent(lists))
		return err
	}
	_, isInFirst := placeOf(item, lists[0])
	if len(lists) == 1 && !isInFirst {
		item.Extra, err = x.sharedPlainForm(item.Path, lists[0])
		return err
	}
	item.Extra, err = x.chainedForm(item, lists)
	path := item.Path
	former := sync.OnceValues(func() (string, error) { return x.plainForm(path, joinSent(lists)) })
	item.WasExtra = func(extra string) bool {
		if strings.HasPrefix(extra, chainedMark) {
			return false
		}
		plain, err := former()
		return err == nil && extra == plain
	}
	return err
}

// acceptUnfiltered lets an item also have the Extra of some lists with the line's own files in them, which versions up to 0.9.0 have stored.
func (x *extras) acceptUnfiltered(item *syncer.Item, lists [][]syncer.File) {
	filtered := *item
	unfiltered := sync.OnceValues(func() (syncer.Item, error) {
		former := syncer.Item{Name: filtered.Name, Path: filtered.Path}
		err := x.describe(&former, lists)
		return former, err
	})
	item.WasExtra = func(extra string) bool {
		if filtered.HasExtra(extra) {
			return true
		}
		former, err := unfiltered()
		return err == nil && former.HasExtra(extra)
	}
}

// plainForm returns the plain form for all files but the one at a path.
func (x *extras) plainForm(except string, files []syncer.File) (string, error) {
	sumOf := x.readSum
	if isLong(files) {
		sumOf = x.keptSum
	}
	var sums []task.Sum
	for _, file := range files {
		if file.Path == except {
			continue
		}
		sum, err := sumOf(file.Path)
		if err != nil {
			return "", err
		}
		sums = append(sums, sum)
	}
	if len(sums) == 0 {
		return "", nil
	}
	return syncer.Digest(fmt.Sprint(sums)), nil
}

// sharedPlainForm returns the digest of the checksums in a long list that has none of its items. That is the same for all items, so it is
// computed once.
func (x *extras) sharedPlainForm(item string, files []syncer.File) (extra string, err error) {
	extra = x.plain[&files[0]]
	if extra == "" {
		extra, err = x.plainForm(item, files)
		x.plain[&files[0]] = extra
	}
	return extra, err
}

// keptSum is readSum for a file that is needed again.
func (x *extras) keptSum(path string) (sum task.Sum, err error) {
	sum = x.sums[path]
	if sum == "" {
		sum, err = x.readSum(path)
		x.sums[path] = sum
	}
	return sum, err
}

// chainedForm returns a digest of the digests of the lists. They are in the order of their files' names, so the order of the patterns does
// not matter, but two lists cannot swap their contents unnoticed.
func (x *extras) chainedForm(item *syncer.Item, lists [][]syncer.File) (string, error) {
	lists = slices.Clone(lists)
	slices.SortStableFunc(lists, func(a, b []syncer.File) int { return strings.Compare(firstOther(item, a), firstOther(item, b)) })
	digests := make([]string, len(lists))
	for i, files := range lists {
		var err error
		digests[i], err = x.digestWithout(item, files)
		if err != nil {
			return "", err
		}
	}
	return chainedMark + syncer.Digest(strings.Join(digests, " ")), nil
}

// firstOther returns the name of the first file of a list that is not the item, or "".
func firstOther(item *syncer.Item, files []syncer.File) string {
	for _, file := range files {
		if file.Name != item.Name {
			return file.Name
		}
	}
	return ""
}

// digestWithout returns a digest of a list without an item. For a long list, it joins the tallies of the files before the item and of those
// after it, which the other items mostly share. It does not depend on the place of the item, which changes when the item is renamed.
func (x *extras) digestWithout(item *syncer.Item, files []syncer.File) (string, error) {
	if !isLong(files) {
		return x.plainForm(item.Path, files)
	}
	c := x.chains[&files[0]]
	if c == nil {
		c = &chain{}
		x.chains[&files[0]] = c
	}
	before, after := len(files), 0
	place, isListed := placeOf(item, files)
	if isListed {
		before, after = place, len(files)-place-1
	}
	head, err := c.heads.of(before, func(i int) (tally, error) { return x.tallyOf(files[i], i) })
	if err != nil {
		return "", err
	}
	tail, err := c.tails.of(after, func(i int) (tally, error) {
		index := len(files) - 1 - i
		return x.tallyOf(files[index], index-1) // without the item, it moves up
	})
	return fmt.Sprintf("%x", head.with(tail)), err
}

// tally is a digest of some files, each at its place in a list. Tallies can be joined in any order.
type tally [sha256.Size]byte

// tallyOf returns the tally of one file.
func (x *extras) tallyOf(file syncer.File, place int) (tally, error) {
	sum, err := x.keptSum(file.Path)
	return sha256.Sum256(fmt.Appendf(nil, "%d %s", place, sum)), err
}

// with joins two tallies. Equal files do not cancel each other out, because their places differ.
func (t tally) with(other tally) tally {
	for i := range t {
		t[i] ^= other[i]
	}
	return t
}

// chain has the tallies of the first and of the last files of a list.
type chain struct{ heads, tails runningTallies }

// runningTallies has at index i the tally of the first i+1 files of a sequence.
type runningTallies []tally

// of returns the tally of the first n files. It asks for no others, so a large source is not read for its own sake.
func (r *runningTallies) of(n int, tallyAt func(i int) (tally, error)) (tally, error) {
	for i := len(*r); i < n; i++ {
		next, err := tallyAt(i)
		if err != nil {
			return tally{}, err
		}
		*r = append(*r, r.ofKnown(i).with(next))
	}
	return r.ofKnown(n), nil
}

func (r *runningTallies) ofKnown(n int) tally {
	if n == 0 {
		return tally{}
	}
	return (*r)[n-1]
}

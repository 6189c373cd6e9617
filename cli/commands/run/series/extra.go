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

// addExtraDigests tells the items of a line about the files that placeholders in --files send for them.
func (s *Series) addExtraDigests(ctx context.Context, f *syncer.Folder, inv *syncer.Invocation) error {
	x := newExtraHasher(func(path string) (task.Sum, error) { return s.inputSum(ctx, f, path) })
	former := newExtraHasher(func(path string) (task.Sum, error) { return f.Inputs.SharedSum(ctx, path) })
	filter := s.newInputFilter(ctx, f)
	siblings := s.newSiblings(filter, x)
	for i := range inv.Items {
		item := &inv.Items[i]
		lists, err := s.itemFileLists(item.Name)
		inputs, hadOwn := filter.filterLists(lists)
		if err == nil {
			err = x.setDigest(item, inputs)
		}
		if err == nil && hadOwn {
			err = siblings.record(item, lists)
		}
		if hadOwn || len(lists) > 0 && s.Streams.hasLogFile() {
			former.allowLegacyDigest(item, lists)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			item.MissingInput = err.Error()
		}
	}
	siblings.apply(f, inv)
	return nil
}

// extraHasher computes syncer.Item.Extra, a digest of the contents of an item's other files. It leaves out their names, which change when the
// sources move. Records store it in one of two forms:
//
//   - The plain form is the digest of all their checksums, in the order of their names.
//   - The chained form is for items that share a long list, but not all of their other files. With --files '{//}', for example, each item has
//     all files of its folder but itself, so the plain form would cost items × files. Version 0.8.0 has stored the plain form for these too.
type extraHasher struct {
	readSum func(path string) (task.Sum, error)
	sums    map[string]task.Sum // of the files in long lists, by their paths
	// The keys of these maps are the first files of long lists.
	plain  map[*syncer.File]string
	chains map[*syncer.File]*listHashes
}

// chainedMark begins the chained form. No digest has this letter.
const chainedMark = "x"

func newExtraHasher(readSum func(path string) (task.Sum, error)) *extraHasher {
	return &extraHasher{readSum: readSum, sums: map[string]task.Sum{}, plain: map[*syncer.File]string{}, chains: map[*syncer.File]*listHashes{}}
}

func isLong(files []syncer.File) bool { return len(files) >= longList }

// searchItem returns the index of an item in a sorted list, and whether the list has it.
func searchItem(item *syncer.Item, files []syncer.File) (int, bool) {
	byName := func(file syncer.File, name string) int { return strings.Compare(file.Name, name) }
	return slices.BinarySearchFunc(files, item.Name, byName)
}

// setDigest sets the Extra of an item that gets some lists of files.
func (x *extraHasher) setDigest(item *syncer.Item, lists [][]syncer.File) (err error) {
	if !slices.ContainsFunc(lists, isLong) {
		item.ExtraDigest, err = x.flatDigest(item.Path, mergeSorted(lists))
		return err
	}
	_, isInFirst := searchItem(item, lists[0])
	if len(lists) == 1 && !isInFirst {
		item.ExtraDigest, err = x.sharedFlatDigest(item.Path, lists[0])
		return err
	}
	item.ExtraDigest, err = x.chainedDigest(item, lists)
	path := item.Path
	former := sync.OnceValues(func() (string, error) { return x.flatDigest(path, mergeSorted(lists)) })
	item.MatchesLegacyExtra = func(extra string) bool {
		if strings.HasPrefix(extra, chainedMark) {
			return false
		}
		plain, err := former()
		return err == nil && extra == plain
	}
	return err
}

// allowLegacyDigest lets an item also have the Extra of some lists with the line's own files in them, which versions up to 0.9.0 have stored.
func (x *extraHasher) allowLegacyDigest(item *syncer.Item, lists [][]syncer.File) {
	filtered := *item
	unfiltered := sync.OnceValues(func() (syncer.Item, error) {
		former := syncer.Item{Name: filtered.Name, Path: filtered.Path}
		err := x.setDigest(&former, lists)
		return former, err
	})
	item.MatchesLegacyExtra = func(extra string) bool {
		if filtered.MatchesExtra(extra) {
			return true
		}
		former, err := unfiltered()
		return err == nil && former.MatchesExtra(extra)
	}
}

// flatDigest returns the plain form for all files but the one at a path.
func (x *extraHasher) flatDigest(except string, files []syncer.File) (string, error) {
	sumOf := x.readSum
	if isLong(files) {
		sumOf = x.cachedSum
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

// sharedFlatDigest returns the digest of the checksums in a long list that has none of its items. That is the same for all items, so it is
// computed once.
func (x *extraHasher) sharedFlatDigest(item string, files []syncer.File) (extra string, err error) {
	extra = x.plain[&files[0]]
	if extra == "" {
		extra, err = x.flatDigest(item, files)
		x.plain[&files[0]] = extra
	}
	return extra, err
}

// cachedSum is readSum for a file that is needed again.
func (x *extraHasher) cachedSum(path string) (sum task.Sum, err error) {
	sum = x.sums[path]
	if sum == "" {
		sum, err = x.readSum(path)
		x.sums[path] = sum
	}
	return sum, err
}

// chainedDigest returns a digest of the digests of the lists. They are in the order of their files' names, so the order of the patterns does
// not matter, but two lists cannot swap their contents unnoticed.
func (x *extraHasher) chainedDigest(item *syncer.Item, lists [][]syncer.File) (string, error) {
	lists = slices.Clone(lists)
	slices.SortStableFunc(lists, func(a, b []syncer.File) int { return strings.Compare(firstOtherName(item, a), firstOtherName(item, b)) })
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

// firstOtherName returns the name of the first file of a list that is not the item, or "".
func firstOtherName(item *syncer.Item, files []syncer.File) string {
	for _, file := range files {
		if file.Name != item.Name {
			return file.Name
		}
	}
	return ""
}

// digestWithout returns a digest of a list without an item. For a long list, it joins the tallies of the files before the item and of those
// after it, which the other items mostly share. It does not depend on the place of the item, which changes when the item is renamed.
func (x *extraHasher) digestWithout(item *syncer.Item, files []syncer.File) (string, error) {
	if !isLong(files) {
		return x.flatDigest(item.Path, files)
	}
	c := x.chains[&files[0]]
	if c == nil {
		c = &listHashes{}
		x.chains[&files[0]] = c
	}
	before, after := len(files), 0
	index, isListed := searchItem(item, files)
	if isListed {
		before, after = index, len(files)-index-1
	}
	head, err := c.heads.prefix(before, func(i int) (xorHash, error) { return x.hashAt(files[i], i) })
	if err != nil {
		return "", err
	}
	tail, err := c.tails.prefix(after, func(i int) (xorHash, error) {
		index := len(files) - 1 - i
		return x.hashAt(files[index], index-1) // without the item, it moves up
	})
	return fmt.Sprintf("%x", head.xor(tail)), err
}

// xorHash is a digest of some files, each at its place in a list. Tallies can be joined in any order.
type xorHash [sha256.Size]byte

// hashAt returns the tally of one file.
func (x *extraHasher) hashAt(file syncer.File, index int) (xorHash, error) {
	sum, err := x.cachedSum(file.Path)
	return sha256.Sum256(fmt.Appendf(nil, "%d %s", index, sum)), err
}

// xor joins two tallies. Equal files do not cancel each other out, because their places differ.
func (t xorHash) xor(other xorHash) xorHash {
	for i := range t {
		t[i] ^= other[i]
	}
	return t
}

// listHashes has the tallies of the first and of the last files of a list.
type listHashes struct{ heads, tails prefixHashes }

// prefixHashes has at index i the tally of the first i+1 files of a sequence.
type prefixHashes []xorHash

// prefix returns the tally of the first n files. It asks for no others, so a large source is not read for its own sake.
func (r *prefixHashes) prefix(n int, hashAt func(i int) (xorHash, error)) (xorHash, error) {
	for i := len(*r); i < n; i++ {
		next, err := hashAt(i)
		if err != nil {
			return xorHash{}, err
		}
		*r = append(*r, r.cached(i).xor(next))
	}
	return r.cached(n), nil
}

func (r *prefixHashes) cached(n int) xorHash {
	if n == 0 {
		return xorHash{}
	}
	return (*r)[n-1]
}

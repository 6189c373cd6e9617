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

// addExtraDigests sets the ExtraDigest of each item from its item files, leaving out the invocation's own output. Results of other items count only
// as a catchUp (siblings.go). An item whose files cannot be listed or read gets MissingInput instead; the only error is the end of ctx.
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

// extraHasher computes Item.ExtraDigest, a digest of the contents of an item's files. It leaves out their names, which change when the
// sources move. Manifests store it in one of two forms:
//
//   - The flat form is the digest of all their checksums, in the order of their names.
//   - The chained form is for items that share a long list, but not all of their other files. With --files '{//}', for example, each item has
//     all files of its folder but itself, so the flat form would cost items × files. Version 0.8.0 has stored the flat form for these too.
type extraHasher struct {
	readSum func(path string) (task.Sum, error)
	sums    map[string]task.Sum // of the files in long lists, by their paths
	// These cache the digests of long lists. The address of its first element identifies a list.
	plain  map[*syncer.File]string
	chains map[*syncer.File]*listHashes
}

// chainedMark is the prefix of the chained form. A flat digest is hexadecimal, so it never has this letter.
const chainedMark = "x"

func newExtraHasher(readSum func(path string) (task.Sum, error)) *extraHasher {
	return &extraHasher{readSum: readSum, sums: map[string]task.Sum{}, plain: map[*syncer.File]string{}, chains: map[*syncer.File]*listHashes{}}
}

func isLong(files []syncer.File) bool { return len(files) >= longList }

// searchItem does a binary search for the item's own file in a list sorted by name. It returns the index, and whether the file was found.
func searchItem(item *syncer.Item, files []syncer.File) (int, bool) {
	byName := func(file syncer.File, name string) int { return strings.Compare(file.Name, name) }
	return slices.BinarySearchFunc(files, item.Name, byName)
}

// setDigest sets item.ExtraDigest from lists of item files, in the flat or the chained form. With the chained form, it also lets the item match a
// flat digest that an earlier release has stored.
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

// allowLegacyDigest makes the item also match the digest of the unfiltered lists, which include the invocation's own output. Releases up to 0.9.0
// stored that digest, and an upgrade must cause no rerun.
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

// flatDigest returns a digest of the checksums of files, in order, skipping the file at the path except. It returns "" if no file is left.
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

// sharedFlatDigest is flatDigest, memoized, for a long list that does not contain the item's own file and so has the same digest for all items.
func (x *extraHasher) sharedFlatDigest(item string, files []syncer.File) (extra string, err error) {
	extra = x.plain[&files[0]]
	if extra == "" {
		extra, err = x.flatDigest(item, files)
		x.plain[&files[0]] = extra
	}
	return extra, err
}

// cachedSum returns the checksum of a file, and calls readSum only once for each path.
func (x *extraHasher) cachedSum(path string) (sum task.Sum, err error) {
	sum = x.sums[path]
	if sum == "" {
		sum, err = x.readSum(path)
		x.sums[path] = sum
	}
	return sum, err
}

// chainedDigest hashes each list separately, without the item's own file, and returns a digest of those hashes. The lists are first sorted by file
// name, so the order of the --files patterns does not matter, but two lists cannot swap their contents unnoticed.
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

// firstOtherName returns the name of the first file in files that is not the item's own, or "".
func firstOtherName(item *syncer.Item, files []syncer.File) string {
	for _, file := range files {
		if file.Name != item.Name {
			return file.Name
		}
	}
	return ""
}

// digestWithout returns a digest of files without the item's own file. For a long list, it combines the cached hashes of the prefix before that file
// and of the suffix after it, in amortized constant time. The digest does not depend on the item's index, which a rename would change.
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

// xorHash is an incremental hash of a list: the XOR of one SHA-256 for each index and checksum. Parts can be combined in any order.
type xorHash [sha256.Size]byte

// hashAt returns the xorHash of a single file at an index of a list.
func (x *extraHasher) hashAt(file syncer.File, index int) (xorHash, error) {
	sum, err := x.cachedSum(file.Path)
	return sha256.Sum256(fmt.Appendf(nil, "%d %s", index, sum)), err
}

// xor combines two hashes. Equal files do not cancel each other out, because their indexes differ.
func (t xorHash) xor(other xorHash) xorHash {
	for i := range t {
		t[i] ^= other[i]
	}
	return t
}

// listHashes caches the hashes of the prefixes (heads) and suffixes (tails) of one list.
type listHashes struct{ heads, tails prefixHashes }

// prefixHashes is a lazily filled prefix sum: element i is the xorHash of the first i+1 files.
type prefixHashes []xorHash

// prefix returns the hash of the first n files, and extends the cache as needed. It reads no file beyond n, so a large source is not hashed just for
// its own digest.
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

// cached returns the hash of the first n files, which must already be in the cache.
func (r *prefixHashes) cached(n int) xorHash {
	if n == 0 {
		return xorHash{}
	}
	return (*r)[n-1]
}

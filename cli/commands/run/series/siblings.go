package series

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"lanjobs/cli/files/syncer"
)

// An item may read the result of another item, as main.tex includes fig.pdf. It must then catch up: run again when that result has changed. But
// results that contain a timestamp would make each other stale for ever, so the catch-ups are limited until something else changes.

// maxCatchUps is how many consecutive times an item may run only because the results of other items have changed.
const maxCatchUps = 3

// catchUp is the parsed ExtraDigest of an item whose item files include results of other items.
type catchUp struct {
	inputs  string // the digest of the item files that are not results
	results string // the digest of the item files that are results
	cause   string // a digest of the cache key and of all sources; a change resets count
	count   int    // the consecutive catch-ups so far
}

func (c catchUp) String() string {
	return fmt.Sprintf("%s~%s~%s~%d", c.inputs, c.results, c.cause, c.count)
}

// parseCatchUp is the inverse of catchUp.String. It treats an ordinary ExtraDigest as one with inputs only.
func parseCatchUp(extra string) catchUp {
	parts := strings.Split(extra, "~")
	if len(parts) != 4 {
		return catchUp{inputs: extra}
	}
	count, _ := strconv.Atoi(parts[3]) // 0 only allows more runs
	return catchUp{inputs: parts[0], results: parts[1], cause: parts[2], count: count}
}

func (c catchUp) hasFilesOf(other catchUp) bool {
	return c.inputs == other.inputs && c.results == other.results
}

// next returns the value to store for an item whose files are now as in c. It returns recorded, so that the item does not run, if the files are
// unchanged or the catch-ups are used up.
func (c catchUp) next(recorded catchUp) catchUp {
	hasSameCause := recorded.cause == c.cause || recorded.cause == ""
	onlyResultsDiffer := hasSameCause && recorded.inputs == c.inputs
	switch {
	case c.hasFilesOf(recorded), onlyResultsDiffer && recorded.count >= maxCatchUps:
		return recorded
	case onlyResultsDiffer:
		c.count = recorded.count + 1
	}
	return c
}

// siblings collects the items whose item files include results of other items, and gives them a catchUp digest.
type siblings struct {
	extraHasher *extraHasher
	filter      *inputFilter // leaves only the results
	resultsOf   func(item string) ([]string, bool)
	isInPlace   func() bool
	digests     map[*syncer.Item]string // see catchUp.results
}

func (s *Series) newSiblings(inputs *inputFilter, x *extraHasher) *siblings {
	isNoResult := func(file syncer.File) bool { return !inputs.isResult(file) }
	isInPlace := func() bool {
		named := s.predictedResults()
		return slices.ContainsFunc(s.Files, func(item string) bool { return named[s.PathOf(item)] })
	}
	finder := sync.OnceValue(s.results)
	return &siblings{
		extraHasher: x,
		filter:      &inputFilter{series: s, excludes: isNoResult, long: map[*syncer.File][]syncer.File{}},
		resultsOf:   func(item string) ([]string, bool) { return finder()(item) },
		isInPlace:   sync.OnceValue(isInPlace),
		digests:     map[*syncer.Item]string{},
	}
}

// record stores a digest of the results among an item's files if any of them belongs to another item. It does nothing for work in place, where
// catching up would be a second pass.
func (b *siblings) record(item *syncer.Item, lists [][]syncer.File) error {
	if b.isInPlace() {
		return nil
	}
	isOnlyMatch := func(files []syncer.File) bool { return len(files) == 1 } // it is an input already
	results, _ := b.filter.filterLists(slices.DeleteFunc(slices.Clone(lists), isOnlyMatch))
	own, _ := b.resultsOf(item.Name)
	slices.Sort(own)
	isOfAnother := func(file syncer.File) bool {
		_, isOwn := slices.BinarySearch(own, file.Path)
		return !isOwn
	}
	if !slices.ContainsFunc(results, func(files []syncer.File) bool { return slices.ContainsFunc(files, isOfAnother) }) {
		return nil
	}
	described := syncer.Item{Name: item.Name, Path: item.Path}
	err := b.extraHasher.setDigest(&described, results)
	b.digests[item] = described.ExtraDigest
	item.MatchesLegacyExtra = nil // it would accept an ExtraDigest without these results
	return err
}

// apply replaces the ExtraDigest of each recorded item with an encoded catchUp.
func (b *siblings) apply(f *syncer.Folder, inv *syncer.Invocation) {
	if len(b.digests) == 0 {
		return
	}
	causes := []string{inv.CacheKey}
	for _, item := range inv.Items {
		stamp, _ := syncer.StampOf(item.Path) // the plan leaves out a source that is gone
		causes = append(causes, fmt.Sprint(stamp.Size, stamp.Modified, item.ExtraDigest))
	}
	cause := syncer.Digest(fmt.Sprintf("%q", causes))
	for item, results := range b.digests {
		now := catchUp{inputs: item.ExtraDigest, results: results, cause: cause}
		wasExtra := item.MatchesLegacyExtra
		item.ExtraDigest = now.next(parseCatchUp(f.RecordedExtra(item.Path))).String()
		item.MatchesLegacyExtra = func(extra string) bool {
			return now.hasFilesOf(parseCatchUp(extra)) || extra != now.inputs && wasExtra(extra)
		}
	}
}

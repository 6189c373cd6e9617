package series

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"lanjobs/cli/files/syncer"
)

// An item may read the result of another one, as main.tex includes fig.pdf. So it catches up when a result among its files has changed. But
// results with a date in them would outdate each other for ever, so it does that only a few times, until something else changes.

// maxCatchUps is how often in a row an item runs only because results have changed.
const maxCatchUps = 3

// catchUp is the syncer.Item.Extra of an item that gets results of other items.
type catchUp struct {
	inputs  string // the Extra without the line's results
	results string // the Extra of those results
	cause   string // a digest of all else that the results of the line depend on
	count   int
}

func (c catchUp) String() string {
	return fmt.Sprintf("%s~%s~%s~%d", c.inputs, c.results, c.cause, c.count)
}

// parseCatchUp takes any other Extra for one without results.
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

// next returns the Extra for the present files of an item. It is the recorded one if the item need not run.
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

// siblings finds the items that get results of other items.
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

// record looks for results of other items in the lists of an item. Work in place never catches up, because that would be a second pass.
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
	item.MatchesLegacyExtra = nil // it would accept an Extra without these results
	return err
}

// apply gives the noted items of a line their catchUp.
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

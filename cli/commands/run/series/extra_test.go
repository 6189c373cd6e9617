package series

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/system/systemtest"
)

// contents has the checksums of some files by their paths. A file without one cannot be read.
type contents map[string]task.Sum

func (c contents) add(dir string, count int) (files []syncer.File) {
	for i := range count {
		name := fmt.Sprintf("%s/%05d", dir, i)
		c[name] = task.Sum("sum of " + name)
		files = append(files, syncer.File{Name: name, Path: name})
	}
	return files
}

func (c contents) sumOf(path string) (task.Sum, error) {
	if c[path] == "" {
		return "", errors.New(path + " cannot be read")
	}
	return c[path], nil
}

// describeAll returns an item for each source. All get the same lists.
func (c contents) describeAll(sources []syncer.File, lists ...[]syncer.File) []syncer.Item {
	x := newExtraHasher(c.sumOf)
	return task.Map(sources, func(source syncer.File) syncer.Item {
		item := syncer.Item{Name: source.Name, Path: source.Path}
		if err := x.setDigest(&item, lists); err != nil {
			item.MissingInput = err.Error()
		}
		return item
	})
}

func TestExtraChangesWithEachOtherFileAndNotWithTheSource(t *testing.T) {
	c := contents{}
	sources, long, short := c.add("in", longList), c.add("long", longList), c.add("short", 2)
	for name, lists := range map[string][][]syncer.File{
		"its own folder": {sources},
		"another folder": {long},
		"both":           {sources, long},
		"mixed":          {short, long},
		"short":          {short, sources[:3]},
	} {
		before := c.describeAll(sources, lists...)
		for path := range c {
			edited, unreadable := maps.Clone(c), maps.Clone(c)
			edited[path], unreadable[path] = "edited", ""
			isSent := slices.Contains(slices.Concat(lists...), syncer.File{Name: path, Path: path})
			lacking := unreadable.describeAll(sources, lists...)
			for i, item := range edited.describeAll(sources, lists...) {
				depends := isSent && path != item.Path
				hasChanged, lacks := item.ExtraDigest != before[i].ExtraDigest, lacking[i].MissingInput != ""
				if hasChanged != depends || lacks != depends {
					t.Errorf("%s: %s depends on %s: %v, but changes: %v, and lacks it: %v", name, item.Name, path, depends, hasChanged, lacks)
				}
			}
		}
	}
}

func TestExtraChangesWhenTwoFilesSwapTheirContents(t *testing.T) {
	c := contents{}
	sources := c.add("in", longList)
	before := c.describeAll(sources, sources)
	first, last := sources[0].Path, sources[longList-1].Path
	c[first], c[last] = c[last], c[first]
	for i, item := range c.describeAll(sources, sources) {
		if item.ExtraDigest == before[i].ExtraDigest {
			t.Errorf("%s has not noticed", item.Name)
		}
	}
}

func TestExtraChangesWhenTwoListsSwapTheirContents(t *testing.T) {
	c := contents{}
	sources, long, left, right := c.add("in", 1), c.add("long", longList), c.add("left", 1), c.add("right", 1)
	before := c.describeAll(sources, left, right, long)[0].ExtraDigest
	if c.describeAll(sources, long, right, left)[0].ExtraDigest != before {
		t.Error("the order of the patterns matters")
	}
	c[left[0].Path], c[right[0].Path] = c[right[0].Path], c[left[0].Path]
	if c.describeAll(sources, left, right, long)[0].ExtraDigest == before {
		t.Error("the item has not noticed")
	}
}

func TestExtraStaysWhenItsSourceIsRenamedInItsFolder(t *testing.T) {
	c := contents{}
	others, short := c.add("in", longList), c.add("in/m", 1)
	extraAs := func(name string) string {
		source := []syncer.File{{Name: name, Path: name}}
		return c.describeAll(source, mergeSorted([][]syncer.File{source, others}), short)[0].ExtraDigest
	}
	for _, name := range []string{"in/00007b", "in/z"} {
		if extraAs(name) != extraAs("in/0") {
			t.Errorf("%s would run again", name)
		}
	}
}

func TestThePlainExtraOfEarlierReleasesStillCounts(t *testing.T) {
	c := contents{}
	sources, short := c.add("in", longList), c.add("a", 2)
	var others []task.Sum
	for _, file := range slices.Concat(short, sources[1:]) {
		others = append(others, c[file.Path])
	}
	stored := syncer.Digest(fmt.Sprint(others))
	if !c.describeAll(sources, sources, short)[0].MatchesLegacyExtra(stored) {
		t.Error("unchanged files count as changed")
	}
	c[sources[3].Path] = "edited"
	if c.describeAll(sources, sources, short)[0].MatchesLegacyExtra(stored) {
		t.Error("an edited file counts as unchanged")
	}
}

func TestExtrasOfOneFolderCostInProportionToItsFiles(t *testing.T) {
	systemtest.WantLinear(t, 200, func(count int) func() {
		c := contents{}
		sources, short := c.add("in", count), c.add("short", 2)
		return func() {
			c.describeAll(sources, sources)
			for _, item := range c.describeAll(sources, sources, short) {
				item.MatchesLegacyExtra(chainedMark + "of other contents")
			}
		}
	})
}

func TestExtraThatHadTheInvocationsOwnFilesStillCounts(t *testing.T) {
	for _, count := range []int{3, 2 * longList} {
		c := contents{}
		all := c.add("in", count)
		stored := c.describeAll(all[:1], all)[0].ExtraDigest
		now := func() syncer.Item {
			item := c.describeAll(all[:1], all[:count-1])[0]
			newExtraHasher(c.sumOf).allowLegacyDigest(&item, [][]syncer.File{all})
			return item
		}
		if item := now(); item.ExtraDigest == stored || !item.MatchesExtra(stored) {
			t.Errorf("with %d files, an upgrade would run the item again", count)
		}
		c[all[1].Path] = "edited"
		if now().MatchesExtra(stored) {
			t.Errorf("with %d files, an edit goes unnoticed", count)
		}
	}
}

package fsm

import (
	"slices"
	"strconv"
	"strings"

	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// This file computes how large the shards of a stage are, so that the leader can start large shards first and estimate run times.

// shardSizes caches how large the shards of a stage are. It is derived from the spec and from earlier stages. Only the leader's estimates and the
// order of its grants depend on it, so it changes no result of Apply.
type shardSizes struct {
	weights []int        // the weight that the user has given each shard, or nil
	before  []int64      // prefix sums: before[i] is the bytes of the files of all items before item i; nil if items have no files
	shared  int64        // the bytes of the files that each shard gets
	order   *ready.Order // the order in which shards are granted; nil means by shard number
}

// sizeStep is the granularity in bytes with which files are sorted by size, so that a list of tiny files keeps its order.
const sizeStep = 4096

// computeSizes rebuilds the cached shardSizes of a stage whose shards exist. It sets nil for a stage without weights and file transfers.
func (j *Job) computeSizes(stage int) {
	spec := &j.Spec.Stages[stage]
	if len(spec.Weights) == 0 && spec.WeightColumn == "" && !j.Spec.Travels(spec) {
		j.Stages[stage].sizes = nil
		return
	}
	z := &shardSizes{weights: spec.Weights, order: j.Spec.orders[stage], shared: task.TotalSize(j.Spec.Files) + task.TotalSize(spec.Files)}
	for _, from := range spec.FileStages() {
		z.shared += task.TotalSize(j.Stages[j.Spec.Stage(from)].Results())
	}
	if column := slices.Index(spec.Columns, spec.WeightColumn); spec.WeightColumn != "" && column >= 0 && spec.Size == 0 {
		z.weights = task.Map(j.Items(stage), func(row string) int { return weightIn(row, column) })
		z.order = ready.ByWeight(z.weights)
	}
	if own := j.itemSizes(stage); len(own) > 0 {
		z.before = make([]int64, len(own)+1)
		for i, size := range own {
			z.before[i+1] = z.before[i] + size
		}
		if z.order == nil && spec.Size == 0 {
			z.order = ready.ByWeight(task.Map(own, func(size int64) int64 { return size / sizeStep }))
		}
	}
	j.Stages[stage].sizes = z
}

// weightIn parses the integer in the given column of a table row. It returns 0 if the cell is missing or not a number.
func weightIn(row string, column int) (weight int) {
	if cells := task.SplitRow(row); column < len(cells) {
		weight, _ = strconv.Atoi(strings.TrimSpace(cells[column]))
	}
	return weight
}

// itemSizes returns the total bytes of the input files of each item of a stage, or nil if the items have no files.
func (j *Job) itemSizes(stage int) []int64 {
	sizes := j.Spec.Stages[stage].OwnFiles.Sizes()
	for i, f := range j.itemFiles(stage) {
		if i == len(sizes) {
			sizes = append(sizes, 0)
		}
		sizes[i] += f.Size
	}
	return sizes
}

// itemFiles returns the input file of each item of a stage, from the spec or from the results of an earlier stage. It returns nil if the items
// have no files.
func (j *Job) itemFiles(stage int) []task.File {
	spec := &j.Spec.Stages[stage]
	from := j.Spec.Stage(spec.ItemsFrom())
	if from < 0 {
		return spec.ItemFiles
	}
	results := j.Stages[from].Results()
	return task.Map(j.Items(stage), func(name string) task.File {
		f, _ := FindFile(results, name)
		return f
	})
}

// sizeInfo returns the stage's cached sizes, or an empty value. It never returns nil.
func (st *Stage) sizeInfo() *shardSizes {
	if st.sizes == nil {
		return &noSizes
	}
	return st.sizes
}

var noSizes shardSizes

// Weighted reports whether the user has given the stage's shards weights.
func (st *Stage) Weighted() bool { return len(st.sizeInfo().weights) > 0 }

// Sorted reports whether NextToGrant returns the shards by weight or file size, and not by number.
func (st *Stage) Sorted() bool { return st.sizeInfo().order != nil }

// SharedBytes returns the size of the input files that each shard of the stage gets.
func (st *Stage) SharedBytes() int64 { return st.sizeInfo().shared }

// OwnBytes returns the size of the input files that belong to a shard's own items, without the files that every shard gets.
func (j *Job) OwnBytes(stage, shard int) int64 {
	before := j.Stages[stage].sizeInfo().before
	r := j.positionsOf(stage, shard)
	if r.Start < 0 || r.End >= int64(len(before)) {
		return 0
	}
	return before[r.End] - before[r.Start]
}

// SmallFiles is how many bytes of inputs, and how many of results, a shard may have to be handed out ahead of time.
const SmallFiles = 256 << 10

// HasSmallInputs reports whether the input files of a shard are within SmallFiles. Each submitted file counts as a block of the disk at least.
func (j *Job) HasSmallInputs(stage, shard int) bool {
	spec := &j.Spec.Stages[stage]
	count := len(j.Spec.Files) + len(spec.Files) + len(spec.FilesAt(shard))
	size := j.Stages[stage].SharedBytes() + j.OwnBytes(stage, shard)
	return max(size, int64(count)*sizeStep) <= SmallFiles
}

// SizeOf returns the size of a shard relative to the others of its stage: its weight, or else the bytes of its files, or else the length of its
// range. It is at least 1.
func (j *Job) SizeOf(stage, shard int) int64 {
	z := j.Stages[stage].sizeInfo()
	r, _ := j.RangeOf(stage, shard)
	switch {
	case len(z.weights) > 0 && j.Span(stage) != nil: // a split divides the weight
		span := j.Span(stage)
		origin := int((r.Start - span.Start) / span.Size)
		return max(int64(float64(z.weights[origin])*float64(r.Len())/float64(span.Shard(origin).Len())), 1)
	case shard < len(z.weights):
		return max(int64(z.weights[shard]), 1)
	case z.before != nil:
		return max(j.OwnBytes(stage, shard), 1)
	}
	return max(r.Len(), 1)
}

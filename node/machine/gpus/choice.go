package gpus

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// Choice says which GPUs the owner of a machine offers to jobs: Auto, None, indexes such as "0,1", a vendor, or both, as in
// "nvidia:0,1". The empty Choice means Auto.
type Choice string

// The words of a Choice.
const (
	Auto Choice = "auto"
	None Choice = "none"
)

var vendors = []task.GPUVendor{task.GPUNvidia, task.GPUAMD, task.GPUApple}

// Validate returns an error if c is not a Choice.
func (c Choice) Validate() error {
	_, _, err := c.parse()
	return err
}

// Numbered reports whether c lists the numbers of GPUs.
func (c Choice) Numbered() bool {
	_, indexes, _ := c.parse()
	return len(indexes) > 0
}

// parse returns the vendor and the indexes that c names. Either may be empty.
func (c Choice) parse() (vendor task.GPUVendor, indexes []int, err error) {
	if c == "" || c == Auto || c == None {
		return "", nil, nil
	}
	numbers := string(c)
	if word, rest, more := strings.Cut(numbers, ":"); slices.Contains(vendors, task.GPUVendor(word)) {
		vendor, numbers = task.GPUVendor(word), rest
		if !more {
			return vendor, nil, nil
		}
	}
	for word := range strings.SplitSeq(numbers, ",") {
		n, err := strconv.ParseUint(strings.TrimSpace(word), 10, 16)
		if err != nil || slices.Contains(indexes, int(n)) {
			return "", nil, fmt.Errorf("--gpus %q: write auto, none, a vendor (nvidia, amd or apple), or the numbers of the GPUs, each once: 1, or 0,1, or amd:1", string(c))
		}
		indexes = append(indexes, int(n))
	}
	return vendor, indexes, nil
}

// card is a GPU that was found.
type card struct {
	task.GPU
	integrated bool // it is an integrated GPU
}

// compareCards orders the better GPU last: any discrete GPU after an integrated GPU, and then the larger.
func compareCards(a, b card) int {
	switch {
	case a.integrated && !b.integrated:
		return -1
	case b.integrated && !a.integrated:
		return 1
	}
	// A GPU of unknown size counts as large.
	return cmp.Compare(cmp.Or(a.MemoryMB, task.MaxResourceMB), cmp.Or(b.MemoryMB, task.MaxResourceMB))
}

// choose sorts GPUs into the lists of f. A task can be told the GPUs of only one vendor. That is the given one, or else that of the
// best GPU. Without indexes, all its GPUs are offered, except for an integrated GPU beside a discrete GPU.
func (f *Found) choose(cards []card, vendor task.GPUVendor, indexes []int) {
	f.Missing = indexes
	if len(cards) == 0 {
		return
	}
	vendor = cmp.Or(vendor, slices.MaxFunc(cards, compareCards).Vendor)
	hasReal := slices.ContainsFunc(cards, func(c card) bool { return c.Vendor == vendor && !c.integrated })
	for _, c := range cards {
		if c.Vendor != vendor {
			f.Others = append(f.Others, c.GPU)
			continue
		}
		f.All = append(f.All, c.GPU)
		wanted := slices.Contains(indexes, c.Index)
		if indexes == nil {
			wanted = !c.integrated || !hasReal
		}
		if wanted {
			f.Offered = append(f.Offered, c.GPU)
		}
	}
	f.Missing = slices.DeleteFunc(slices.Clone(indexes), func(index int) bool {
		return slices.ContainsFunc(f.All, func(g task.GPU) bool { return g.Index == index })
	})
}

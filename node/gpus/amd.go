package gpus

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// kfdNodes is the folder in which Linux describes the processors and AMD cards that ROCm can use, one numbered folder each.
const kfdNodes = "/sys/class/kfd/kfd/topology/nodes"

// minAMDMemoryMB leaves out the graphics unit of a processor, which would otherwise get every second task.
const minAMDMemoryMB = 1 << 10

// The kinds of memory bank that are on a card, as linux/kfd_sysfs.h numbers them.
const (
	heapPublic  = 1
	heapPrivate = 2
)

// amdCards returns the cards in a copy of the folder kfdNodes.
func amdCards(nodes fs.FS) (cards []task.GPU, err error) {
	entries, err := fs.ReadDir(nodes, ".")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read %s: %w", kfdNodes, err)
	}
	// ROCm counts the cards in the order of these numbers, in which 10 comes after 9.
	slices.SortStableFunc(entries, func(a, b fs.DirEntry) int { return len(a.Name()) - len(b.Name()) })
	ids := map[string]int{}
	for _, e := range entries {
		p := properties(nodes, e.Name()+"/properties")
		if p["simd_count"] == 0 { // a processor, or a card that this process may not use
			continue
		}
		card := task.GPU{Index: len(cards), Vendor: task.GPUAMD, Name: "AMD", MemoryMB: amdMemory(nodes, e.Name())}
		if v := p["gfx_target_version"]; v > 0 {
			card.Name = fmt.Sprintf("AMD gfx%d%x%x", v/10000, v/100%100, v%100)
		}
		if id := p["unique_id"]; id != 0 {
			card.ID = fmt.Sprintf("GPU-%016x", id)
		}
		ids[card.ID]++
		cards = append(cards, card)
	}
	for i := range cards {
		if c := &cards[i]; c.ID == "" || ids[c.ID] > 1 { // the partitions of one card can share its id
			c.ID = strconv.Itoa(c.Index)
		}
	}
	if cards = slices.DeleteFunc(cards, func(c task.GPU) bool { return c.MemoryMB < minAMDMemoryMB }); len(cards) > 0 {
		return cards, nil
	} else if len(ids) > 0 {
		return nil, errors.New("AMD cards with less than 1Gi of memory are left out")
	}
	return nil, errors.New("the kernel lists no AMD card for ROCm")
}

// amdMemory returns the MiB of memory on a card.
func amdMemory(nodes fs.FS, node string) (mb int) {
	banks, _ := fs.Glob(nodes, node+"/mem_banks/*/properties") // the pattern is valid
	for _, bank := range banks {
		if p := properties(nodes, bank); p["heap_type"] == heapPublic || p["heap_type"] == heapPrivate {
			mb = min(mb+int(min(p["size_in_bytes"]>>20, task.MaxResourceMB)), task.MaxResourceMB)
		}
	}
	return mb
}

// properties reads a file in which each line has a name and a number. A file that cannot be read has none.
func properties(nodes fs.FS, path string) map[string]uint64 {
	text, _ := fs.ReadFile(nodes, path)
	out := map[string]uint64{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		if n, err := strconv.ParseUint(value, 10, 64); err == nil {
			out[name] = n
		}
	}
	return out
}

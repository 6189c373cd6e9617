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

// kfdNodes is the folder in which Linux describes the CPUs and AMD GPUs that ROCm can use, one numbered folder each.
const kfdNodes = "/sys/class/kfd/kfd/topology/nodes"

// drmDevices is the folder in which Linux has the devices and sensors of each GPU.
const drmDevices = "/sys/class/drm"

// minAMDMemoryMB leaves out a graphics unit that is too small for any task, even if the machine has no other.
const minAMDMemoryMB = 1 << 10

// integratedTargets lists the gfx_target_version of integrated GPUs: the rows with "APU" in LLVM's table of AMDGPU
// CPUs. 100306 is gfx1036.
var integratedTargets = []uint64{70000, 80001, 90002, 90009, 90012, 100103, 100303, 100305, 100306, 110003, 110500, 110501, 110502, 110503}

// The kinds of memory bank that are on a GPU, as linux/kfd_sysfs.h numbers them.
const (
	heapPublic  = 1
	heapPrivate = 2
)

// amdCards returns the GPUs in a copy of the folder kfdNodes. drm is a copy of drmDevices, or nil.
func amdCards(nodes, drm fs.FS) (cards []card, err error) {
	entries, err := fs.ReadDir(nodes, ".")
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot read %s: %w", kfdNodes, err)
	}
	// ROCm counts the GPUs in the order of these numbers, in which 10 comes after 9.
	slices.SortStableFunc(entries, func(a, b fs.DirEntry) int { return len(a.Name()) - len(b.Name()) })
	ids := map[string]int{}
	for _, e := range entries {
		p := properties(nodes, e.Name()+"/properties")
		if p["simd_count"] == 0 { // a CPU, or a GPU that this process may not use
			continue
		}
		g := task.GPU{Index: len(cards), Vendor: task.GPUAMD, Name: "AMD", MemoryMB: amdMemory(nodes, e.Name())}
		if v := p["gfx_target_version"]; v > 0 {
			g.Name = fmt.Sprintf("AMD gfx%d%x%x", v/10000, v/100%100, v%100)
		}
		if id := p["unique_id"]; id != 0 {
			g.ID = fmt.Sprintf("GPU-%016x", id)
		}
		ids[g.ID]++
		cards = append(cards, card{GPU: g, integrated: amdIntegrated(p, drm)})
	}
	for i := range cards {
		if c := &cards[i]; c.ID == "" || ids[c.ID] > 1 { // the partitions of one GPU can share its id
			c.ID = strconv.Itoa(c.Index)
		}
	}
	cards = slices.DeleteFunc(cards, func(c card) bool { return c.MemoryMB < minAMDMemoryMB })
	if len(cards) > 0 {
		return cards, nil
	} else if len(ids) > 0 {
		return nil, errors.New("AMD GPUs with less than 1Gi of memory are left out")
	}
	return nil, errors.New("the kernel lists no AMD GPU for ROCm")
}

// amdIntegrated reports whether a node with the properties p is an integrated GPU. Its size does not tell: since Linux 6.10
// it is the memory that the unit may borrow, by default half of the machine's.
func amdIntegrated(p map[string]uint64, drm fs.FS) bool {
	if slices.Contains(integratedTargets, p["gfx_target_version"]) {
		return true
	}
	if drm == nil {
		return false
	}
	// A unit that is newer than the list has a sensor for the voltage of the northbridge, which the kernel gives to no GPU.
	labels, _ := fs.Glob(drm, fmt.Sprintf("renderD%d/device/hwmon/*/in1_label", p["drm_render_minor"])) // the pattern is valid
	return slices.ContainsFunc(labels, func(path string) bool {
		label, _ := fs.ReadFile(drm, path)
		return strings.TrimSpace(string(label)) == "vddnb"
	})
}

// amdMemory returns the MiB of memory on a GPU.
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

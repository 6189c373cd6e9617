package task

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
)

// GPU is a GPU that a machine offers to jobs. The zero value is the GPU that the label gpu=true stands for on a machine
// where lanjobs finds none: nothing is known about it.
type GPU struct {
	Index  int       `json:"index"` // the GPU's number among those of its vendor, from 0
	Vendor GPUVendor `json:"vendor,omitempty"`
	// ID names the GPU in its vendor's variable. It is the GPU's UUID, or its index if it has none.
	ID       string `json:"id,omitempty"`
	Name     string `json:"name,omitempty"`
	MemoryMB int    `json:"memory_mb,omitempty"` // 0 if unknown
}

// GPUVendor is the maker of a GPU.
type GPUVendor string

// The values of GPUVendor.
const (
	GPUNvidia GPUVendor = "nvidia"
	GPUAMD    GPUVendor = "amd"
	GPUApple  GPUVendor = "apple"
)

// The labels of a machine that offers GPUs.
const (
	GPULabel       = "gpu"
	GPUVendorLabel = "gpu.vendor"
)

// GPUVar is the variable with the indexes of an attempt's GPUs.
const GPUVar = "LANJOBS_GPU"

const (
	// WholeGPU is one GPU, in the thousandths of Resources.MilliGPU.
	WholeGPU = 1000
	// MaxGPUs limits the GPUs of a machine, and so those of an attempt.
	MaxGPUs = 64
	// MaxGPUText limits the bytes of a GPU's vendor, id and name.
	MaxGPUText = 100
)

// Variable returns the variable by which the vendor's libraries are told which GPUs to use, or "" if there is none.
func (v GPUVendor) Variable() string {
	switch v {
	case GPUNvidia:
		return "CUDA_VISIBLE_DEVICES"
	case GPUAMD:
		return "ROCR_VISIBLE_DEVICES"
	}
	return ""
}

// GPUVars returns the variables that tell a task its GPUs, or nil if it has none. It sets the variable of one vendor only: AMD's
// libraries apply both in turn, so the two together would hide every GPU but the first.
func GPUVars(cards []GPU) []KV {
	if len(cards) == 0 {
		return nil
	}
	vars := []KV{{GPUVar, strings.Join(Map(cards, func(g GPU) string { return strconv.Itoa(g.Index) }), ",")}}
	if name := cards[0].Vendor.Variable(); name != "" {
		vars = append(vars, KV{name, strings.Join(Map(cards, func(g GPU) string { return g.ID }), ",")})
	}
	return vars
}

// TellsOfGPUs reports whether a node's description has fields that need the feature GPUs.
func (n *NodeInfo) TellsOfGPUs() bool { return len(n.GPUs) > 0 || n.GPUsOff }

// GPUSum returns a checksum of what a node's description says about GPUs, or 0 if it says nothing. By it the leader notices that the
// ledger's copy is out of date.
func (n *NodeInfo) GPUSum() uint32 {
	if !n.TellsOfGPUs() {
		return 0
	}
	sum := crc32.NewIEEE()
	for _, g := range n.GPUs {
		fmt.Fprintln(sum, g.Index, g.Vendor, g.ID, g.MemoryMB)
	}
	return sum.Sum32() | 1
}

// Cards returns the GPUs that a machine offers. n must have all the machine's labels.
func (n *NodeInfo) Cards() []GPU {
	if n.TellsOfGPUs() {
		return n.GPUs
	}
	if v, _ := n.Label(GPULabel); v == "true" {
		return []GPU{{}}
	}
	return nil
}

// GPUShare is a fraction of one GPU. It keeps the two ways of asking apart, because three times 4Gi must fit on a GPU of 12Gi, and thirds
// are not whole thousandths.
type GPUShare struct{ Milli, MemoryMB int }

// Plus returns the sum of two shares of a GPU.
func (s GPUShare) Plus(o GPUShare) GPUShare {
	return GPUShare{s.Milli + o.Milli, s.MemoryMB + o.MemoryMB}
}

// IsLargeEnough reports whether a share is no larger than the GPU. A GPU of unknown size is too small for any amount of memory.
func (g GPU) IsLargeEnough(s GPUShare) bool {
	return s.Milli <= WholeGPU && int64(s.MemoryMB)*WholeGPU <= int64(WholeGPU-s.Milli)*int64(g.MemoryMB)
}

// Fraction returns a share as a part of the GPU, where 1 is all of it.
func (g GPU) Fraction(s GPUShare) float64 {
	return float64(s.Milli)/WholeGPU + float64(s.MemoryMB)/float64(max(g.MemoryMB, 1))
}

// Jetson reports whether the GPU is the graphics unit of a Jetson. The driver tells that only by the name, as in "Orin (nvgpu)".
func (g GPU) Jetson() bool {
	return g.Vendor == GPUNvidia && (strings.Contains(g.Name, "(nvgpu)") || slices.Contains(strings.Fields(g.Name), "Thor"))
}

// SharesMemory reports whether the GPU's memory is booked as a part of the machine's: on Apple silicon, a Jetson or a DGX Spark.
func (g GPU) SharesMemory() bool {
	spark := g.Vendor == GPUNvidia && slices.Contains(strings.Fields(g.Name), "GB10")
	return g.Vendor == GPUApple || g.Jetson() || spark
}

// MachineMemory returns how many MiB of the machine's own memory a share of the GPU takes.
func (g GPU) MachineMemory(s GPUShare) int {
	switch {
	case !g.SharesMemory():
		return 0
	case g.Vendor == GPUApple:
		return s.MemoryMB + int(int64(g.MemoryMB)*int64(s.Milli)/WholeGPU)
	}
	return s.MemoryMB // the GPU is as large as the machine's memory, so a task that booked all of it could never start
}

// Cards returns how many GPUs an attempt needs. It is 0 for an attempt that needs none.
func (r Resources) Cards() int {
	if r.MilliGPU > 0 || r.GPUMemoryMB > 0 {
		return max(r.MilliGPU/WholeGPU, 1)
	}
	return 0
}

// PerCard returns what an attempt takes of each of its GPUs.
func (r Resources) PerCard() GPUShare { return GPUShare{min(r.MilliGPU, WholeGPU), r.GPUMemoryMB} }

// Suits reports whether a machine with these GPUs can run an attempt when they are all free.
func (r Resources) Suits(cards []GPU) bool {
	return r.Cards() == 0 || len(slices.DeleteFunc(slices.Clone(cards), func(g GPU) bool { return !g.IsLargeEnough(r.PerCard()) })) >= r.Cards()
}

// ValidGPU reports whether r asks for a fraction of one GPU, for whole GPUs, for memory on one GPU, or for no GPU.
func (r Resources) ValidGPU() bool {
	hasValidMemory := r.GPUMemoryMB >= 0 && r.GPUMemoryMB <= MaxResourceMB
	asksForBoth := r.MilliGPU != 0 && r.GPUMemoryMB != 0
	return ValidMilliGPU(r.MilliGPU) && hasValidMemory && !asksForBoth
}

// ValidMilliGPU reports whether a number of thousandths is a fraction of one GPU or a number of whole GPUs.
func ValidMilliGPU(n int) bool {
	isFractionOrWhole := n < WholeGPU || n%WholeGPU == 0
	return n >= 0 && n <= MaxGPUs*WholeGPU && isFractionOrWhole
}

// GPUSize writes an amount of a GPU's memory as a job file does, such as 12Gi or 16376Mi.
func GPUSize(mb int) string {
	if mb%(1<<9) == 0 && mb >= 1<<10 {
		return strconv.FormatFloat(float64(mb)/(1<<10), 'f', -1, 64) + "Gi"
	}
	return strconv.Itoa(mb) + "Mi"
}

// String returns the GPU's name and size, such as "NVIDIA GeForce RTX 3060, 12Gi".
func (g GPU) String() string {
	switch {
	case g.Vendor == "":
		return "a GPU of unknown size, from the label gpu=true"
	case g.MemoryMB == 0:
		return g.Name + ", size unknown"
	}
	return g.Name + ", " + GPUSize(g.MemoryMB)
}

// GPUPart writes a number of GPUs with at most three decimals, such as 0.25 or 2.
func GPUPart(cards float64) string {
	return strings.TrimSuffix(strings.TrimRight(strconv.FormatFloat(cards, 'f', 3, 64), "0"), ".")
}

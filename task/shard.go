package task

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task/text/clip"
)

type ShardState uint8

// The shard states. A pending shard that waits for its retry time is shown as "backoff".
const (
	ShardPending ShardState = iota
	ShardAssigned
	ShardRunning
	ShardSucceeded
	ShardFailed // failed permanently; only a user's retry runs it again
	ShardCancelled
	ShardStates = int(ShardCancelled) + 1
)

func (s ShardState) String() string {
	return [...]string{"pending", "assigned", "running", "succeeded", "failed", "cancelled"}[s]
}

// Leased reports whether a node holds a lease on the shard.
func (s ShardState) Leased() bool { return s == ShardAssigned || s == ShardRunning }

// Done reports whether the shard will not run any more.
func (s ShardState) Done() bool { return s >= ShardSucceeded }

// RangeSpec divides the numbers in [Start, End) into shards of Size numbers each. The last shard may be smaller.
type RangeSpec struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"`
	Size  int64 `json:"size"`
}

// Shards returns the number of shards, rounded up; 0 if the range is empty, reversed, longer than MaxRange or without a Size.
func (r RangeSpec) Shards() int64 {
	n := r.End - r.Start
	if n <= 0 || n > MaxRange || r.Size <= 0 {
		return 0
	}
	return (n-1)/r.Size + 1
}

// Shard returns the part of the range for a shard number, counted from 0.
func (r RangeSpec) Shard(n int) ShardRange {
	start := r.Start + int64(n)*r.Size
	return ShardRange{Start: start, End: min(start+r.Size, r.End)}
}

// ShardRange is the part of a range that one shard works on; End is exclusive.
type ShardRange struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"`
}

// Len returns how many numbers the range contains.
func (r ShardRange) Len() int64 { return max(r.End-r.Start, 0) }

// Resources are the CPUs, memory, disk space and GPUs that are reserved for one attempt.
type Resources struct {
	MilliCPU int `json:"milli_cpu,omitempty"` // thousandths of a CPU; with 0, one CPU is reserved and no limit is enforced
	MemoryMB int `json:"memory_mb,omitempty"`
	DiskMB   int `json:"disk_mb,omitempty"`
	// MilliGPU is a part of one GPU in thousandths, or a number of whole GPUs. GPUMemoryMB asks for a part by its size instead.
	MilliGPU    int `json:"milli_gpu,omitempty"`
	GPUMemoryMB int `json:"gpu_memory_mb,omitempty"`
	// NoSlot lets an attempt run beside those that fill the slots of its machine.
	NoSlot bool `json:"no_slot,omitempty"`
}

// Booked returns the resources to reserve for an attempt. If r requests no CPU, one CPU is reserved with the slot.
func (r Resources) Booked() Resources {
	if r.MilliCPU <= 0 && !r.NoSlot {
		r.MilliCPU = DefaultMilliCPU
	}
	return r
}

// IsLarge reports whether an attempt needs more than a slot and its CPU.
func (r Resources) IsLarge() bool { return !r.Ordinary() || r.Cards() > 0 }

// Ordinary reports whether an attempt requests at most one CPU and no memory or disk. Such an attempt only needs a free slot,
// and its GPUs.
func (r Resources) Ordinary() bool {
	return r.MilliCPU <= DefaultMilliCPU && r.MemoryMB == 0 && r.DiskMB == 0
}

// ShardKeyVars are the variables that a shard_key may use. Their values are known when the stage starts and are the same for every attempt.
var ShardKeyVars = []string{"LANJOBS_JOB_NAME", "LANJOBS_STAGE", "LANJOBS_SHARD", "LANJOBS_ITEM", "LANJOBS_SCHEDULED_FOR"}

// VarsIn returns the names of all ${NAME} references in a template, in order.
func VarsIn(template string) []string {
	var out []string
	ExpandVars(template, len(template), func(name string) (string, bool) {
		out = append(out, name)
		return "", true
	})
	return out
}

// ExpandShardKey fills in a shard_key template for one shard. It replaces each ${NAME} of ShardKeyVars with value(NAME), and does
// not expand the inserted text again. A key longer than MaxShardKey bytes is cut and ends with a hash of the full key.
// It also replaces the variables of cells.
func ExpandShardKey(template string, value func(name string) string, cells ...KV) string {
	// The expansion needs no length limit, because the template and the inserted values already have one.
	key, _ := ExpandVars(template, math.MaxInt, func(name string) (string, bool) {
		if !slices.Contains(ShardKeyVars, name) {
			return Lookup(cells)(name)
		}
		return value(name), true
	})
	if len(key) <= MaxShardKey {
		return key
	}
	sum := sha256.Sum256([]byte(key))
	return clip.Bytes(key, MaxShardKey-1-2*len(sum)) + "#" + hex.EncodeToString(sum[:])
}

// EscapeVars returns the template that ExpandVars turns into a text, whatever variables there are.
func EscapeVars(text string) string { return strings.ReplaceAll(text, "${", "$${") }

// Literal returns the text of a template, and true, if every ${ in it is escaped. Otherwise it returns the template and false.
func Literal(template string) (string, bool) {
	if strings.Count(template, "${") > strings.Count(template, "$${") {
		return template, false
	}
	return strings.ReplaceAll(template, "$${", "${"), true
}

// ExpandVars replaces each ${NAME} for which value returns true, and turns $${ into ${. Inserted values are not expanded again. It returns
// false once the result exceeds limit bytes, so that repeated variables cannot exhaust memory.
func ExpandVars(s string, limit int, value func(name string) (string, bool)) (expanded string, fits bool) {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(s, "${")
		if !found {
			before = s
		}
		if b.Len()+len(before) > limit {
			return "", false
		}
		b.WriteString(before)
		if !found {
			return b.String(), true
		}
		if strings.HasSuffix(before, "$") { // $${NAME} is the escape for a literal ${NAME}; the $ is already written
			b.WriteString("{")
			s = rest
			continue
		}
		end := strings.IndexAny(rest, "}$") // also stop at $, or many unclosed ${ would take quadratic time
		if end >= 0 && rest[end] == '}' {
			if v, ok := value(rest[:end]); ok {
				if b.Len()+len(v) > limit {
					return "", false
				}
				b.WriteString(v)
				s = rest[end+1:]
				continue
			}
		}
		b.WriteString("${")
		s = rest
	}
}

// maxRanges limits how many ranges Numbers stores, so that its size is bounded even for a million shards.
const maxRanges = 20

// Numbers is a set of shard numbers that were added in ascending order.
type Numbers struct {
	Len    int
	ranges []Range
	cut    bool
}

// Add adds a number that is higher than all before it.
func (n *Numbers) Add(k int) {
	n.Len++
	last := len(n.ranges) - 1
	switch {
	case last >= 0 && n.ranges[last].Last == k-1 && !n.cut:
		n.ranges[last].Last = k
	case len(n.ranges) == maxRanges:
		n.cut = true
	default:
		n.ranges = append(n.ranges, Range{First: k, Last: k})
	}
}

// Ranges returns the numbers that the set holds.
func (n *Numbers) Ranges() []Range { return n.ranges }

// Complete reports whether the set holds all added numbers. It drops numbers once it has maxRanges ranges.
func (n *Numbers) Complete() bool { return !n.cut }

// String writes the numbers as ranges: 0-3,7.
func (n *Numbers) String() string {
	var parts []string
	for _, r := range n.ranges {
		text := strconv.Itoa(r.First)
		if r.Last > r.First {
			text += "-" + strconv.Itoa(r.Last)
		}
		parts = append(parts, text)
	}
	if n.cut {
		parts = append(parts, fmt.Sprintf("… (%d in all)", n.Len))
	}
	return strings.Join(parts, ",")
}

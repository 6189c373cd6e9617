package task

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// NodeID is the UUID of a node. It is made once, kept in the data folder, and never changes with address or name.
type NodeID string

// JobID names a job: "j" and six or more characters of Crockford's base 32 in lower case.
type JobID string

// JobIDChars is Crockford's base 32 alphabet in lower case. It omits i, l, o and u, which are easy to misread.
const JobIDChars = "0123456789abcdefghjkmnpqrstvwxyz"

// RequestID is made by a client for one write. Repeating the write with the same id is harmless.
type RequestID string

// HeaderRequestID carries a RequestID over HTTP, to a node's API and to the socket of a running task. MaxRequestID is its
// greatest length in bytes.
const (
	HeaderRequestID = "Lanjobs-Request-Id"
	MaxRequestID    = 128
)

// Valid reports whether r consists of 1 to MaxRequestID printable ASCII characters and has no spaces.
func (r RequestID) Valid() bool {
	return r != "" && len(r) <= MaxRequestID && !strings.ContainsFunc(string(r), func(c rune) bool { return c <= ' ' || c > '~' })
}

// Of returns r combined with a hash of the request's content, so that a different request with the same id is not mistaken for a
// retry. An empty id stays empty.
func (r RequestID) Of(what ...[]byte) RequestID {
	if r == "" {
		return ""
	}
	h := sha256.New()
	for _, part := range what {
		fmt.Fprintf(h, "%d ", len(part))
		h.Write(part)
	}
	sum := "~" + hex.EncodeToString(h.Sum(nil)[:8])
	if len(r)+len(sum) > MaxRequestID {
		whole := sha256.Sum256([]byte(r))
		r = RequestID(hex.EncodeToString(whole[:]))
	}
	return r + RequestID(sum)
}

// Fence is the number of a lease. Each new lease in the cluster gets a higher one. 0 means no fence.
type Fence uint64

// GenerationBits is the number of low bits of a Fence that count leases. The bits above them hold the cluster's generation, which
// rises with each recovery or restore.
const GenerationBits = 40

// Generation returns the high bits of the fence, which increase when the cluster is recovered or restored from a backup.
func (t Fence) Generation() uint64 { return uint64(t) >> GenerationBits }

// ExecutionID identifies one attempt to run a shard.
type ExecutionID string

// Execution returns the id of the attempt that has this fence. Fences are unique, so the ids are too.
func (t Fence) Execution() ExecutionID {
	return ExecutionID("x" + strconv.FormatUint(uint64(t), 36))
}

// Fence returns the fence of the attempt, or 0 if x is malformed.
func (x ExecutionID) Fence() Fence {
	n, err := strconv.ParseUint(strings.TrimPrefix(string(x), "x"), 36, 64)
	if err != nil {
		return 0
	}
	return Fence(n)
}

type ShardRef struct {
	Job   JobID `json:"job"`
	Stage int   `json:"stage"` // index in Spec.Stages
	Shard int   `json:"shard"` // the shard number, starting at 0
}

// Ref names a job, stage, shards or attempt as users type it: JOB[/STAGE[/SHARDS][#ATTEMPT]]. SHARDS looks like "3" or "3,7,10-19".
type Ref struct {
	Job     string
	Stage   string // "" = all stages
	Shards  []Range
	Attempt int    // 0 means the latest attempt
	Item    string // the item by which the user has named the only shard, if any; ParseRef never sets it
}

// Range is an inclusive range of shard numbers.
type Range struct {
	First int `json:"first"`
	Last  int `json:"last"`
}

// ParseRef reads a Ref. The error says which part is wrong and how to write it.
func ParseRef(s string) (Ref, error) {
	var r Ref
	body, attempt, hasAttempt := strings.Cut(s, "#")
	if hasAttempt {
		n, err := strconv.Atoi(attempt)
		if err != nil || n < 1 {
			return r, fmt.Errorf("attempt %q in %q must be a number, 1 or higher (write JOB/STAGE/N#1)", attempt, s)
		}
		r.Attempt = n
	}
	parts := strings.Split(body, "/")
	if parts[0] == "" || len(parts) > 3 {
		return r, fmt.Errorf("%q is not JOB, JOB/STAGE or JOB/STAGE/N", s)
	}
	r.Job = parts[0]
	if len(parts) > 1 {
		r.Stage = parts[1]
	}
	if len(parts) > 2 {
		ranges, err := ParseRanges(parts[2])
		if err != nil {
			return r, fmt.Errorf("%w in %q", err, s)
		}
		r.Shards = ranges
	}
	return r, nil
}

// ParseRanges parses a list of shard numbers such as "3,7,10-19".
func ParseRanges(s string) ([]Range, error) {
	var out []Range
	for part := range strings.SplitSeq(s, ",") {
		first, last, isRange := strings.Cut(part, "-")
		a, err := strconv.Atoi(first)
		b := a
		if err == nil && isRange {
			b, err = strconv.Atoi(last)
		}
		if err != nil || a < 0 || b < a {
			return nil, fmt.Errorf("tasks %q: write numbers and ranges as 3,7,10-19", part)
		}
		out = append(out, Range{a, b})
	}
	return out, nil
}

// MergeRanges sorts ranges and merges those that overlap.
func MergeRanges(rs []Range) []Range {
	slices.SortFunc(rs, func(a, b Range) int { return a.First - b.First })
	out := rs[:0]
	for _, r := range rs {
		if n := len(out); n > 0 && r.First <= out[n-1].Last {
			out[n-1].Last = max(out[n-1].Last, r.Last)
			continue
		}
		out = append(out, r)
	}
	return out
}

// FormatRanges writes sorted shard numbers the way ParseRanges reads them.
func FormatRanges(shards []int) string {
	var b strings.Builder
	for i := 0; i < len(shards); {
		j := i
		for j+1 < len(shards) && shards[j+1] == shards[j]+1 {
			j++
		}
		if b.Len() > 0 {
			b.WriteByte(',')
		}
		b.WriteString(strconv.Itoa(shards[i]))
		if j > i {
			b.WriteByte('-')
			b.WriteString(strconv.Itoa(shards[j]))
		}
		i = j + 1
	}
	return b.String()
}

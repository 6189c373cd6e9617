package observe

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"lanjobs/task"
)

// lineEncoder writes events as lines of JSON, exactly as encoding/json would. Every member writes several lines for each job, and with
// encoding/json those lines cost more CPU time than applying the job to the ledger.
type lineEncoder struct {
	wall int64  // timestamp of the previous event, which the next event often shares
	time string // cached text of the previous event's timestamp
}

// appendLine appends the JSON of an event, with an extra field "time" that shows the leader's wall clock in readable form.
func (l *lineEncoder) appendLine(b []byte, e *task.Event) []byte {
	b = strconv.AppendUint(append(b, `{"index":`...), e.Index, 10)
	b = strconv.AppendInt(append(b, `,"n":`...), int64(e.N), 10)
	b = strconv.AppendInt(append(b, `,"clock":`...), int64(e.Clock), 10)
	b = appendInt(b, `,"wall":`, e.Wall)
	b = appendString(b, `,"event":`, e.Kind)
	b = appendString(b, `,"job":`, e.Job)
	b = appendString(b, `,"job_name":`, e.JobName)
	b = appendString(b, `,"queue":`, e.Queue)
	b = appendString(b, `,"stage":`, e.Stage)
	b = appendString(b, `,"shards":`, e.Shards)
	b = appendInt(b, `,"attempt":`, e.Attempt)
	b = appendString(b, `,"execution":`, e.Execution)
	b = appendUint(b, `,"token":`, e.Fence)
	b = appendUint(b, `,"last_token":`, e.LastFence)
	b = appendString(b, `,"node":`, e.Node)
	b = appendString(b, `,"node_name":`, e.NodeName)
	b = appendInt(b, `,"ttl_ms":`, e.TTL)
	b = appendInt(b, `,"expiry":`, e.Expiry)
	b = appendInt(b, `,"last_renewal":`, e.LastRenewal)
	b = appendInt(b, `,"waited_ms":`, e.Waited)
	b = appendInt(b, `,"took_ms":`, e.Took)
	b = appendString(b, `,"end":`, e.End)
	b = appendInt(b, `,"exit_code":`, e.ExitCode)
	if e.Slept {
		b = append(b, `,"slept":true`...)
	}
	if e.Lacks != (task.Need{}) {
		lacks, _ := json.Marshal(e.Lacks) // strings can always be encoded
		b = append(append(b, `,"lacks":`...), lacks...)
	}
	if e.Load != nil {
		if load, err := json.Marshal(e.Load); err == nil { // omit the machine's load if it contains NaN, which JSON cannot encode
			b = append(append(b, `,"load":`...), load...)
		}
	}
	b = appendUint(b, `,"checkpoint":`, e.Seq)
	b = appendInt(b, `,"bytes":`, e.Bytes)
	b = appendString(b, `,"from":`, e.From)
	b = appendString(b, `,"to":`, e.To)
	b = appendString(b, `,"reason":`, e.Reason)
	b = appendString(b, `,"by":`, e.By)
	if e.Wall != 0 {
		if e.Wall != l.wall {
			l.wall, l.time = e.Wall, time.UnixMilli(e.Wall).UTC().Format("2006-01-02T15:04:05.000Z")
		}
		b = appendString(b, `,"time":`, l.time)
	}
	return append(b, "}\n"...)
}

func appendInt[T ~int | ~int64](b []byte, key string, n T) []byte {
	if n == 0 {
		return b
	}
	return strconv.AppendInt(append(b, key...), int64(n), 10)
}

func appendUint[T ~uint64](b []byte, key string, n T) []byte {
	if n == 0 {
		return b
	}
	return strconv.AppendUint(append(b, key...), uint64(n), 10)
}

func appendString[T ~string](b []byte, key string, s T) []byte {
	if s == "" {
		return b
	}
	return appendQuoted(append(b, key...), string(s))
}

// appendQuoted appends a JSON string. Strings that need escapes are rare and are left to encoding/json.
func appendQuoted(b []byte, s string) []byte {
	for i := range len(s) {
		if !unescaped[s[i]] {
			quoted, _ := json.Marshal(s) // encoding a string cannot fail
			return append(b, quoted...)
		}
	}
	return append(append(append(b, '"'), s...), '"')
}

// unescaped marks the bytes that encoding/json copies into a string unchanged.
var unescaped = func() (is [256]bool) {
	for c := ' '; c <= '~'; c++ {
		is[c] = !strings.ContainsRune(`"\<>&`, c)
	}
	return is
}()

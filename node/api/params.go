package api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"mime"
	"slices"
	"strconv"
	"strings"
	"time"

	"lanjobs/node/api/strictjson"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/duration"
)

// flag parses a boolean parameter. A name without a value means true.
func (q *request) flag(name string) (bool, error) {
	values, given := q.query[name]
	if !given {
		return false, nil
	}
	switch values[0] {
	case "1", "true", "yes", "":
		return true, nil
	case "0", "false", "no":
		return false, nil
	}
	return false, view.Invalid(fmt.Sprintf("%s %s is neither 1 nor 0", name, view.Quote(values[0])), "")
}

// count parses a non-negative integer parameter and limits it to most. It returns def if the parameter is absent.
func (q *request) count(name string, def, most int) (int, error) {
	text := q.query.Get(name)
	if text == "" {
		return def, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 0 {
		return 0, view.Invalid(fmt.Sprintf("%s %s is not a number from 0 on", name, view.Quote(text)), "")
	}
	return min(n, most), nil
}

// page parses the page size of a list request.
func (q *request) page() (int, error) {
	n, err := q.count("limit", defaultPage, maxPage)
	if n == 0 {
		n = defaultPage
	}
	return n, err
}

// list reads a parameter with several values, separated by commas. known, if given, lists the allowed values.
func (q *request) list(name string, known []string) ([]string, error) {
	text := q.query.Get(name)
	if text == "" {
		return nil, nil
	}
	values := strings.Split(text, ",")
	if len(values) > maxValues {
		return nil, view.Invalid(fmt.Sprintf("%s has more than %d values", name, maxValues), "")
	}
	for _, v := range values {
		if known != nil && !slices.Contains(known, v) {
			return nil, view.Invalid(name+" "+view.Quote(v)+" is not known", "one of "+strings.Join(known, ", "))
		}
	}
	return values, nil
}

// ranges reads shard numbers: 3,7,10-19. The result is sorted and has no overlaps, so that it can be searched.
func (q *request) ranges(name string) ([]task.Range, error) {
	text := q.query.Get(name)
	if text == "" {
		return nil, nil
	}
	rs, err := task.ParseRanges(text)
	if err != nil {
		return nil, view.Invalid(err.Error(), "")
	}
	return inOrder(rs), nil
}

func inOrder(rs []task.Range) []task.Range {
	slices.SortFunc(rs, func(a, b task.Range) int { return cmp.Compare(a.First, b.First) })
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

// duration reads a length of time: seconds, or as job files have it (90s, 1h30m).
func (q *request) duration(name string, most time.Duration) (time.Duration, error) {
	text := q.query.Get(name)
	if text == "" {
		return 0, nil
	}
	d, ok := lengthOf(text)
	if !ok || d > most {
		return 0, view.Invalid(fmt.Sprintf("%s %s is not a length of time up to %s", name, view.Quote(text), duration.Long(most.Seconds())), "write seconds, or 90s, 5m, 1h30m")
	}
	return d, nil
}

func lengthOf(text string) (time.Duration, bool) {
	if m, err := duration.Parse(text); err == nil {
		return m.Duration(), true
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, false
	}
	return secondsOf(f)
}

// secondsOf converts seconds to a duration. It returns false for an invalid number.
func secondsOf(f float64) (time.Duration, bool) {
	if !(f >= 0 && f <= duration.Max.Duration().Seconds()) || math.IsNaN(f) {
		return 0, false
	}
	return time.Duration(f * float64(time.Second)), true
}

// moment parses a time parameter: RFC 3339, or a duration before now. It returns the zero time if the parameter is absent.
func (q *request) moment(name string) (time.Time, error) {
	text := q.query.Get(name)
	if text == "" {
		return time.Time{}, nil
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t, nil
	}
	d, ok := lengthOf(text)
	if !ok {
		return time.Time{}, view.Invalid(name+" "+view.Quote(text)+" is neither a time nor a length of time", "write 2026-11-29T12:00:00Z, or 1h for an hour ago; the + of a zone is %2B in a query")
	}
	return q.arrived.Add(-d), nil
}

// decode parses a JSON body. It refuses unknown fields instead of ignoring them. An empty body gives the zero value.
func (q *request) decode(v any) error {
	if len(bytes.TrimSpace(q.body)) == 0 {
		return nil
	}
	if kind := mediaType(q.http.Header.Get("Content-Type")); kind != typeJSON && kind != "" {
		return view.Invalid("the body's type is "+view.Quote(kind)+", not "+typeJSON, "")
	}
	return strictjson.Decode(q.body, v)
}

// withBody wraps a function that takes a decoded request body into a handler.
func withBody[B any](h func(context.Context, *request, B) (*reply, error)) handler {
	return func(ctx context.Context, q *request) (*reply, error) {
		var b B
		if err := q.decode(&b); err != nil {
			return nil, err
		}
		return h(ctx, q, b)
	}
}

// noFields refuses a body with fields on a route that takes none, so that no field is silently ignored.
func noFields(q *request) error { return q.decode(&struct{}{}) }

// mediaType returns a Content-Type without its parameters, even if they are malformed.
func mediaType(header string) string {
	kind, _, err := mime.ParseMediaType(header)
	if err != nil && !errors.Is(err, mime.ErrInvalidMediaParameter) {
		return ""
	}
	return kind
}

package reach

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"strconv"

	"lanjobs/cli/screen"
	"lanjobs/task"
)

const pageSize = 1000

// Pages calls do for each element of a list of any length. It returns the index of the first page.
func Pages[T any](ctx context.Context, cl *Client, path string, q url.Values, do func(T) error) (index uint64, err error) {
	if q = maps.Clone(q); q == nil { // the caller may use q again
		q = url.Values{}
	}
	q.Set("limit", strconv.Itoa(pageSize))
	for {
		var l task.List[T]
		if err := cl.Get(ctx, path, q, &l); err != nil {
			return index, err
		}
		if index == 0 {
			index = l.Index
		}
		for _, item := range l.Items {
			if err := do(item); err != nil {
				return index, err
			}
		}
		if l.Next == "" || l.Next == q.Get("after") {
			return index, nil
		}
		q.Set("after", l.Next)
	}
}

// Gather fetches all pages of a list.
func Gather[T any](ctx context.Context, cl *Client, path string, q url.Values, keep func(T) bool) (task.List[T], error) {
	var items []T
	index, err := Pages(ctx, cl, path, q, func(item T) error {
		if keep == nil || keep(item) {
			items = append(items, item)
		}
		return nil
	})
	return screen.List("", index, items), err
}

const eventsLimit = 1000

// Cursor is a place in the events of a cluster. An event that a node sends twice, after a change of leader or at the end of a page, is
// delivered only once.
type Cursor struct {
	index uint64
	n     int
}

// Newest returns the position after all events so far.
func Newest(ctx context.Context, cl *Client) (Cursor, error) {
	var l task.List[task.Event]
	var c Cursor
	err := cl.Get(ctx, "/v1/events", url.Values{"tail": {"1"}}, &l)
	for _, e := range l.Items {
		c.Pass(e)
	}
	return c, err
}

// Pass reports whether an event is new, and moves the cursor behind it.
func (c *Cursor) Pass(e task.Event) bool {
	if e.Index < c.index || e.Index == c.index && c.index > 0 && e.N <= c.n {
		return false
	}
	c.index, c.n = e.Index, e.N
	return true
}

// After returns the cursor as the API writes it, "" at the beginning.
func (c *Cursor) After() string {
	if c.index == 0 {
		return ""
	}
	return fmt.Sprintf("%d.%d", c.index, c.n)
}

// Read calls do for every event after the cursor, page by page.
func (c *Cursor) Read(ctx context.Context, cl *Client, q url.Values, do func(task.Event) error) error {
	q = maps.Clone(q)
	q.Set("limit", fmt.Sprint(eventsLimit))
	for {
		if after := c.After(); after != "" {
			q.Set("after", after)
		}
		var l task.List[task.Event]
		if err := cl.Get(ctx, "/v1/events", q, &l); err != nil {
			return err
		}
		fresh := false
		for _, e := range l.Items {
			if !c.Pass(e) {
				continue
			}
			fresh = true
			if err := do(e); err != nil {
				return err
			}
		}
		if !fresh || l.Next == "" {
			return nil
		}
	}
}

package client

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/url"
	"strconv"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

const pageSize = 1000

// Pages calls do for each item of a paginated list, until do returns false. It returns the Raft log index of the first response.
func Pages[T any, R apitype.Paged[T]](ctx context.Context, cl *Client, list apitype.Endpoint[apitype.None, R], do func(T) bool) (index uint64, err error) {
	list = list.Set("limit", strconv.Itoa(pageSize))
	for {
		reply, err := cl.Read(ctx, list)
		if err != nil {
			return index, err
		}
		l := (*reply).Page()
		index = cmp.Or(index, l.Index)
		for _, item := range l.Items {
			if !do(item) {
				return index, nil
			}
		}
		if l.Next == "" || l.Next == list.Query.Get("after") {
			return index, nil
		}
		list = list.Set("after", l.Next)
	}
}

// Gather fetches all pages of a list.
func Gather[T any, R apitype.Paged[T]](ctx context.Context, cl *Client, list apitype.Endpoint[apitype.None, R]) (*apitype.List[T], error) {
	var items []T
	index, err := Pages(ctx, cl, list, func(item T) bool { items = append(items, item); return true })
	return new(screen.List("", index, items)), err
}

// Cursor is a position in the cluster's event log. It filters out events that arrive twice, for example after a change of leader.
type Cursor struct {
	index uint64
	n     int
}

// Newest returns a cursor at the current end of the event log.
func Newest(ctx context.Context, cl *Client) (Cursor, error) {
	var c Cursor
	l, err := cl.Read(ctx, apitype.ListEvents.Set("tail", "1"))
	for _, e := range l.Items {
		c.Pass(e)
	}
	return c, err
}

// Pass reports whether an event comes after the cursor, and if so advances the cursor.
func (c *Cursor) Pass(e task.Event) bool {
	isInSameEntry := e.Index == c.index && c.index > 0
	if e.Index < c.index || isInSameEntry && e.N <= c.n {
		return false
	}
	c.index, c.n = e.Index, e.N
	return true
}

// After formats the cursor for the API's "after" parameter. It returns "" at the start of the log.
func (c *Cursor) After() string {
	if c.index == 0 {
		return ""
	}
	return fmt.Sprintf("%d.%d", c.index, c.n)
}

// Read calls do for every event after the cursor, page by page.
func (c *Cursor) Read(ctx context.Context, cl *Client, q url.Values, do func(task.Event) error) error {
	q = maps.Clone(q)
	q.Set("limit", fmt.Sprint(pageSize))
	for {
		if after := c.After(); after != "" {
			q.Set("after", after)
		}
		l, err := cl.Read(ctx, apitype.ListEvents.Where(q))
		if err != nil {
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

// StreamEvents calls do for each line of an event stream, until the stream ends. A keep-alive line is passed as an event without a Kind.
func StreamEvents(ctx context.Context, cl *Client, q url.Values, do func(task.Event) error) error {
	resp, err := cl.Open(ctx, apitype.FollowEvents.Where(q).Request)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	for r := bufio.NewReader(resp.Body); ; {
		line, err := r.ReadBytes('\n')
		if err == io.EOF {
			return nil // ignore an incomplete last line
		}
		if err != nil {
			return fmt.Errorf("%w (%v)", ErrBroken, err)
		}
		var e task.Event
		_ = json.Unmarshal(line, &e) // keep-alive lines are empty
		if err := do(e); err != nil {
			return err
		}
	}
}

// MayHaveLongList reports whether the spec of a job may be too large to download for a mere hint.
func MayHaveLongList(j *apitype.JobView) bool { return j.Work().Total > 50_000 }

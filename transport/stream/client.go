package stream

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// TypePacked is the content type of a page that is encoded like a message between nodes. JSON would make large output several times slower.
const TypePacked = "application/vnd.msgpack"

// Get sends one GET request to the API. It returns a refusal as an error.
type Get func(context.Context, apitype.Request) ([]byte, http.Header, error)

// Client reads the output of a job from the API.
type Client struct {
	Get   Get
	Clock task.Clock
	Job   task.JobID
	Query Query
	After string // the cursor of the next page

	Patience time.Duration                               // how long a blocked stream waits for a machine
	Retry    func(err error, failing time.Duration) bool // reports whether to repeat a request; nil means no
	Wake     chan struct{}                               // ends a pause; may be nil

	mu sync.Mutex // held during a request
}

// Pauses between pages. They grow with the age of the stream, so that a short job ends at once and a long one needs few requests.
const (
	minPause   = 2 * time.Millisecond
	busyPause  = 100 * time.Millisecond // while output comes
	quietPause = 500 * time.Millisecond
)

// Read passes each page to use, until the stream ends. Meanwhile After is still the cursor of that page.
func (c *Client) Read(ctx context.Context, use func(*apitype.OutputPage) error) error {
	start := c.Clock.Awake()
	for answered, moved := start, start; ; {
		page, err := c.page(ctx, c.Query)
		if err != nil {
			if ctx.Err() != nil || c.Retry == nil || !c.Retry(err, c.Clock.Awake()-answered) || !async.Sleep(ctx, c.Clock, quietPause) {
				return cmp.Or(context.Cause(ctx), err)
			}
			continue
		}
		if err := use(page); err != nil || page.Done {
			return err
		}
		c.After, answered = page.Next, c.Clock.Awake()
		if len(page.Records) > 0 {
			moved = answered
		}
		if page.Blocked && answered-moved >= c.Patience && !c.Query.GiveUp {
			c.Query.GiveUp = true
			continue
		}
		pause := max(minPause, min((answered-start)/2, busyPause), min((answered-moved)/10, quietPause))
		if !page.More && !async.WaitFor(ctx, c.Clock, pause, c.Wake) {
			return context.Cause(ctx)
		}
	}
}

// Keep tells the machines that the reader is still there, without going on. With release, it tells them that the reader goes away. A
// failure needs no handling: a task goes on by itself if it hears of no reader, and lost output is noticed when it is read.
func (c *Client) Keep(ctx context.Context, release bool) {
	q := c.Query
	q.Release, q.Limit = release, 1
	_, _ = c.page(ctx, q)
}

func (c *Client) page(ctx context.Context, q Query) (*apitype.OutputPage, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	body, header, err := c.Get(ctx, apitype.GetOutputPage.At(c.Job).Where(q.values(c.After)).Set("packed", "1").Request)
	if err != nil {
		return nil, err
	}
	page := &apitype.OutputPage{}
	if header.Get("Content-Type") == TypePacked {
		// A large page mostly has one record. The decoder reuses this one, and would enlarge its own in small steps.
		page.Records = []apitype.OutputRecord{{Data: make([]byte, 0, len(body))}}[:0]
		return page, transport.Decode(body, page)
	}
	return page, json.Unmarshal(body, page)
}

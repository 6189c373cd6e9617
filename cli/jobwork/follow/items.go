package follow

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strconv"
	"sync"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// shardLister returns the first page of the shards that a query selects. It returns nil if the node does not answer at once: a display can
// do without.
type shardLister func(job task.JobID, q url.Values) []apitype.ShardView

const listTimeout = 2 * time.Second

func listerOf(ctx context.Context, cl *client.Client) shardLister {
	return func(job task.JobID, q url.Values) []apitype.ShardView {
		q.Set("limit", "1000")
		l, _ := cl.Try(ctx, apitype.ListShards.At(job).Where(q), client.Limit(listTimeout))
		return l.Items
	}
}

// itemColumns limits the width of an item that stands for its shard.
const itemColumns = 40

// ItemOf returns what a person calls a shard: its item, or its machine in a broadcast. It returns "" if the shard has only a number.
func ItemOf(v *apitype.ShardView) string { return ShortItem(cmp.Or(v.Item, v.PinnedName)) }

// ItemsOf returns what a person calls a shard, with the count of its other unfinished items, as in "a.wav and 19 more".
func ItemsOf(v *apitype.ShardView) string {
	if v.Batch == nil || v.Item == "" || v.Batch.Done == v.Batch.Items {
		return ItemOf(v)
	}
	return SomeOf([]string{ItemOf(v)}, int(v.Batch.Items-v.Batch.Done))
}

// ShortItem makes an item fit into a sentence or a table.
func ShortItem(item string) string { return screen.ClipMiddle(screen.OneLine(item), itemColumns) }

// Named returns a text such as "broken.mov (main/2)". item may be "".
func Named(item, shard string) string {
	if item == "" {
		return shard
	}
	return item + " (" + shard + ")"
}

// itemPage is how many items are requested at once.
const itemPage = 100

// items looks up the items of shards.
type items struct {
	mu    sync.Mutex
	known map[ShardKey]knownItem // up to about newsLimit; then all are forgotten
}

type knownItem struct {
	text     string
	changing bool // the shard has several items, so text changes
}

func (c *items) of(list shardLister, k ShardKey) knownItem {
	c.mu.Lock()
	defer c.mu.Unlock()
	item, ok := c.known[k]
	if ok && !item.changing || list == nil {
		return item
	}
	if c.known == nil || len(c.known) > newsLimit {
		c.known = map[ShardKey]knownItem{}
	}
	first := k.Shard - k.Shard%itemPage
	selected := fmt.Sprintf("%d-%d", first, first+itemPage-1)
	if ok {
		selected = strconv.Itoa(k.Shard)
	}
	c.known[k] = item // do not ask again if there is no answer
	for _, v := range list(k.Job, url.Values{"stage": {k.Stage}, "shards": {selected}}) {
		c.known[ShardKey{k.Job, v.Stage, v.Shard}] = knownItem{ItemsOf(&v), v.Batch != nil}
	}
	return c.known[k]
}

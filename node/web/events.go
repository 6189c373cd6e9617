package web

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	"lanjobs/task"
)

type eventsData struct {
	Filter url.Values
	Events []task.Event
}

func events(v *visit) any {
	query := v.params("kind", "job", "node")
	query.Set("tail", "100")
	return eventsData{query, v.events(maps.Clone(query))}
}

// defaultEventKinds returns the kinds of events that pages show by default. It omits lease renewals and checkpoints, which are too frequent.
var defaultEventKinds = sync.OnceValue(func() string {
	kinds := []string{string(task.EventLeaseGrant), string(task.EventLeaseRelease), string(task.EventLeaseExpire), string(task.EventLeaseRefuse)}
	for _, k := range task.EventKinds {
		if noun, _, _ := strings.Cut(string(k), "."); noun != "lease" && k != task.EventCheckpoint && !slices.Contains(kinds, noun) {
			kinds = append(kinds, noun)
		}
	}
	return strings.Join(kinds, ",")
})

// events fetches the events that match a query, the newest first.
func (v *visit) events(query url.Values) []task.Event {
	query.Set("kind", cmp.Or(query.Get("kind"), defaultEventKinds()))
	list := getItems[task.Event](v, "/v1/events", query)
	slices.Reverse(list)
	return list
}

// downloadEvents sends all events of a filter as JSON Lines.
func downloadEvents(v *visit) {
	for query := v.params("kind", "job", "node"); ; {
		list := get[task.List[json.RawMessage]](v, "/v1/events", query)
		if v.err != nil && query.Has("after") {
			v.abortDownload(v.err)
		} else if v.err != nil {
			return
		}
		v.w.Header().Set("Content-Type", "application/x-ndjson")
		v.w.Header().Set("Content-Disposition", `attachment; filename="events.jsonl"`)
		for _, e := range list.Items {
			_ = json.NewEncoder(v.w).Encode(e)
		}
		if query.Set("after", list.Next); list.Next == "" {
			return
		}
	}
}

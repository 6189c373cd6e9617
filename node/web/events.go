package web

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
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

func events(ctx context.Context, v *visit) (string, any, error) {
	query := v.asked("kind", "job", "node")
	query.Set("tail", "100")
	list, err := v.events(ctx, maps.Clone(query))
	return "Events", eventsData{query, list}, err
}

// notable are the kinds of events that pages show unless a person names others. Renewals and checkpoints would crowd them out.
var notable = sync.OnceValue(func() string {
	kinds := []string{string(task.EventLeaseGrant), string(task.EventLeaseRelease), string(task.EventLeaseExpire), string(task.EventLeaseRefuse)}
	for _, k := range task.EventKinds {
		if noun, _, _ := strings.Cut(string(k), "."); noun != "lease" && k != task.EventCheckpoint && !slices.Contains(kinds, noun) {
			kinds = append(kinds, noun)
		}
	}
	return strings.Join(kinds, ",")
})

// events returns events, the newest first.
func (v *visit) events(ctx context.Context, query url.Values) ([]task.Event, error) {
	if !query.Has("kind") {
		query.Set("kind", notable())
	}
	list, err := get[task.List[task.Event]](ctx, v, "/v1/events", query)
	slices.Reverse(list.Items)
	return list.Items, err
}

// downloadEvents sends all events of a filter as JSON Lines.
func (s *Site) downloadEvents(w http.ResponseWriter, r *http.Request) {
	v := &visit{api: s.api, r: r}
	for query := v.asked("kind", "job", "node"); ; {
		list, err := get[task.List[json.RawMessage]](r.Context(), v, "/v1/events", query)
		if err != nil && query.Has("after") {
			panic(http.ErrAbortHandler) // the browser must not take half a file for the whole
		} else if err != nil {
			s.fail(w, r, err)
			return
		}
		w.Header().Set("Content-Type", "application/x-ndjson")
		w.Header().Set("Content-Disposition", `attachment; filename="events.jsonl"`)
		for _, e := range list.Items {
			_ = json.NewEncoder(w).Encode(e)
		}
		if query.Set("after", list.Next); list.Next == "" {
			return
		}
	}
}

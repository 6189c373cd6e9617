package web

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
)

const (
	// batchDelay is how long changes are collected before a browser is notified. A busy cluster has thousands of events per second.
	batchDelay = 250 * time.Millisecond
	// refreshEvery is how often pages reload values that change without an event, such as load, progress and remaining time.
	refreshEvery = 10 * time.Second
	// watchEvery is how often the machines' states are compared. No event reports a lost machine during its first minute.
	watchEvery = time.Second
)

// live sends server-sent events that tell a browser which parts of a page to reload. Each event lists the topics that have changed.
func (s *Site) live(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	resp, err := s.api.Open(r.Context(), apitype.FollowEvents.Request)
	if err != nil {
		_, _ = fmt.Fprint(w, "retry: 2000\n\n") // status 200, because after an error status the browser would not reconnect
		return
	}
	defer resp.Body.Close()
	_, _ = fmt.Fprint(w, "retry: 250\n\n")
	control := http.NewResponseController(w)
	changes := make(chan task.Event)
	go readEvents(r, resp.Body, changes)
	machines := make(chan struct{}, 1)
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	watching.Go(func() { s.watchMachines(ctx, machines) })
	topics := map[string]bool{"measured": true} // a browser that reconnects may have missed changes, so it reloads at once
	timer := s.clock.NewTimer(0)
	defer timer.Stop()
	next := s.clock.Awake()
	for {
		select {
		case e, open := <-changes:
			if !open {
				return
			}
			if len(topics) == 0 {
				timer.Reset(batchDelay)
			}
			addTopics(topics, &e)
		case <-machines:
			next = 0
			timer.Reset(0)
		case <-timer.C():
			if now := s.clock.Awake(); now >= next {
				topics["measured"], next = true, now+refreshEvery
			}
			if len(topics) > 0 {
				_, err := fmt.Fprintf(w, "data: %s\n\n", strings.Join(slices.Sorted(maps.Keys(topics)), " "))
				if err != nil || control.Flush() != nil {
					return
				}
				clear(topics)
			}
			timer.Reset(max(next-s.clock.Awake(), batchDelay))
		case <-r.Context().Done():
			return
		}
	}
}

// watchMachines signals changed whenever a machine stops or starts answering, until ctx ends.
func (s *Site) watchMachines(ctx context.Context, changed chan<- struct{}) {
	var before []task.NodeID
	for async.Sleep(ctx, s.clock, watchEvery) {
		status, err := s.api.Call(ctx, apitype.GetStatus.Set("no_jobs", "1"))
		if err != nil {
			continue // the event stream tells the browser if the node is gone
		}
		away, _ := partition(status.Nodes, func(n apitype.NodeView) bool { return n.Away() })
		if now := task.Map(away, func(n apitype.NodeView) task.NodeID { return n.ID }); !slices.Equal(now, before) {
			before = now
			async.Wake(changed)
		}
	}
}

// readEvents decodes the API's event stream and sends each event to a channel. It closes the channel when the stream ends.
func readEvents(r *http.Request, body io.Reader, changes chan<- task.Event) {
	defer close(changes)
	lines := bufio.NewScanner(body)
	lines.Buffer(nil, maxText)
	for lines.Scan() {
		var e task.Event
		if len(lines.Bytes()) == 0 || json.Unmarshal(lines.Bytes(), &e) != nil {
			continue // an empty line is a keep-alive
		}
		select {
		case changes <- e:
		case <-r.Context().Done():
			return
		}
	}
}

// addTopics adds the names (topics) of the page parts that must reload after an event. A lease renewal affects only its job's
// page.
func addTopics(topics map[string]bool, e *task.Event) {
	if e.Job != "" {
		topics[string(e.Job)] = true
	}
	if e.Kind == task.EventLeaseRenew {
		return
	}
	switch noun, _, _ := strings.Cut(string(e.Kind), "."); noun {
	case "node", "leader", "cluster":
		topics["machines"] = true
	case "alert", "channel", "silence", "rule", "notify":
		topics["alerts"] = true
	case "schedule":
		topics["schedules"] = true
	case "queue":
		topics["queues"] = true
	default:
		topics["jobs"] = true
	}
	topics["events"] = true
}

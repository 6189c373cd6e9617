package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/alerts"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/names"
	"lanjobs/transport"
)

// alertHandlers answer the routes of alerts, silences, rules and channels.
type alertHandlers struct {
	ledger ledgerAccess
	leader Leader
	clock  task.Clock
}

// list answers GET /v1/alerts: open alerts first, those that matter most before the others, then ended ones, the newest first.
func (h *alertHandlers) list(_ context.Context, q *request) (*reply, error) {
	states, err := q.list("state", []string{"open", "ended"})
	if err != nil {
		return nil, err
	}
	since, err := q.moment("since")
	if err != nil {
		return nil, err
	}
	out := task.List[task.Alert]{Kind: "AlertList", Items: []task.Alert{}}
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		for _, a := range v.Alerts.List {
			state := "ended"
			if a.Open() {
				state = "open"
			}
			if (len(states) == 0 || slices.Contains(states, state)) && (a.Open() || since.IsZero() || !a.Until.Time().Before(since)) {
				out.Items = append(out.Items, a.Alert)
			}
		}
	})
	slices.SortStableFunc(out.Items, func(a, b task.Alert) int {
		switch {
		case a.Open() != b.Open():
			return cmp.Compare(a.Until, b.Until) // 0 = it is open
		case a.Open():
			return cmp.Or(cmp.Compare(b.Severity.Rank(), a.Severity.Rank()), cmp.Compare(b.Since, a.Since))
		}
		return cmp.Compare(b.Until, a.Until)
	})
	return ok(out, nil)
}

// ack answers POST /v1/alerts/{ref}/ack.
func (h *alertHandlers) ack(ctx context.Context, q *request) (*reply, error) {
	id := q.value("ref")
	if _, err := h.ledger.propose(ctx, &fsm.SetAlert{Alert: task.Alert{ID: id}, Action: fsm.AlertAck, By: q.by}); err != nil {
		return nil, err
	}
	var out task.Alert
	h.ledger.look(q, func(v *view.View) {
		if a := v.Alerts.Get(id); a != nil {
			out = a.Alert
		}
	})
	return ok(out, nil)
}

// silences answers GET /v1/silences.
func (h *alertHandlers) silences(_ context.Context, q *request) (*reply, error) {
	out := task.List[task.Silence]{Kind: "SilenceList", Items: []task.Silence{}}
	now := task.MomentOf(h.clock.Wall())
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		for _, s := range v.Alerts.Silences {
			if s.Until > now {
				out.Items = append(out.Items, *s)
			}
		}
	})
	return ok(out, nil)
}

// silence answers POST /v1/silences.
func (h *alertHandlers) silence(ctx context.Context, q *request, b transport.SilenceBody) (*reply, error) {
	length, valid := secondsOf(b.ForSeconds)
	if !valid || length <= 0 {
		return nil, view.Invalid("for_seconds says for how long: it must be more than 0", "")
	}
	h.ledger.look(q, func(v *view.View) { b.Only = alerts.SubjectOf(v.State, b.Only) })
	c := &fsm.SetSilence{Only: b.Only, Until: task.MomentOf(h.clock.Wall().Add(length)), Reason: b.Reason, By: q.by}
	if _, err := h.ledger.propose(ctx, c); err != nil {
		return nil, err
	}
	var out task.Silence
	h.ledger.look(q, func(v *view.View) {
		for _, s := range v.Alerts.Silences {
			if s.Only == c.Only && s.Until == c.Until {
				out = *s
			}
		}
	})
	return ok(out, nil)
}

// endSilence answers DELETE /v1/silences/{ref}.
func (h *alertHandlers) endSilence(ctx context.Context, q *request) (*reply, error) {
	_, err := h.ledger.propose(ctx, &fsm.SetSilence{ID: q.value("ref"), End: true, By: q.by})
	return ok(struct{}{}, err)
}

// rules answers GET /v1/rules.
func (h *alertHandlers) rules(_ context.Context, q *request) (*reply, error) {
	out := task.List[task.AlertRule]{Kind: "RuleList"}
	h.ledger.look(q, func(v *view.View) { out.Index, out.Items = v.Index, alerts.Rules(v.State) })
	return ok(out, nil)
}

// rule returns the rule of a name as it is set now.
func (h *alertHandlers) rule(q *request) (*task.AlertRule, error) {
	var all []task.AlertRule
	h.ledger.look(q, func(v *view.View) { all = alerts.Rules(v.State) })
	var known []string
	for i := range all {
		if all[i].Name == q.value("ref") {
			return &all[i], nil
		}
		known = append(known, all[i].Name)
	}
	hint := "All rules: lanjobs alerts rule"
	if near := task.Nearest(known, q.value("ref")); near != "" {
		hint = fmt.Sprintf("Did you mean %q?", near)
	}
	return nil, task.NewProblem(task.ErrNotFound, "there is no rule "+view.Quote(q.value("ref")), hint)
}

// setRule answers PATCH /v1/rules/{ref}.
func (h *alertHandlers) setRule(ctx context.Context, q *request, b transport.RuleBody) (*reply, error) {
	r, err := h.rule(q)
	if err != nil {
		return nil, err
	}
	c := &fsm.SetAlertRule{Rule: r.Name, Severity: b.Severity, By: q.by}
	if b.AfterSeconds != nil {
		after, valid := secondsOf(*b.AfterSeconds)
		if !valid {
			return nil, view.Invalid("after_seconds is not a valid length of time", "")
		}
		c.After = new(task.MillisOf(after))
	}
	if _, err := h.ledger.propose(ctx, c); err != nil {
		return nil, err
	}
	r, err = h.rule(q)
	return ok(r, err)
}

// channels answers GET /v1/channels, by name. Their URLs are shown without their secrets (task.SecretURL).
func (h *alertHandlers) channels(_ context.Context, q *request) (*reply, error) {
	out := task.List[task.Channel]{Kind: "ChannelList", Items: []task.Channel{}}
	h.ledger.look(q, func(v *view.View) {
		out.Index = v.Index
		for _, ch := range v.Alerts.Channels {
			out.Items = append(out.Items, *ch)
		}
	})
	return ok(out, nil)
}

// channel answers GET /v1/channels/{ref}.
func (h *alertHandlers) channel(_ context.Context, q *request) (*reply, error) {
	var out task.Channel
	err := find(h.ledger.look, q, findChannel, func(_ *view.View, ch *task.Channel) error { out = *ch; return nil })
	return ok(out, err)
}

func findChannel(s *fsm.State, name string) (*task.Channel, error) {
	if ch := s.Alerts.Channel(name); ch != nil {
		return ch, nil
	}
	return nil, task.NewProblem(task.ErrNotFound, "there is no channel "+view.Quote(name)+".", "All channels: lanjobs alerts channel ls")
}

// setChannel answers PUT /v1/channels/{ref}: it creates the channel, or updates the fields given in the body.
func (h *alertHandlers) setChannel(ctx context.Context, q *request, b transport.ChannelBody) (*reply, error) {
	name := q.value("ref")
	if !view.PlainName(name) {
		return nil, view.Invalid("the channel name "+view.Quote(name)+" "+names.Fault(name), fmt.Sprintf("a-z, 0-9 and -, at most %d characters, as in phone", task.MaxNameLength))
	}
	if _, err := h.ledger.propose(ctx, &fsm.SetChannel{Name: name, URL: b.URL, Min: b.Min, Only: b.Only, By: q.by}); err != nil {
		return nil, err
	}
	return h.channel(ctx, q)
}

// removeChannel answers DELETE /v1/channels/{ref}.
func (h *alertHandlers) removeChannel(ctx context.Context, q *request) (*reply, error) {
	var out task.Channel
	err := change(ctx, h.ledger, q, findChannel, func(_ *view.View, ch *task.Channel) (fsm.Command, error) {
		out = *ch
		return &fsm.SetChannel{Name: ch.Name, Remove: true, By: q.by}, nil
	})
	return ok(out, err)
}

// testChannel answers POST /v1/channels/{ref}/test.
func (h *alertHandlers) testChannel(ctx context.Context, q *request) (*reply, error) {
	if err := h.leader.TestChannel(ctx, q.value("ref"), q.id); err != nil {
		return nil, err
	}
	return h.channel(ctx, q)
}

package api

import (
	"cmp"
	"context"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

// alertHandlers serve the API routes for alerts, silences and rules.
type alertHandlers struct {
	ledgerAccess
	clock task.Clock
}

// list answers GET /v1/alerts. Open alerts come first, the most severe at the top. Ended alerts follow, the newest first.
func (h *alertHandlers) list(_ context.Context, q *request) (*apitype.List[task.Alert], error) {
	states, since := q.list("state", []string{"open", "ended"}), q.moment("since")
	wanted := func(state string) bool { return len(states) == 0 || slices.Contains(states, state) }
	return h.look(q, func(v *view.View) (*apitype.List[task.Alert], error) {
		out := newList[task.Alert](v, "AlertList")
		for _, a := range v.Alerts.List {
			endedInTime := !a.Open() && !a.Until.Time().Before(since)
			isListed := a.Open() && wanted("open")
			if isListed || endedInTime && wanted("ended") {
				out.Items = append(out.Items, view.Alert(a.Alert))
			}
		}
		slices.SortStableFunc(out.Items, func(a, b task.Alert) int {
			switch {
			case a.Open() != b.Open():
				return cmp.Compare(a.Until, b.Until) // Until is 0 for an open alert
			case a.Open():
				return cmp.Or(cmp.Compare(b.Severity.Rank(), a.Severity.Rank()), cmp.Compare(b.Since, a.Since))
			}
			return cmp.Compare(b.Until, a.Until)
		})
		return &out, nil
	})
}

// ack answers POST /v1/alerts/{ref}/ack.
func (h *alertHandlers) ack(ctx context.Context, q *request) (*task.Alert, error) {
	if err := h.commit(ctx, &fsm.SetAlert{Alert: task.Alert{ID: q.ref}, Action: fsm.AlertAck, By: q.By}); err != nil {
		return nil, err
	}
	return h.look(q, func(v *view.View) (*task.Alert, error) {
		return new(view.Alert(cmp.Or(v.Alerts.Get(q.ref), &fsm.Alert{}).Alert)), nil
	})
}

// silences answers GET /v1/silences.
func (h *alertHandlers) silences(_ context.Context, q *request) (*apitype.List[task.Silence], error) {
	active := func(s *task.Silence) bool { return s.Until > task.MomentOf(q.arrived) }
	return h.look(q, func(v *view.View) (*apitype.List[task.Silence], error) {
		return listOf(v, "SilenceList", filtered(v.Alerts.Silences, active), copyOf), nil
	})
}

// silence answers POST /v1/silences.
func (h *alertHandlers) silence(ctx context.Context, q *request, b apitype.SilenceBody) (*task.Silence, error) {
	length, valid := secondsOf(b.ForSeconds)
	if !valid || length <= 0 {
		return nil, invalidf("for_seconds, the length of the silence, must be more than 0")
	}
	c := &fsm.SetSilence{Until: task.MomentOf(h.clock.Wall().Add(length)), Reason: b.Reason, By: q.By}
	h.views.Ledger.Read(func(s *fsm.State) { c.Only = alerts.SubjectOf(s, normalSubject(b.Only)) })
	if err := h.commit(ctx, c); err != nil {
		return nil, err
	}
	return h.look(q, func(v *view.View) (*task.Silence, error) {
		for _, s := range slices.Backward(v.Alerts.Silences) {
			if s.Only == c.Only && s.Until == c.Until {
				return new(*s), nil
			}
		}
		return &task.Silence{}, nil
	})
}

// endSilence answers DELETE /v1/silences/{ref}.
func (h *alertHandlers) endSilence(ctx context.Context, q *request) (*apitype.None, error) {
	return &apitype.None{}, h.commit(ctx, &fsm.SetSilence{ID: q.ref, End: true, By: q.By})
}

// rules answers GET /v1/rules.
func (h *alertHandlers) rules(_ context.Context, q *request) (*apitype.List[task.AlertRule], error) {
	return h.look(q, func(v *view.View) (*apitype.List[task.AlertRule], error) {
		return &apitype.List[task.AlertRule]{Kind: "RuleList", Index: v.Index, Items: alerts.Rules(v.State)}, nil
	})
}

func findRule(s *fsm.State, name string) (*task.AlertRule, error) {
	var known []string
	for _, r := range alerts.Rules(s) {
		if r.Name == name {
			return &r, nil
		}
		known = append(known, r.Name)
	}
	return nil, task.NewProblem(task.ErrNotFound, "there is no rule "+view.Quote(name), view.Suggest(known, name, "All rules: "+paste.Command("lanjobs alerts rule")))
}

// setRule answers PATCH /v1/rules/{ref}.
func (h *alertHandlers) setRule(ctx context.Context, q *request, b apitype.RuleBody) (*task.AlertRule, error) {
	return newResource(h.ledgerAccess, findRule, copyOf).update(ctx, q, func(r *task.AlertRule) (fsm.Command, error) {
		c := &fsm.SetAlertRule{Rule: r.Name, Severity: b.Severity, By: q.By}
		if b.AfterSeconds != nil {
			after, valid := secondsOf(*b.AfterSeconds)
			if !valid {
				return nil, invalidf("after_seconds is not a valid duration")
			}
			c.After = new(task.MillisOf(after))
		}
		return c, nil
	})
}

// channelHandlers serve the API routes for alert channels. Responses show a channel's URL without its secrets (task.SecretURL).
type channelHandlers struct {
	resource[*task.Channel, task.Channel]
}

// list answers GET /v1/channels with all channels, sorted by name.
func (h *channelHandlers) list(_ context.Context, q *request) (*apitype.List[task.Channel], error) {
	return h.look(q, func(v *view.View) (*apitype.List[task.Channel], error) {
		return listOf(v, "ChannelList", v.Alerts.Channels, h.show), nil
	})
}

// set answers PUT /v1/channels/{ref}: it creates the channel, or updates the fields given in the body.
func (h *channelHandlers) set(ctx context.Context, q *request, b apitype.ChannelBody) (*task.Channel, error) {
	if err := checkChannel(q.ref, b.URL); err != nil {
		return nil, err
	}
	if b.Only != nil {
		b.Only = new(normalSubject(*b.Only))
	}
	return h.put(ctx, q, &fsm.SetChannel{Name: q.ref, URL: b.URL, Min: b.Min, Only: b.Only, By: q.By})
}

// checkChannel returns an error if a channel cannot have this name or this URL. url may be nil.
func checkChannel(name string, url *string) error {
	if !view.PlainName(name) {
		return badName("channel", name, "phone")
	}
	if url == nil {
		return nil
	}
	return task.SecretURL(*url).Check()
}

// remove answers DELETE /v1/channels/{ref}.
func (h *channelHandlers) remove(ctx context.Context, q *request) (*task.Channel, error) {
	return h.delete(ctx, q, func(ch *task.Channel) fsm.Command { return &fsm.SetChannel{Name: ch.Name, Remove: true, By: q.By} })
}

// test answers POST /v1/channels/{ref}/test: it sends a test message.
func (h *channelHandlers) test(ctx context.Context, q *request, b apitype.TestBody) (*apitype.TestedChannel, error) {
	url := task.SecretURL(b.URL)
	if url != "" {
		if err := checkChannel(q.ref, &b.URL); err != nil {
			return nil, err
		}
	}
	answer, err := h.leader.TestChannel(ctx, q.ref, url, q.id)
	if err != nil {
		return nil, err
	}
	if url != "" {
		return &apitype.TestedChannel{Name: q.ref, URL: url, Min: task.SeverityLow, Answer: answer}, nil
	}
	ch, err := h.get(ctx, q)
	if err != nil {
		return nil, err
	}
	return &apitype.TestedChannel{Channel: *ch, Answer: answer}, nil
}

func findChannel(s *fsm.State, name string) (*task.Channel, error) {
	if ch := s.Alerts.Channel(name); ch != nil {
		return ch, nil
	}
	return nil, task.NewProblem(task.ErrNotFound, "there is no channel "+view.Quote(name)+".", "All channels: "+paste.Command("lanjobs alerts channel ls"))
}

// normalSubject gives the name in a subject the spelling that the names of jobs have.
func normalSubject(s task.Subject) task.Subject { return task.Subject(names.Normal(string(s))) }

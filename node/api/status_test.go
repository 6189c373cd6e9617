package api

import (
	"context"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// body is a fake Process and Doctor.
type body struct {
	stops          int
	testsEveryPeer bool            // at the latest call of Doctor
	askers         []apitype.Asker // of the calls of TryAbsent
}

func (b *body) Process() apitype.ProcessView {
	return apitype.ProcessView{PID: 7, Version: "1.4.0"}
}
func (b *body) Stop(apitype.StopBody) { b.stops++ }
func (b *body) HandOver(context.Context) error {
	return task.NewProblem(task.ErrConflict, "nobody is awake", "")
}
func (b *body) Doctor(_ context.Context, q *transport.DoctorRequest) *apitype.DoctorView {
	b.testsEveryPeer = q.EveryPeer
	return &apitype.DoctorView{Node: "n1", Name: "mini-1", Findings: []apitype.Finding{{Check: "disk", Level: apitype.LevelOK, Text: "fine"}}}
}

func (b *body) TryAbsent(_ context.Context, asker apitype.Asker) map[task.NodeID]transport.TryResult {
	b.askers = append(b.askers, asker)
	return nil
}

func TestOnlyTheDoctorCommandHasSleepersDialled(t *testing.T) {
	c, b := newCluster(t), &body{}
	c.rebuild(func(cfg *Config) { cfg.Doctor = b })
	c.call = func(context.Context, task.NodeID, transport.Method, any, any) error { return nil }
	c.ask("POST", "/v1/doctor", "{}").ok(new(apitype.List[apitype.DoctorView]))
	c.ask("POST", "/v1/doctor", `{"nodes":["n1","n3","n4"]}`, transport.HeaderAsker, "script").ok(new(apitype.List[apitype.DoctorView]))
	if len(b.askers) != 1 || b.askers[0] != apitype.AskerScript {
		t.Errorf("sleepers were dialled for %q", b.askers)
	}
}

func TestOneExaminedMachineTestsEveryPeer(t *testing.T) {
	for request, want := range map[string]string{`{}`: "n1", `{"nodes":["n3"]}`: "n3", `{"nodes":["n1","n3"]}`: "n1"} {
		c, b := newCluster(t), &body{}
		c.rebuild(func(cfg *Config) { cfg.Doctor = b })
		var got string
		c.call = func(_ context.Context, to task.NodeID, _ transport.Method, q, _ any) error {
			if doctor, is := q.(*transport.DoctorRequest); is && doctor.EveryPeer {
				got += string(to)
			}
			return nil
		}
		c.ask("POST", "/v1/doctor", request).ok(new(apitype.List[apitype.DoctorView]))
		if b.testsEveryPeer {
			got += "n1"
		}
		if got != want {
			t.Errorf("%s: %q tests every peer, want %s", request, got, want)
		}
	}
}

func TestProcessAndDoctor(t *testing.T) {
	c := newCluster(t)
	c.get("/v1/process").problem(404, "not_found", "no process of its own")
	c.ask("POST", "/v1/process/stop", "{}").problem(404, "not_found", "no process of its own")
	b := &body{}
	c.rebuild(func(cfg *Config) { cfg.Process, cfg.Doctor = b, b })
	var p apitype.ProcessView
	c.ask("POST", "/v1/process/handover", "").problem(409, "conflict", "nobody is awake")
	if c.get("/v1/process").ok(&p); p.PID != 7 || b.stops != 0 {
		t.Errorf("%+v", p)
	}
	if c.ask("POST", "/v1/process/stop", "{}").ok(&p); b.stops != 1 {
		t.Error("not stopped")
	}
	c.call = func(_ context.Context, to task.NodeID, method transport.Method, _, reply any) error {
		if to == "n3" && method == transport.MethodDoctor {
			reply.(*transport.DoctorReply).View = apitype.DoctorView{Node: "n3", Name: "nas"}
			return nil
		}
		return task.NewProblem(task.ErrNoLeader, "cannot reach "+string(to), "")
	}
	var l apitype.List[apitype.DoctorView]
	if c.ask("POST", "/v1/doctor", "{}").ok(&l); len(l.Items) != 1 || l.Items[0].Name != "mini-1" || l.Items[0].Count(apitype.LevelOK) != 1 {
		t.Errorf("%+v", l)
	}
	c.ask("POST", "/v1/doctor", `{"nodes":["n1","n3","n4"]}`).ok(&l)
	if len(l.Items) != 3 || l.Items[1].Name != "nas" || !l.Items[2].Silent || l.Items[2].Why != "cannot reach n4" || l.Items[2].Node != "n4" {
		t.Errorf("%+v", l)
	}
}

//go:build unix

package runner

import (
	"context"
	"os"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/system/systemtest/tier"
)

// carrier is a workspace.Carrier of two functions, which may be nil.
type carrier struct {
	fetch func(context.Context, *workspace.Workspace) error
	save  func(context.Context, []task.File) error
}

func (c *carrier) Fetch(ctx context.Context, w *workspace.Workspace) error {
	if c.fetch == nil {
		return nil
	}
	return c.fetch(ctx, w)
}

func (c *carrier) Save(ctx context.Context, _ *workspace.Workspace, b workspace.FileSet) error {
	if b.Record != nil {
		return b.Record(ctx, b.Files, nil)
	}
	if c.save == nil {
		return nil
	}
	return c.save(ctx, b.Files)
}

func leaving(pattern, text string) *task.Spec {
	return job(func(s *task.StageSpec) { s.Run, s.Results = text, []string{pattern} })
}

func TestOnlyFilesOfTheTaskBecomeResults(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	asRoot(t)
	var secret string
	b := newTestRunner(t, func(c *Config) {
		c.RunAs, c.Carrier = "nobody", &carrier{fetch: func(_ context.Context, w *workspace.Workspace) error { return os.Link(secret, w.Dir+"/roots") }}
	})
	secret = b.file("secret", "key")
	for text, want := range map[string]string{"touch out": "", "ln -s " + secret + " out": "leads out", "mv roots out": "another user", "mkfifo out": "matches no file"} {
		if _, e := b.run(leaving("o*", text)); (e.Outcome.End == task.EndExited) != (want == "") || !strings.Contains(e.Outcome.Message, want) {
			t.Errorf("%s: %+v", text, e.Outcome)
		}
	}
}

func TestOneAlternativeOfARequiredResultMustMatch(t *testing.T) {
	t.Parallel()
	b := newTestRunner(t, func(c *Config) { c.Carrier = &carrier{} })
	for text, want := range map[string]string{"touch a.jpg": "", "touch 'a.{png,jpg}'": "", "touch a.gif": `"*.{png,jpg}" matches no file`} {
		spec := leaving("*.{png,jpg}", text)
		st := &spec.Stages[0]
		st.OptionalResults = []string{"*.{png,jpg}", "*.png", "*.jpg"}
		st.Results = append(st.Results, st.OptionalResults...)
		if _, e := b.run(spec); (e.Outcome.End == task.EndExited) != (want == "") || !strings.Contains(e.Outcome.Message, want) {
			t.Errorf("%s: %+v", text, e.Outcome)
		}
	}
}

func TestNothingIsFetchedWithoutTheProgram(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	b := newTestRunner(t, func(c *Config) {
		c.Carrier = &carrier{fetch: func(context.Context, *workspace.Workspace) error { return workspace.End(task.EndNoFile, 0, "away") }}
	})
	for program, want := range map[string]task.End{"sh": task.EndNoFile, "no-such-program": task.EndUnmet} {
		spec := leaving("out", "true")
		spec.Stages[0].Programs = []string{program}
		if _, e := b.run(spec); e.Outcome.End != want {
			t.Errorf("%s: %+v", program, e.Outcome)
		}
	}
}

func TestCancelStopsTransfers(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	begun := make(chan bool)
	hang := func(ctx context.Context) error { begun <- true; <-ctx.Done(); return ctx.Err() }
	for _, slow := range []*carrier{
		{fetch: func(ctx context.Context, _ *workspace.Workspace) error { return hang(ctx) }},
		{save: func(ctx context.Context, _ []task.File) error { return hang(ctx) }},
	} {
		b := newTestRunner(t, func(c *Config) { c.Carrier = slow })
		x := b.start(leaving("out", "touch out"), far())
		<-begun
		b.run(script("true")) // the hung file transfer must not delay other attempts
		if b.r.Fetches(x) != (slow.fetch != nil) {
			t.Error("an agent that ends must give back an attempt that fetches, and leave one that saves to the next agent")
		}
		b.r.Stop(x, task.StopCancel, task.Hour)
		if e := b.exit(x); e.Outcome.End != task.EndCancelled {
			t.Errorf("%+v", e.Outcome)
		}
	}
}

func TestRestartedNodeSavesResultsUnlessTheMachineRebooted(t *testing.T) {
	tier.Medium(t)
	t.Parallel()
	begun := make(chan bool)
	b := newTestRunner(t, func(c *Config) {
		c.Carrier = &carrier{save: func(ctx context.Context, _ []task.File) error { begun <- true; <-ctx.Done(); return ctx.Err() }}
	})
	x := b.start(leaving("out", "touch out"), far())
	<-begun
	b.close()
	saved := 0
	b.cfg.Carrier = &carrier{save: func(_ context.Context, results []task.File) error { saved += len(results); return nil }}
	b.open()
	e := b.exit(x)
	if e.Outcome.End != task.EndExited || saved != 1 || !b.r.Held()[0].Running {
		t.Errorf("%+v, %d saved, held: %+v", e.Outcome, saved, b.r.Held())
	}
	if o := b.r.saveResults(&attempt{record: &record{Boot: "earlier"}}, e.Outcome); o.End != task.EndLeaseLost {
		t.Errorf("after a restart of the machine: %+v", o)
	}
}

func TestOnlyAHomeThatMustStayAwakeIsAnAnchor(t *testing.T) {
	tier.Medium(t)
	for _, c := range []struct {
		spec  *task.Spec
		offer task.Sum
		want  task.NodeID
	}{{leaving("a", ":"), "", ""}, {leaving("a", ":"), "list", "pc"}, {leaving("a", ":").WithReader(), "", "pc"}} {
		c.spec.Home = task.Home{Node: "pc", Offer: c.offer}
		if rec, _, err := newRecord(&task.Assignment{}, c.spec, "", ""); err != nil || rec.Workspace.Anchor != c.want {
			t.Errorf("%+v: %+v, %v", c, rec, err)
		}
	}
}

package fsm

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// longJob returns a job whose spec has somewhat more than size bytes.
func longJob(id, script string, size int) *SubmitJob {
	st := stage("main", size/1000)
	for i := range st.Shards {
		st.Items = append(st.Items, itoa(i)+strings.Repeat("x", 1000))
	}
	st.Run = script
	c := submit(id, st)
	c.Digest = []byte(id + script)
	return c
}

// commit applies a command through its encoding.
func commit(t *testing.T, s *State, c Command) *task.Problem {
	t.Helper()
	results, _, err := s.Apply(s.Index+1, (&Entry{Commands: []Command{c}}).Encode())
	if err != nil {
		t.Fatal(err)
	}
	return results[0].Err
}

// A member may restart from a snapshot between any two parts.
func TestASpecInPartsArrivesWhole(t *testing.T) {
	tier.Slow(t)
	s := New()
	commit(t, s, nodeAt("a", 1, Level))
	first, second := longJob("j1", "false", task.MaxSpecBytes), longJob("j1", "true", task.MaxSpecBytes)
	for step, c := range []Command{first, &RetryJob{Job: "j1", Spec: second.Spec, Digest: second.Digest}} {
		spec := []*SubmitJob{first, second}[step].Spec
		parts, last := SplitIntoParts(c)
		for i, part := range parts {
			if p := commit(t, s, part); p != nil || len(part.Data) > partSize {
				t.Fatal(p, len(part.Data))
			}
			if i%16 == 0 {
				var snapshot bytes.Buffer
				err := s.Snapshot().Write(&snapshot)
				if s, _ = Decode(snapshot.Bytes()); err != nil || s == nil || s.NeededLevel() != 5 {
					t.Fatalf("the snapshot after part %d: %v", i, err)
				}
			}
		}
		if p := commit(t, s, last); p != nil || s.Jobs.Get("j1").Spec.JSON != string(spec) || s.parts.size != 0 {
			t.Fatalf("%T: %v; %d bytes of parts are left", c, p, s.parts.size)
		}
	}
	if p := commit(t, s, nodeAt("elder", 1, 4)); p == nil {
		t.Error("a machine that cannot hold the list has registered")
	}
}

func TestASpecWithoutAllItsPartsIsRefused(t *testing.T) {
	parts, last := SplitIntoParts(longJob("j1", "true", 2*partSize))
	for name, commands := range map[string][]Command{
		"no parts":       {},
		"a gap":          {parts[0], parts[2]},
		"a part twice":   {parts[0], parts[1], parts[1]},
		"another leader": {parts[0], parts[1], parts[2], &Elected{Node: "a", Term: 2}},
		"given up":       {parts[0], parts[1], parts[2], &PutSpecPart{}},
	} {
		s := New()
		for _, c := range commands {
			commit(t, s, c)
		}
		if p := commit(t, s, last); !errors.Is(p, task.ErrConflict) || s.Jobs.Get("j1") != nil || s.NeededLevel() != task.FirstLevel {
			t.Errorf("%s: %v, level %d", name, p, s.NeededLevel())
		}
	}
}

func TestPartsAreLimited(t *testing.T) {
	s := New()
	if p := commit(t, s, &PutSpecPart{Data: make([]byte, task.MaxListBytes)}); p != nil {
		t.Fatal(p)
	}
	if p := commit(t, s, &PutSpecPart{Offset: task.MaxListBytes, Data: []byte{0}}); p == nil {
		t.Error("the parts have grown beyond the limit of a job")
	}
}

// parts adds a job and its update that came in parts, and leaves the beginning of another spec.
func (w laterWork) parts() {
	first, second := longJob("jparts", "false", 1000), longJob("jparts", "true", 1000)
	w.must(&PutSpecPart{Data: first.Spec[:500]}, &PutSpecPart{Offset: 500, Data: first.Spec[500:]},
		&SubmitJob{Job: "jparts", Digest: first.Digest, Parts: len(first.Spec)})
	w.must(&PutSpecPart{Data: second.Spec}, &RetryJob{Job: "jparts", Digest: second.Digest, Parts: len(second.Spec)})
	w.must(&PutSpecPart{Data: first.Spec[:500]})
}

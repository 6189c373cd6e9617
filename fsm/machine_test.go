package fsm

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/property"
	"lanjobs/task/system/systemtest/tier"
)

// machine runs a random history through a state, a twin of it that is now and then restored from its snapshot, and the
// model, and compares the three after each entry.
type machine struct {
	*world
	t     interface{ Fatalf(string, ...any) }
	twin  *State
	model *model
	index uint64
	log   [][]byte
	audit *audit

	snapshot    *Snapshot // an earlier snapshot, which must never change
	snapshotSum [sha256.Size]byte
}

func newMachine(t interface{ Fatalf(string, ...any) }, c chooser) *machine {
	return &machine{world: &world{chooser: c, s: New()}, t: t, twin: New(), model: newModel(), audit: newAudit()}
}

// step applies one Raft entry to the state, its second replica and the reference model.
func (m *machine) step(b *Entry) []Result {
	m.index++
	entry := b.Encode()
	m.log = append(m.log, bytes.Clone(entry))
	settled := settledShards(m.s)
	results, events, err := m.s.Apply(m.index, entry)
	if err != nil {
		m.t.Fatalf("entry %d: %v", m.index, err)
	}
	results2, events2, _ := m.twin.Apply(m.index, entry)
	if a, b := fmt.Sprintf("%+v %+v", texts(results), events), fmt.Sprintf("%+v %+v", texts(results2), events2); withoutPointers(a) != withoutPointers(b) {
		m.t.Fatalf("entry %d: the twins answer differently:\n%s\n%s", m.index, a, b)
	}
	clear(entry) // Raft reuses its buffers, so the state must not point into them

	m.model.advance(b)
	given, audited := len(m.model.fences), m.model.audited
	for i, c := range b.Commands {
		if aboutYield(c) {
			m.copyYields()
		}
		if aboutAlerts(c) || aboutYield(c) {
			continue // the model has no rules for these commands
		}
		hasMembers := false
		for _, n := range m.model.nodes {
			hasMembers = hasMembers || n.inc > 0 && !n.gone
		}
		for _, j := range m.model.jobs {
			j.orderly = m.upgraded && hasMembers
		}
		ok, answer := m.model.apply(c)
		if have := answerOf(c, results[i]); ok != (results[i].Err == nil) || answer != have && !(have == "" && !ok) {
			m.t.Fatalf("entry %d: %T %+v is answered %v, %q; the model says %v, %q", m.index, c, c, results[i].Err, have, ok, answer)
		}
	}
	m.copyYields()
	m.learn(b, results)
	m.laws(events, given, audited)
	if err := settled.check(m.s, b); err != nil {
		m.t.Fatalf("entry %d: %v", m.index, err)
	}
	return results
}

// copyYields tells the model which machines yield to their owners, because a scheduled broadcast does not wait for those.
func (m *machine) copyYields() {
	for id, n := range m.model.nodes {
		have := m.s.Nodes.Get(id)
		n.yields = have != nil && have.Yields()
	}
}

// laws checks the invariants that must hold after each Raft entry.
func (m *machine) laws(events []task.Event, given, audited int) {
	if err := m.s.Check(); err != nil {
		m.t.Fatalf("after entry %d: %v", m.index, err)
	}
	if err := m.twin.Check(); err != nil {
		m.t.Fatalf("twin after entry %d: %v", m.index, err)
	}
	if err := m.model.compare(m.s); err != nil {
		m.t.Fatalf("after entry %d: %v", m.index, err)
	}
	if m.s.Digest() != m.twin.Digest() {
		m.t.Fatalf("after entry %d the twins differ", m.index)
	}
	all := m.model.fences
	for i := max(given, 1); i < len(all); i++ {
		if all[i] <= all[i-1] {
			m.t.Fatalf("entry %d: token %d follows %d", m.index, all[i], all[i-1])
		}
	}
	refused := 0
	for i, e := range events {
		if e.Index != m.index || e.N != i {
			m.t.Fatalf("entry %d: event %d is numbered %d.%d", m.index, i, e.Index, e.N)
		}
		if e.Kind == task.EventLeaseRefuse {
			refused++
		}
		if err := m.audit.read(e); err != nil {
			m.t.Fatalf("entry %d: %v", m.index, err)
		}
	}
	if err := m.audit.compare(m.s); err != nil {
		m.t.Fatalf("after entry %d: %v", m.index, err)
	}
	if want := m.model.audited - audited; refused != want {
		m.t.Fatalf("entry %d: %d stale tokens were refused, the audit log shows %d", m.index, want, refused)
	}
}

// restore rebuilds the twin from its snapshot. It checks that the previous snapshot is unchanged and takes a new one.
func (m *machine) restore() {
	if m.snapshot != nil && m.snapshot.s.Digest() != m.snapshotSum {
		m.t.Fatalf("a snapshot from before entry %d was changed by later entries", m.index)
	}
	m.snapshot, m.snapshotSum = m.s.Snapshot(), m.s.Digest()
	m.twin = reread(m.t, m.twin)
	if m.s.Digest() != m.twin.Digest() {
		m.t.Fatalf("after entry %d: the restored twin differs", m.index)
	}
}

// reread gives the state that a snapshot of s holds.
func reread(t interface{ Fatalf(string, ...any) }, s *State) *State {
	var buf bytes.Buffer
	if err := s.Snapshot().Write(&buf); err != nil {
		t.Fatalf("%v", err)
	}
	out, err := Decode(buf.Bytes())
	if err != nil {
		t.Fatalf("%v", err)
	}
	clear(buf.Bytes())
	return out
}

func texts(rs []Result) (out []string) {
	for _, r := range rs {
		out = append(out, fmt.Sprint(r.Err, r.Fences, r.TTLs, r.Codes, r.Version, r.Job, r.Existed))
	}
	return out
}

// withoutPointers cuts addresses out of a printed value.
func withoutPointers(s string) string {
	var b bytes.Buffer
	for i := 0; i < len(s); i++ {
		if s[i] == '0' && i+1 < len(s) && s[i+1] == 'x' {
			for i++; i+1 < len(s) && (s[i+1] >= '0' && s[i+1] <= '9' || s[i+1] >= 'a' && s[i+1] <= 'f'); i++ {
			}
			continue
		}
		b.WriteByte(s[i])
	}
	return b.String()
}

// answerOf formats the details of a result the way the model does.
func answerOf(c Command, r Result) string {
	switch c.(type) {
	case *SubmitJob:
		return string(r.Job) + r.Schedule
	case *FireSchedule:
		return string(r.Job)
	case *Cursor:
		if r.Err == nil {
			return fmt.Sprint(r.Range)
		}
	case *Grant, *RegisterNode:
		if r.Err == nil {
			return fmt.Sprint(r.Fences)
		}
	case *Renew:
		if r.Err == nil {
			return fmt.Sprint(r.TTLs)
		}
	case *Report:
		return fmt.Sprint(r.Codes)
	case *PutState:
		if r.Err == nil {
			return fmt.Sprint(r.Version)
		}
	}
	return ""
}

// drawn takes its random choices from the rapid library.
type drawn struct{ t *rapid.T }

func (d drawn) Intn(n int) int { return rapid.IntRange(0, n-1).Draw(d.t, "choice") }

func TestRandomHistoriesKeepInvariants(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		m := newMachine(t, drawn{t})
		m.upgraded = m.one(2)
		actions := map[string]func(*rapid.T){"restore": func(*rapid.T) { m.restore() }}
		if m.upgraded {
			for n := range 4 {
				actions["cancelOrKeep"+strconv.Itoa(n)] = func(*rapid.T) { m.step(m.entry(m.cancelOrKeep())) }
			}
		}
		for _, k := range kinds {
			for n := range k.weight {
				actions[k.name+strconv.Itoa(n)] = func(*rapid.T) {
					cs := []Command{k.make(m.world)}
					for m.one(3) {
						cs = append(cs, m.command())
					}
					m.step(m.entry(cs...))
				}
			}
		}
		t.Repeat(actions)
	})
}

// These histories have hundreds of entries each. Set FSM_SEED to run a single history, or FSM_RUNS to choose how many run.
func TestLongHistoriesKeepInvariants(t *testing.T) {
	tier.Slow(t)
	first, runs := int64(1), 12
	if v := os.Getenv("FSM_RUNS"); v != "" {
		runs, _ = strconv.Atoi(v)
	}
	if v := os.Getenv("FSM_SEED"); v != "" {
		first, _ = strconv.ParseInt(v, 10, 64)
		runs = 1
	}
	for seed := first; seed < first+int64(runs); seed++ {
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			m := newMachine(t, seeded(seed))
			m.upgraded = seed%2 == 0
			for range 300 {
				m.step(m.entry())
				if m.one(20) {
					m.restore()
				}
			}
		})
	}
}

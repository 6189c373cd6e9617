package fsm

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/wire"
	"lanjobs/task/system/systemtest/tier"
)

var (
	update  = flag.Bool("update", false, "write the compatibility files of the present level and of the newest release, if they are missing")
	further = flag.String("further", "", "with -update: write a further history of the present level, such as -further=-wake")
)

// compatDir has a folder with a log and a snapshot for each level, see its README.md. No flag rewrites a folder that exists.
const compatDir = "../testdata/compat"

func compatName(level int) string { return "v" + itoa(level) }

func TestOldLogsAndSnapshotsGiveTheSameState(t *testing.T) {
	tier.Slow(t)
	present := filepath.Join(compatDir, compatName(Level)+*further)
	_, missing := os.Stat(present)
	if missing != nil && !*update {
		t.Errorf("level %d has no files yet: go test ./fsm -run SameState -update", Level)
	}
	if missing != nil && *update {
		writeCompat(t, present)
	}
	dirs, err := filepath.Glob(filepath.Join(compatDir, "v*"))
	if err != nil || len(dirs) == 0 {
		t.Fatal("no compatibility files", dirs, err)
	}
	accepted := map[int]map[string]int{} // for each level, the commands in its histories
	for _, dir := range dirs {
		number, _, _ := strings.Cut(filepath.Base(dir)[1:], "-")
		level, _ := strconv.Atoi(number)
		if accepted[level] == nil {
			accepted[level] = map[string]int{}
		}
		t.Run(filepath.Base(dir), func(t *testing.T) {
			var digests strings.Builder
			s, seen, needed := New(), accepted[level], 0
			replies := readReplies(t, dir)
			for i, entry := range readLog(t, dir) {
				b, err := DecodeEntry(entry)
				if err != nil {
					t.Fatalf("entry %d: %v", i+1, err)
				}
				results, events, err := s.Apply(uint64(i+1), entry)
				if err != nil {
					t.Fatal(err)
				}
				if want, ok := replies[itoa(i+1)]; ok {
					if got, err := json.Marshal([]any{results, events}); !bytes.Contains(got, []byte(want)) {
						t.Errorf("entry %d: got the results and events %s (error: %v), want them to contain %s", i+1, got, err, want)
					}
				}
				for k, c := range b.Commands {
					if results[k].Err == nil {
						seen[fmt.Sprintf("%T", c)]++
					}
				}
				if err := s.Check(); err != nil {
					t.Fatalf("after entry %d: %v", i+1, err)
				}
				needed = max(needed, b.level())
				d := s.Digest()
				fmt.Fprintf(&digests, "%d %s\n", i+1, hex.EncodeToString(d[:]))
			}
			if needed = max(needed, s.NeededLevel()); needed != level {
				t.Errorf("the history needs level %d: let laterEntries use what level %d adds", needed, level)
			}
			data := readFile(t, dir, "ledger.snapshot")
			old, err := Decode(data)
			if err != nil {
				t.Fatal(err)
			}
			if old.Digest() != s.Digest() {
				t.Error("the snapshot and the log of the same history give different states")
			}
			if missing != nil && dir == present {
				if err := os.WriteFile(filepath.Join(dir, "ledger.digests"), []byte(digests.String()), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want := strings.Split(string(readFile(t, dir, "ledger.digests")), "\n")
			for i, got := range strings.Split(digests.String(), "\n") {
				if i >= len(want) || got != want[i] {
					t.Fatalf("the state after entry %d is not what it was: Apply or the snapshot has changed, and replicas of both versions would part. Let the change wait for a higher level than that of %s: docs/internals/development.md", i+1, dir)
				}
			}
		})
	}
	for level, seen := range accepted {
		for _, c := range commands {
			if name := fmt.Sprintf("%T", c); inLog(c) && seen[name] == 0 && NeedOf(c).Level <= level {
				t.Errorf("no history of level %d has an accepted %s", level, name)
			}
		}
	}
}

func readFile(t *testing.T, dir, name string) []byte {
	data, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// readReplies returns, by the number of an entry, a text that its results or events must contain. Most histories have no such file.
func readReplies(t *testing.T, dir string) map[string]string {
	data, err := os.ReadFile(filepath.Join(dir, "ledger.replies"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	replies := map[string]string{}
	for line := range strings.Lines(string(data)) {
		entry, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		replies[entry] = text
	}
	return replies
}

// readLog reads length-prefixed log entries.
func readLog(t *testing.T, dir string) (out [][]byte) {
	for data := readFile(t, dir, "ledger.log"); len(data) > 0; {
		n, k := binary.Uvarint(data)
		if k <= 0 || n > uint64(len(data)-k) {
			t.Fatalf("%s: the log is cut", dir)
		}
		out = append(out, data[k:k+int(n)])
		data = data[k+int(n):]
	}
	return out
}

// writeCompat makes a history in which every command is accepted at least once.
func writeCompat(t *testing.T, dir string) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	seed, entries := int64(1), 0
	for ; entries == 0; seed++ {
		if seed > 3000 {
			t.Fatal("no random history shows every command and all that a snapshot can hold")
		}
		entries = showsAll(seed)
	}
	m := newMachine(t, seeded(seed-1))
	for range entries {
		m.step(m.entry())
	}
	apply := func(b *Entry) []Result {
		m.log = append(m.log, b.Encode())
		results, _ := m.s.ApplyEntry(uint64(len(m.log)), b)
		return results
	}
	for _, b := range laterEntries(m.s) {
		apply(b)
	}
	later := laterWork{t, m.s, func(c ...Command) []Result { return apply(&Entry{Wall: m.s.Wall, Commands: c}) }}
	later.files()
	later.items()
	later.setup()
	later.yield()
	later.followers()
	later.gpus()
	later.ahead()
	later.parts()
	later.image()
	later.upgrade()
	later.tokens()
	later.removal()
	later.speeds()
	later.scores()
	later.overruns()
	later.deliveries()
	later.launcher()
	later.wake()
	later.cleanup()
	later.warnings()
	later.kept()
	later.reports()
	later.stops()
	later.turns()
	later.checkpoints()
	later.repeats()
	later.untouched()
	later.dropped()
	later.containerLosses()
	later.reportedWarnings()
	later.survivors()
	later.backlogs()
	later.cancelledBy()
	later.droppedMessages()
	later.exemptions()
	later.wholeCheckpoints()
	later.absoluteLinks()
	later.earlierCheckpoints()
	later.revivedFiles()
	later.withheld()
	later.lostLeases()
	later.hurried()
	later.exec()
	later.cancelledTasks()
	later.lengthened()
	later.judgedAgain()
	later.startsOnce()
	later.obstacles()
	later.scripts()
	later.absent()
	later.previous()
	later.onlyVoter()
	later.unwatched(apply)
	later.bound(apply)
	later.beforeAdoption()
	later.raisedLevel()
	later.adopted()
	later.strict()
	later.downloads()
	later.stop()
	var log []byte
	for _, entry := range m.log {
		log = append(binary.AppendUvarint(log, uint64(len(entry))), entry...)
	}
	var snapshot bytes.Buffer
	if err := m.s.Snapshot().Write(&snapshot); err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"ledger.log": log, "ledger.snapshot": snapshot.Bytes()} {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// laterEntries upgrades all members, and then uses what was added after the first level.
func laterEntries(s *State) []*Entry {
	upgrade := &Entry{Wall: s.Wall}
	for _, n := range s.Nodes.Members() {
		c := node(string(n.Info.ID), n.Incarnation+1)
		c.Info.Level, c.Info.Slots = Level, 64
		upgrade.Commands = append(upgrade.Commands, c)
	}
	later := []Command{&SetQueue{Name: task.DefaultQueue, Max: new(0)}, laterJob(), &CollectJobs{Chosen: true}}
	for j := range s.Jobs.Each {
		later = append(later, &SetJob{Job: j.ID, Action: JobSeen})
	}
	st := stage("main", 1)
	first := submit("jupdate", st)
	st.Run, st.Lease = "corrected", task.AutoLease()
	second := submit("jupdate", st)
	later = append(later, first, &RetryJob{Job: "jupdate", Spec: second.Spec, Digest: second.Digest})
	return []*Entry{upgrade, {Wall: s.Wall, Commands: later}}
}

// laterWork adds attempts that store what was added after the first level.
type laterWork struct {
	t     *testing.T
	s     *State
	apply func(...Command) []Result
}

func (w laterWork) must(cs ...Command) {
	w.t.Helper()
	for i, r := range w.apply(cs...) {
		if r.Err != nil || slices.ContainsFunc(r.Codes, func(code string) bool { return code != "" }) {
			w.t.Fatalf("%T: %v %v", cs[i], r.Err, r.Codes)
		}
	}
}

func (w laterWork) lease(job string, shard int) *Lease { return w.leaseIn(job, 0, shard) }

// leaseIn gives a shard to any member that takes it: the history may have left some of them unable to work.
func (w laterWork) leaseIn(job string, stage, shard int) *Lease {
	for _, n := range w.s.Nodes.Members() {
		c := grant(job, stage, shard)
		c.Node, c.Incarnation = n.Info.ID, n.Incarnation
		if fences := w.apply(c)[0].Fences; len(fences) > 0 && fences[0] != 0 {
			return w.s.Leases.Get(fences[0])
		}
	}
	w.t.Fatalf("no member took shard %d of %s", shard, job)
	return nil
}

func (w laterWork) end(l *Lease, o task.Outcome) {
	w.must(&Report{Node: l.Node, Ended: []task.Report{{Job: l.Ref.Job, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: o}}})
}

func (w laterWork) exit(l *Lease, code int, outputs ...task.KV) {
	o := task.Outcome{End: task.EndExited, ExitCode: code}
	w.must(&Report{Node: l.Node, Ended: []task.Report{{Job: l.Ref.Job, Stage: l.Ref.Stage, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: o, Outputs: outputs}}})
}

// files adds a dated result, a note about what was left out, and the file of a failed task.
func (w laterWork) files() {
	st, dated := stage("main", 2), file("film", "1")
	st.Results, dated.Modified = []string{"*"}, 1
	w.must(submit("jfiles", st))
	good, bad := w.lease("jfiles", 0), w.lease("jfiles", 1)
	w.must(&PutResults{Ref: good.Ref, Fence: good.Fence, Files: []task.File{dated}, Final: true, LeftOut: []task.Omission{{Name: "sub", Why: task.OmitFolder}}},
		&PutResults{Ref: bad.Ref, Fence: bad.Fence, Files: []task.File{dated}, Final: true, Failed: true})
}

// strict adds a failed task whose written files are kept in part, its cleanup, and a stage behind that, which is skipped.
func (w laterWork) strict() {
	work, cleanup, prune := stage("copy", 1), stage("start", 1), stage("prune", 1)
	work.Retry.Attempts = 1
	work.KeepsWritten = true
	cleanup.Needs, cleanup.When = []string{"copy"}, task.WhenAlways
	prune.Needs = []string{"start"}
	work.Strict, cleanup.Strict, prune.Strict = true, true, true
	w.must(submit("jstrict", work, cleanup, prune))
	l := w.lease("jstrict", 0)
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{file("model", "1")}, Written: true})
	failure := task.Outcome{End: task.EndExited, ExitCode: 1}
	notKept := []task.Warning{{Kind: task.WrittenNotKept, Name: "no room"}}
	w.must(&Report{Node: l.Node, Ended: []task.Report{{Job: l.Ref.Job, Fence: l.Fence, Outcome: failure, Warnings: notKept}}})
	w.exit(w.leaseIn("jstrict", 1, 0), 0)
}

// downloads adds a private job that stays for its results, of which one was downloaded.
func (w laterWork) downloads() {
	st := stage("main", 1)
	st.Results = []string{"*"}
	c := submit("jdownloaded", st)
	c.Spec, _ = json.Marshal(task.Spec{Name: "jdownloaded", Queue: "default", Retain: task.Day, Stages: []task.StageSpec{st}, KeepsResults: true, Umask: 0o077})
	c.Digest = c.Spec
	w.must(c)
	l := w.lease("jdownloaded", 0)
	model := file("model", "1")
	w.must(&PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{model, file("notes", "2")}, Final: true})
	w.exit(l, 0)
	w.must(&NoteDownloads{Job: "jdownloaded", Results: deliver("main", 0, model).Results})
	if w.s.Jobs.Get("jdownloaded").DownloadedUptime == 0 {
		w.t.Fatal("the download was not stored")
	}
}

// stop lets a machine announce its stop.
func (w laterWork) stop() {
	n := w.s.Nodes.Members()[0]
	w.must(&NoteStop{Node: n.Info.ID, Incarnation: n.Incarnation})
}

// items adds a batch that was divided at a bad item, and whose rest runs with an automatic lease.
func (w laterWork) items() {
	st := batchStage(6, 6)
	st.Lease = task.AutoLease()
	w.must(submit("jitems", st))
	take := func(l *Lease, first int64) {
		files, outputs := made(l.Fence, task.ShardRange{Start: first, End: first + 1})
		w.must(&Next{l.Ref, l.Fence, task.Step{Position: first}}, &Next{l.Ref, l.Fence, task.Step{Position: first + 1, Results: files, Outputs: outputs}})
	}
	l := w.lease("jitems", 0)
	take(l, 0)
	w.end(l, task.Outcome{End: task.EndExited, ExitCode: 1})
	l = w.lease("jitems", 2)
	take(l, 2)
	renew := &Renew{Node: l.Node, Incarnation: w.s.Nodes.Get(l.Node).Incarnation, Fences: []task.Fence{l.Fence}}
	w.must(renew, &Renew{Node: l.Node, Incarnation: renew.Incarnation, Fences: renew.Fences, Full: renew.Fences})
}

// setup adds a stage that has ended because its setup script failed.
func (w laterWork) setup() {
	st := stage("main", 1)
	st.Setup, st.Retry.Attempts = "false", 1
	w.must(submit("jsetup", st))
	w.end(w.lease("jsetup", 0), task.Outcome{End: task.EndSetupFailed, Message: "exit 1"})
	w.must(&ExpireJob{Job: "jsetup", SetupOf: "main"})
}

// inLog reports whether c is a real command, rather than the compact encoding of another one.
func inLog(c Command) bool {
	_, same := c.(*sameSubmit)
	return c != nil && !same
}

// showsAll returns how many entries a random history needs to cover every command and every part of a snapshot, or 0 if it needs too many.
func showsAll(seed int64) int {
	w := &world{chooser: seeded(seed), s: New()}
	first := len(without(commands[:], func(c Command) bool { return !inLog(c) || NeedOf(c).Level > task.FirstLevel }))
	accepted, splits := map[uint64]bool{}, 0
	for i := range 1000 {
		b := w.entry()
		results, events := w.s.ApplyEntry(uint64(i+1), b)
		w.learn(b, results)
		for k, r := range results {
			if r.Err == nil {
				accepted[commandNumbers[reflect.TypeOf(b.Commands[k])]] = true
			}
		}
		for _, e := range events {
			if e.Kind == task.EventShardSplit {
				splits++
			}
		}
		if s := w.s; len(accepted) == first && s.Leases.Len() > 0 && len(s.Tokens) > 0 && len(s.Schedules.list) > 0 && len(s.Queues) > 1 &&
			len(s.acts) > 0 && len(s.Keys.at) > 0 && splits > 0 && len(s.Clients) > 0 {
			return i + 1
		}
	}
	return 0
}

func TestFieldsOfALaterVersionAreSkipped(t *testing.T) {
	w := &world{chooser: seeded(8), s: New()}
	twin := New()
	for i := range uint64(300) {
		b := w.entry()
		later := &wire.Codec{Data: []byte{task.FirstLevel}}
		record := func(r wire.Record) {
			later.Record(func() { r.Code(later); later.Data = wire.Append(later.Data, new("a field of a later version"), new(7)) })
		}
		record(rest(wire.Append(nil, &b.Elapsed, &b.Idle, &b.Wall, &b.Leader, &b.Bound)))
		later.Uint64(new(uint64(len(b.Commands))))
		for _, c := range b.Commands {
			var entry []byte
			EncodeCommand(&entry, c)
			old := wire.Codec{Data: entry, Reading: true}
			var number uint64
			old.Uint64(&number)
			later.Uint64(&number)
			empty := omittedFields(c) // a later version writes them before its own
			old.Record(func() { record(rest(append(bytes.Clone(old.Data), empty...))) })
		}
		results, _, err := w.s.Apply(i, b.Encode())
		if err != nil {
			t.Fatal(err)
		}
		w.learn(b, results)
		if _, _, err := twin.Apply(i, later.Data); err != nil {
			t.Fatalf("entry %d: %v", i, err)
		}
	}
	if w.s.Digest() != twin.Digest() {
		t.Fatal("fields of a later version were not skipped")
	}
}

// omittedFields encodes the empty fields at the end of a command that this version leaves out.
func omittedFields(c Command) (fields rest) {
	v := reflect.ValueOf(c).Elem()
	for i := v.NumField() - 1; i >= 0; i-- {
		f, declared := v.Field(i), v.Type().Field(i)
		if !declared.IsExported() {
			continue
		}
		if empty := f.IsZero() || f.Kind() == reflect.Slice && f.Len() == 0; !empty || declared.Tag.Get("wire") != "later" {
			break
		}
		fields = append(wire.Append(nil, f.Addr().Interface()), fields...)
	}
	return fields
}

// rest is a record that is already encoded.
type rest []byte

func (r rest) Code(c *wire.Codec) { c.Data = append(c.Data, r...) }

func TestAnEntryOfALaterVersionStopsTheReplica(t *testing.T) {
	s := New()
	s.ApplyEntry(1, &Entry{Elapsed: 5, Commands: []Command{node("a", 1)}})
	before := s.Digest()
	known := (&Entry{Elapsed: 5, Commands: []Command{&Elected{Node: "a", Term: 2}}}).Encode()
	unknown := &wire.Codec{Data: bytes.Clone(known)}
	unknown.Data[len(unknown.Data)-6]++ // raise the entry's command count to 2
	if unknown.Data[len(unknown.Data)-6] != 2 {
		t.Fatalf("%x", known)
	}
	unknown.Fields(new(uint64(99)), &Elected{})
	version := bytes.Clone(known)
	version[0] = Level + 1
	for name, data := range map[string][]byte{"command": unknown.Data, "format": version} {
		if _, _, err := s.Apply(2, data); !errors.Is(err, ErrUnknownCommand) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for cut := range known {
		if _, _, err := s.Apply(2, known[:cut]); err == nil || errors.Is(err, ErrUnknownCommand) && cut > 0 {
			t.Errorf("cut at %d: %v", cut, err)
		}
	}
	if _, _, err := s.Apply(2, append(bytes.Clone(known), 0)); err == nil {
		t.Error("bytes behind an entry were accepted")
	}
	if s.Digest() != before {
		t.Error("an entry that was not understood changed the state")
	}
	var buf bytes.Buffer
	if err := s.Snapshot().Write(&buf); err != nil {
		t.Fatal(err)
	}
	data := buf.Bytes()
	data[len(snapshotMagic)] = Level + 1
	if _, err := Decode(data); !errors.Is(err, ErrUnknownCommand) {
		t.Errorf("a snapshot of a later form: %v", err)
	}
}

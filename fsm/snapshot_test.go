package fsm

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
	"unsafe"

	"lanjobs/fsm/cow"
	"lanjobs/task"
)

// notStored lists the fields that a snapshot leaves out, with the reasons. Every other field below State must survive one.
var notStored = map[string]string{
	"State.Leases": "rebuilt from the shards", "State.specs": "rebuilt from the jobs and schedules", "State.retryTimers": "rebuilt from the shards",
	"State.bound": "only used while an entry is applied", "Jobs.stages": "a count", "Jobs.extras": "a count", "Job.extras": "a count", "Spec.size": "derived from the spec",
	"State.audit":     "only used while an entry is applied",
	"Stage.cancelled": "counted from the shards",
	"Nodes.stated":    "the format in the header",
	"Nodes.at":        "an index",
	"Jobs.at":         "an index", "Jobs.byKey": "an index", "Jobs.byRequest": "an index", "Jobs.expiries": "rebuilt from the jobs",
	"Jobs.live": "a count", "Jobs.shards": "a count", "Jobs.weight": "a sum", "Jobs.previousSize": "a sum", "Jobs.tied": "an index",
	"Job.epoch": "copy-on-write bookkeeping", "Job.queue": "found by the spec's queue", "Job.weight": "a sum",
	"Stage.Counts": "counted from the shards", "Stage.Waits": "counted from the shards", "Stage.ready": "rebuilt from the shards",
	"Spec.Spec": "decoded from Spec.JSON", "Spec.needs": "derived from the spec", "Spec.orders": "derived from the spec",
	"Spec.speedKeys": "derived from the spec", "Stage.sizes": "derived from the spec and from earlier stages",
	"Stage.results": "an index", "Stage.lostItems": "counted from the shards", "Stage.restarts": "counted from the shards", "Job.kvWeight": "a sum",
	"Stage.lostExempt": "counted from the shards", "Jobs.slotless": "an index", "Jobs.execs": "an index", "Schedules.stopped": "only used while an entry is applied",
	"Spec.newestFeature": "derived from the spec", "Spec.users": "a count",
	"Queue.Active": "counted from the leases", "Job.person": "derived from By", "Queue.jobs": "rebuilt from the jobs", "Queue.users": "a count",
	"Schedules.runs": "rebuilt from the jobs", "Schedules.retries": "rebuilt from the jobs", "Schedules.ended": "only used while a command is applied", "Schedules.changes": "only compared within one process",
	"Schedules.followers": "an index", "Schedules.triggers": "only used while a command is applied",
	"Keys.at": "an index", "Keys.expiries": "rebuilt from the keys", "Keys.weight": "a sum",
}

// settable returns a struct's field in a form that can be read and set, even if it is not exported.
func settable(v reflect.Value, i int) reflect.Value {
	f := v.Field(i)
	return reflect.NewAt(f.Type(), unsafe.Pointer(f.UnsafeAddr())).Elem()
}

// filler sets every stored field to a value that is not zero, and that differs from its neighbours'. Each list gets one element.
type filler struct {
	t    *testing.T
	n    int
	spec *Spec
	used map[string]bool // the rows of notStored that were met

	leavesOut func(reflect.StructField) bool
	path      []string      // the names of the fields that lead to the current value
	filled    []filledField // a struct comes before its fields
}

// filledField is a field that a filler has set.
type filledField struct {
	path  string
	value reflect.Value
}

func (f *filler) fillField(v reflect.Value, i int) {
	declared := v.Type().Field(i)
	name := v.Type().Name() + "." + declared.Name
	f.used[name] = true
	if notStored[name] != "" || f.leavesOut(declared) {
		return
	}
	f.path = append(f.path, declared.Name)
	f.filled = append(f.filled, filledField{path: strings.Join(f.path, "."), value: settable(v, i)})
	f.fill(settable(v, i), name)
	f.path = f.path[:len(f.path)-1]
}

func (f *filler) fill(v reflect.Value, name string) {
	f.n = f.n%100 + 1
	if f.fillSpecial(v) {
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			f.fillField(v, i)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem(), name)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		f.fill(v.Index(0), name)
	case reflect.String:
		v.SetString("text " + itoa(f.n))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Float64:
		v.SetFloat(float64(f.n))
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(int64(f.n))
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(f.n))
	default:
		f.t.Fatalf("a snapshot cannot store %s, which is a %s. If it is derived, add it to notStored", name, v.Kind())
	}
}

// fillSpecial fills the tables, and the values that reading a snapshot checks.
func (f *filler) fillSpecial(v reflect.Value) bool {
	switch p := v.Addr().Interface().(type) {
	case **Spec:
		*p = f.spec
	case *specParts:
		p.add("part")
	case *[]Command: // each command is filled on its own
	case *task.StageState:
		*p = task.StageOpen
	case *task.ShardState:
		*p = task.ShardRunning
	case *cow.Array[*Job]:
		j := &Job{}
		f.fill(reflect.ValueOf(j).Elem(), "")
		*p = cow.From[*Job](j.Seq+1, j.Seq)
		*p.Write(j.Seq) = j
	case *cow.Array[Shard]:
		*p = cow.New[Shard](1)
		f.fill(reflect.ValueOf(p.Write(0)).Elem(), "")
		p.Write(0).Node = 1
	case *cow.Array[keyRecord]:
		*p = cow.New[keyRecord](1)
		f.fill(reflect.ValueOf(p.Write(0)).Elem(), "")
	default:
		return false
	}
	return true
}

// rows returns the elements of one of the state's tables, or false if v is none.
func rows(v reflect.Value) (reflect.Value, bool) {
	switch p := v.Addr().Interface().(type) {
	case *cow.Array[*Job]:
		return rowsOf(p), true
	case *cow.Array[Shard]:
		return rowsOf(p), true
	case *cow.Array[keyRecord]:
		return rowsOf(p), true
	}
	return v, false
}

func rowsOf[T comparable](table *cow.Array[T]) reflect.Value {
	var out []T
	for _, row := range table.Each {
		out = append(out, row)
	}
	return reflect.ValueOf(&out).Elem()
}

// lostFields returns the names of the stored fields in which got differs from want.
func lostFields(want, got reflect.Value, name string) (lost []string) {
	want, _ = rows(want)
	got, _ = rows(got)
	switch want.Kind() {
	case reflect.Struct:
		for i := range want.NumField() {
			if field := want.Type().Name() + "." + want.Type().Field(i).Name; notStored[field] == "" {
				lost = append(lost, lostFields(settable(want, i), settable(got, i), field)...)
			}
		}
	case reflect.Pointer:
		if got.IsNil() {
			return []string{name}
		}
		return lostFields(want.Elem(), got.Elem(), name)
	case reflect.Slice:
		if got.Len() != want.Len() {
			return []string{name}
		}
		for i := range want.Len() {
			lost = append(lost, lostFields(want.Index(i), got.Index(i), name)...)
		}
	default:
		if !want.Equal(got) {
			return []string{name}
		}
	}
	return lost
}

// filledState returns a state in which every stored field is set, and the filler that has set them.
func filledState(t *testing.T) (*State, *filler) {
	text, _ := json.Marshal(task.Spec{Stages: []task.StageSpec{stage("main", 1)}})
	spec, problem := newSpec(string(text), "digest")
	if problem != "" {
		t.Fatal(problem)
	}
	s := &State{}
	none := func(reflect.StructField) bool { return false }
	f := &filler{t: t, spec: spec, used: map[string]bool{}, leavesOut: none, path: []string{"State"}}
	f.fill(reflect.ValueOf(s).Elem(), "")
	s.Nodes.list = append(s.Nodes.list, s.Nodes.list[0]) // the shard's node is the second
	return s, f
}

// A field that the snapshot forgets is zero after a restart, on all members alike, so not even their digests would differ.
func TestEveryFieldSurvivesASnapshot(t *testing.T) {
	want, f := filledState(t)
	var data bytes.Buffer
	if err := want.Snapshot().Write(&data); err != nil {
		t.Fatal(err)
	}
	// Decode would refuse the state, because its values do not fit each other.
	got, c := New(), &snapshotCodec{Data: data.Bytes()[len(snapshotMagic)+1:], Reading: true}
	if c.state(got); c.Err != nil {
		t.Fatal(c.Err)
	}
	for _, field := range lostFields(reflect.ValueOf(want).Elem(), reflect.ValueOf(got).Elem(), "") {
		t.Errorf("%s is lost in a snapshot. Write it in snapshot.go or its record's Code, and copy it in State.records or forSnapshot; if it is derived, add it to notStored", field)
	}
	for field := range notStored {
		if !f.used[field] && !strings.HasPrefix(field, "Spec.") {
			t.Errorf("notStored names %s, which does not exist", field)
		}
	}
}

// A text or list of a node's info that infoWithinLimits forgets could grow without limit.
func TestEveryFieldOfANodesInfoIsLimited(t *testing.T) {
	long := strings.Repeat("x", maxLabelBytes+1)
	for _, field := range reflect.VisibleFields(reflect.TypeFor[task.NodeInfo]()) {
		c := node("a", 1)
		switch v := reflect.ValueOf(&c.Info).Elem().FieldByIndex(field.Index); v.Interface().(type) {
		case int, bool:
			continue
		case []string:
			v.Set(reflect.ValueOf([]string{long}))
		case []task.KV:
			v.Set(reflect.ValueOf([]task.KV{{Name: "a", Value: long}}))
		case []task.GPU:
			v.Set(reflect.ValueOf([]task.GPU{{Vendor: task.GPUApple, Name: long}}))
		default:
			if v.Kind() != reflect.String {
				t.Fatalf("NodeInfo.%s is a %s: limit its size in infoWithinLimits, and add its type here", field.Name, field.Type)
			}
			v.SetString(long)
		}
		if c.apply(New()).Err == nil {
			t.Errorf("infoWithinLimits does not limit NodeInfo.%s", field.Name)
		}
	}
}

func TestASnapshotIsReadAsAStreamAndSharesKnownSpecs(t *testing.T) {
	l := newLedger(t)
	l.ok(0, node("a", 1), longJob("j1", "true", 300_000), submit("j2", stage("main", 100_000)), &CancelJob{Job: "j2"})
	var data bytes.Buffer
	if err := l.s.Snapshot().Write(&data); err != nil {
		t.Fatal(err)
	}
	next, err := l.s.Snapshot().ReadNext(iotest.HalfReader(bytes.NewReader(data.Bytes())))
	if err != nil || next.Check() != nil || next.Digest() != l.s.Digest() || l.s.Check() != nil {
		t.Fatal(err)
	}
	if unsafe.StringData(next.Jobs.Get("j1").Spec.JSON) != unsafe.StringData(l.s.Jobs.Get("j1").Spec.JSON) {
		t.Error("the list is in memory twice")
	}
	for _, size := range []int{0, 5, 100_000, data.Len() - 1} {
		if _, err := Read(bytes.NewReader(data.Bytes()[:size])); err == nil {
			t.Errorf("the first %d bytes are read as a snapshot", size)
		}
	}
}

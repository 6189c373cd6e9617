package fsm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
)

// releasedFieldsFile lists the fields of the ledger in the newest release. It is not among the captured files, because a Go field may be renamed.
const releasedFieldsFile = "testdata/released-fields.txt"

const (
	releasedFieldsNote = "# The fields of the ledger in the newest release. make freeze writes this file. Edit a line only to follow a renamed field; add none."
	releasedFieldsHead = "commit %s level %d"
)

// A member of the newest release skips a field that it does not know, and then has another state than the others. So whatever has such a
// field must need a higher level than that release has.
func TestNewFieldsNeedANewLevel(t *testing.T) {
	records := ledgerRecords(t)
	released := readReleasedFields(t, records)
	for _, r := range records {
		if released.has[r.name] {
			checkNewFields(t, r, released)
			continue
		}
		r.value.SetZero()
		if level := r.level(); level <= released.level {
			t.Errorf("%s is new, but needs only level %d, which a release without it has. Let %s return a higher one", r.name, level, r.levelFrom)
		}
	}
}

// checkNewFields clears the new fields of a record, and then sets one of them at a time.
func checkNewFields(t *testing.T, r ledgerRecord, released releasedFields) {
	added := released.lacking(r.fields)
	values := make([]any, len(added))
	for i, field := range added {
		values[i] = field.value.Interface()
		field.value.SetZero()
	}
	if level := r.level(); level > released.level {
		t.Errorf("%s needs level %d without any new field, but the newest release has level %d", r.name, level, released.level)
	}
	without := r.encode()
	for i, field := range added {
		field.value.Set(reflect.ValueOf(values[i]))
		isStored := !bytes.Equal(r.encode(), without)
		if level := r.level(); isStored && level <= released.level {
			t.Errorf("%s is new, but needs only level %d, which a release without it has. Let %s see it: docs/internals/development.md", field.path, level, r.levelFrom)
		}
		field.value.SetZero()
	}
}

// ledgerRecord is something that members send to each other or store, with all its fields set.
type ledgerRecord struct {
	name      string
	value     reflect.Value
	fields    []filledField
	encode    func() []byte
	level     func() int
	levelFrom string // what decides the level
}

// ledgerRecords returns the state, a spec, the header of an entry, and each command.
func ledgerRecords(t *testing.T) []ledgerRecord {
	records := []ledgerRecord{stateRecord(t), specRecord(t), entryRecord(t)}
	for _, c := range commands {
		if c != nil {
			records = append(records, commandRecord(t, reflect.TypeOf(c).Elem()))
		}
	}
	return records
}

func stateRecord(t *testing.T) ledgerRecord {
	s, f := filledState(t)
	encode := func() []byte {
		digest := s.Digest()
		return digest[:]
	}
	return ledgerRecord{name: "State", value: reflect.ValueOf(s).Elem(), fields: f.filled, encode: encode, level: s.NeededLevel, levelFrom: "State.NeededLevel"}
}

func specRecord(t *testing.T) ledgerRecord {
	spec := &task.Spec{}
	r := filledRecord(t, spec, isNotInJSON)
	r.encode = func() []byte {
		text, err := json.Marshal(spec)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	r.level = func() int { return spec.Newest().Level }
	r.levelFrom = "a row of task.Features"
	return r
}

func entryRecord(t *testing.T) ledgerRecord {
	entry := &Entry{}
	r := filledRecord(t, entry, isUnexported)
	r.encode = entry.Encode
	r.level = entry.level
	r.levelFrom = "Entry.level"
	return r
}

func commandRecord(t *testing.T, typ reflect.Type) ledgerRecord {
	c := reflect.New(typ).Interface().(Command)
	r := filledRecord(t, c, isUnexported)
	r.encode = func() (data []byte) {
		EncodeCommand(&data, c)
		return data
	}
	r.level = func() int { return NeedOf(c).Level }
	r.levelFrom = r.name + ".Needs"
	return r
}

func isUnexported(f reflect.StructField) bool { return !f.IsExported() }

func isNotInJSON(f reflect.StructField) bool { return !f.IsExported() || f.Tag.Get("json") == "-" }

// filledRecord sets the fields of the struct behind a pointer, except those that are never encoded.
func filledRecord(t *testing.T, pointer any, leavesOut func(reflect.StructField) bool) ledgerRecord {
	v := reflect.ValueOf(pointer).Elem()
	name := v.Type().Name()
	f := &filler{t: t, used: map[string]bool{}, leavesOut: leavesOut, path: []string{name}}
	f.fill(v, name)
	return ledgerRecord{name: name, value: v, fields: f.filled}
}

// releasedFields is the content of releasedFieldsFile.
type releasedFields struct {
	commit string
	level  int
	has    map[string]bool // the names of records, and the paths of their fields
}

// lacking returns the fields that the release does not have, without those inside them.
func (r releasedFields) lacking(fields []filledField) []filledField {
	return slices.DeleteFunc(slices.Clone(fields), func(f filledField) bool {
		parent, _, _ := strings.CutLast(f.path, ".")
		return r.has[f.path] || !r.has[parent]
	})
}

// readReleasedFields reads releasedFieldsFile. With -update, it first lists today's fields if the file is that of an earlier release.
func readReleasedFields(t *testing.T, today []ledgerRecord) releasedFields {
	commits := strings.Fields(string(readFile(t, compatDir, "releases.txt")))
	newest := commits[len(commits)-1]
	released := parseReleasedFields(t)
	if released.commit == newest {
		return released
	}
	if !*update {
		t.Fatalf("%s is of commit %s, but the newest release is %s: make freeze", releasedFieldsFile, released.commit, newest)
	}
	lines := []string{releasedFieldsNote, fmt.Sprintf(releasedFieldsHead, newest, capturedLevel(t, newest))}
	for _, r := range today {
		lines = append(lines, r.name)
		for _, field := range r.fields {
			lines = append(lines, field.path)
		}
	}
	if err := os.WriteFile(releasedFieldsFile, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	return parseReleasedFields(t)
}

// capturedLevel returns the level that the captured cluster of a release has reported. The checkout may have a higher one already.
func capturedLevel(t *testing.T, commit string) int {
	var answers struct {
		Status struct{ Level int }
	}
	if err := json.Unmarshal(readFile(t, compatDir, commit+"/answers.json"), &answers); err != nil {
		t.Fatal(err)
	}
	return answers.Status.Level
}

func parseReleasedFields(t *testing.T) releasedFields {
	text := strings.TrimPrefix(string(readFile(t, ".", releasedFieldsFile)), releasedFieldsNote+"\n")
	head, paths, _ := strings.Cut(text, "\n")
	released := releasedFields{has: map[string]bool{}}
	if _, err := fmt.Sscanf(head, releasedFieldsHead, &released.commit, &released.level); err != nil {
		t.Fatalf("%s: %v", releasedFieldsFile, err)
	}
	for path := range strings.FieldsSeq(paths) {
		released.has[path] = true
	}
	return released
}

package wire_test

import (
	"errors"
	"math"
	"reflect"
	"testing"

	"lanjobs/task"
	"lanjobs/task/format/wire"
)

// fill sets every field to something that is not zero, so that a field which is not written is noticed.
func fill(v reflect.Value, n *int) {
	*n++
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(field, n)
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fill(v.Index(0), n)
		fill(v.Index(1), n)
	case reflect.String:
		v.SetString("text " + string(rune('a'+*n%26)))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Float64:
		v.SetFloat(float64(*n))
	case reflect.Int, reflect.Int32, reflect.Int64:
		v.SetInt(int64(-*n))
	default:
		v.SetUint(uint64(*n))
	}
}

func TestEveryFieldIsKept(t *testing.T) {
	for _, want := range []any{&task.NodeInfo{}, &task.AttemptRecord{}, &task.Report{}, &task.Assignment{}, &struct {
		A uint8
		B uint16
		C int32
		D *bool
		E float64
	}{}} {
		n := 0
		fill(reflect.ValueOf(want).Elem(), &n)
		got := reflect.New(reflect.TypeOf(want).Elem()).Interface()
		if err := wire.Read(wire.Append(nil, want), got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%v\n%+v became\n%+v", err, want, got)
		}
	}
}

func TestVersionsReadEachOther(t *testing.T) {
	type old struct{ A int }
	type later struct {
		A int
		B string
	}
	var o old
	var l later
	after := 0
	if err := wire.Read(wire.Append(nil, &later{7, "b"}, new(8)), &o, &after); err != nil || o.A != 7 || after != 8 {
		t.Errorf("an earlier version reads %+v, %d, %v", o, after, err)
	}
	if err := wire.Read(wire.Append(nil, &old{7}, new(8)), &l, &after); err != nil || l != (later{A: 7}) || after != 8 {
		t.Errorf("a later version reads %+v, %d, %v", l, after, err)
	}
}

func TestDamageIsNoticed(t *testing.T) {
	data := wire.Append(nil, &task.Report{Job: "j", Outputs: []task.KV{{Name: "a", Value: "b"}}}, new("text"))
	for cut := range data {
		if err := wire.Read(data[:cut], &task.Report{}, new(string)); !errors.Is(err, wire.ErrDamaged) {
			t.Errorf("cut at %d of %d: %v", cut, len(data), err)
		}
	}
	if err := wire.Read(append(data, 0), &task.Report{}, new(string)); !errors.Is(err, wire.ErrDamaged) {
		t.Errorf("with a byte too many: %v", err)
	}
}

// Decoded ints are limited to 32 bits, so that 32-bit and 64-bit machines store the same value.
func TestDecodedIntsFitIn32Bits(t *testing.T) {
	for in, want := range map[int64]int{7: 7, -1: -1, 1 << 40: math.MaxInt32, -1 << 40: math.MinInt32} {
		got := 0
		if err := wire.Read(wire.Append(nil, &in), &got); err != nil || got != want {
			t.Errorf("%d is read as %d, %v", in, got, err)
		}
	}
	var o task.Outcome
	violation := int64(0xC0000005) // an access violation on Windows
	if err := wire.Read(wire.Append(nil, &task.Outcome{ExitCode: int(violation)}), &o); err != nil || o.ExitCode != -0x3ffffffb {
		t.Errorf("exit code %d is read as %d, %v", violation, o.ExitCode, err)
	}
}

func TestEmptyLaterFieldsAreNotWritten(t *testing.T) {
	type old struct{ A int }
	type later struct {
		A int
		B []string `wire:"later"`
		C int      `wire:"later"`
	}
	for _, empty := range []later{{}, {B: []string{}}} {
		if got, want := wire.Append(nil, &empty), wire.Append(nil, &old{}); !reflect.DeepEqual(got, want) {
			t.Errorf("%+v is written as %v, and by an earlier version as %v", empty, got, want)
		}
	}
	for _, want := range []later{{B: []string{"b"}}, {C: 3}} {
		var got later
		if err := wire.Read(wire.Append(nil, &want), &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%+v became %+v, %v", want, got, err)
		}
	}
}

package transport_test

import (
	"reflect"
	"testing"

	"lanjobs/task/format/wire"
	"lanjobs/transport"
)

// fill sets every field of a struct to something that is not zero, so that a field which is added but not written is noticed.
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
	case reflect.Int, reflect.Int64:
		v.SetInt(int64(-*n))
	case reflect.Float64:
		v.SetFloat(float64(*n))
	case reflect.Uint64, reflect.Uint32, reflect.Uint8:
		v.SetUint(uint64(*n))
	default:
		panic(v.Kind().String())
	}
}

func TestMessagesKeepEveryField(t *testing.T) {
	n := 0
	var poll transport.PollReply
	fill(reflect.ValueOf(&poll).Elem(), &n)
	var report transport.ReportRequest
	fill(reflect.ValueOf(&report).Elem(), &n)
	var held transport.PollRequest
	fill(reflect.ValueOf(&held).Elem(), &n)
	for _, sent := range []any{&poll, &report, &held, &transport.PollReply{}, &transport.ReportRequest{}, &transport.PollRequest{},
		&transport.PollRequest{Holding: wire.Fences{1 << 40, 1<<40 + 7, 3}}} {
		b, err := transport.Encode(sent)
		if err != nil {
			t.Fatal(err)
		}
		got := reflect.New(reflect.TypeOf(sent).Elem()).Interface()
		if err := transport.Decode(b, got); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, sent) {
			t.Errorf("sent\n%+v\ngot\n%+v", sent, got)
		}
	}
}

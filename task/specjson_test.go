package task

import (
	"encoding/json"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"lanjobs/task/system/systemtest/property"
)

func unmarshalSpec(data []byte, into *Spec) error { return json.Unmarshal(data, into) }

// awkwardText makes texts from pieces that JSON escapes, or that look like the beginning of a list of items.
var awkwardText = rapid.Custom(func(t *rapid.T) string {
	pieces := []string{"a", "é", `"`, `\`, ",", "]", "<", ">", "&", "\n", "\x00", "\x7f", "\xff", "\u2028", "\u2029", "\ufffd", itemsMark, itemsKey}
	return strings.Join(rapid.SliceOfN(rapid.SampledFrom(pieces), 0, 3).Draw(t, "pieces"), "")
})

func TestSpecJSONIsThatOfTheStandardLibrary(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		spec := &Spec{Name: awkwardText.Draw(t, "name"), Source: awkwardText.Draw(t, "source")}
		for range rapid.IntRange(0, 3).Draw(t, "stages") {
			spec.Stages = append(spec.Stages, StageSpec{Command: []string{awkwardText.Draw(t, "word"), "items"}, Items: rapid.SliceOfN(awkwardText, 0, 4).Draw(t, "items")})
		}
		want, _ := json.Marshal(spec)
		got, err := spec.CanonicalJSON()
		if size, _ := spec.JSONSize(); err != nil || string(got) != string(want) || size != len(want) {
			t.Fatalf("%v, %d bytes:\n%s\nwant\n%s", err, size, got, want)
		}
		decodesLikeTheStandardLibrary(t, string(want))
	})
}

func TestALongListIsEncodedWithoutACopy(t *testing.T) {
	spec := &Spec{Stages: []StageSpec{{Items: slices.Repeat([]string{"folder/a name.txt"}, 50_000)}}}
	text, _ := spec.CanonicalJSON() // the first call also fills the caches of encoding/json
	allocated := func(encode func()) int {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		encode()
		runtime.ReadMemStats(&after)
		return int(after.TotalAlloc - before.TotalAlloc)
	}
	if n := allocated(func() { spec.Sum() }); n > len(text)/4 {
		t.Errorf("the sum of %d bytes takes %d", len(text), n)
	}
	if n := allocated(func() { _, _ = spec.CanonicalJSON() }); n > len(text)*5/4 {
		t.Errorf("a text of %d bytes takes %d", len(text), n)
	}
}

// Sums of specs are stored and compared between versions, so another Go must not escape texts in another way.
func TestCanonicalJSONKeepsItsEscapes(t *testing.T) {
	const text = "\"\\<>&\b\f\n\r\t\x00\x1b\u2028\u2029/é\x7f\ufffd"
	const want = `"\"\\\u003c\u003e\u0026\b\f\n\r\t\u0000\u001b\u2028\u2029` + "/é\x7f\ufffd\""
	got, err := (&Spec{Source: text, Stages: []StageSpec{{Items: []string{text}}}}).CanonicalJSON()
	if err != nil || strings.Count(string(got), want) != 2 {
		t.Errorf("%s lacks %s: %v", got, want, err)
	}
}

func decodesLikeTheStandardLibrary(t rapid.TB, text string) {
	want := new(Spec)
	wantErr := json.Unmarshal([]byte(text), want)
	if got, err := DecodeSpec(text, unmarshalSpec); fmt.Sprint(err) != fmt.Sprint(wantErr) || !reflect.DeepEqual(got, want) {
		t.Fatalf("%s:\n%+v, %v\nwant\n%+v, %v", text, got, err, want, wantErr)
	}
}

func TestSpecsThatAreNotCanonicalAreDecodedAllTheSame(t *testing.T) {
	canonical, _ := json.Marshal(&Spec{Stages: []StageSpec{{Items: []string{"x"}}, {Items: []string{"y"}}}})
	for _, first := range []string{`,"items":["a", "b"]`, `,"items":[]`, `,"items":null`, `,"Items":["a"]`, `,"items":["a"],"items":["b","c"]`, `,"items":["a",]`,
		`,"items":["a",1]`, `,"items":["\u0061\q"]`, `,"items":["a`, `,"items":[`, `,"other":{"a":1,"items":["z"]}`, ",\"items\":[\"\xff\"]", ",\"items\":[\"\t\"]"} {
		decodesLikeTheStandardLibrary(t, strings.Replace(string(canonical), `,"items":["x"]`, first, 1))
	}
}

func TestDecodedItemsShareTheMemoryOfTheJSON(t *testing.T) {
	data, _ := json.Marshal(&Spec{Stages: []StageSpec{{Items: []string{"a&b", "café"}}}})
	text := string(data)
	spec, err := DecodeSpec(text, unmarshalSpec)
	if err != nil || unsafe.StringData(spec.Stages[0].Items[1]) != unsafe.StringData(text[strings.Index(text, "café"):]) {
		t.Errorf("the item is a copy: %v", err)
	}
}

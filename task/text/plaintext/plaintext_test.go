package plaintext

import (
	"errors"
	"fmt"
	"slices"
	"testing"
)

func TestDecodeReadsEveryEncoding(t *testing.T) {
	const text = "Key=ä😀\r\n"
	const little, big = "K\x00e\x00y\x00=\x00\xe4\x00\x3d\xd8\x00\xde\r\x00\n\x00", "\x00K\x00e\x00y\x00=\x00\xe4\xd8\x3d\xde\x00\x00\r\x00\n"
	for _, data := range []string{text, "\xef\xbb\xbf" + text, "\xff\xfe" + little, "\xfe\xff" + big, little, big} {
		if got, err := Decode([]byte(data)); got != text || err != nil {
			t.Errorf("%q: %q, %v", data, got, err)
		}
	}
	if got := string(UTF16(text)); got != "\xff\xfe"+little {
		t.Errorf("encoded as %q", got)
	}
	for _, text := range []string{"", "ਪੰਜਾਬ", "a ਪ", "名前\n", "名前"} {
		if got, err := Decode(UTF16(text)); got != text || err != nil {
			t.Errorf("%q in UTF-16: %q, %v", text, got, err)
		}
	}
}

func TestDecodeLeavesUTF8AsItIs(t *testing.T) {
	for _, text := range []string{"", "a", "\uFFFD", "a\x00b\x00", "./a\x00./b\x00./c\x00", "a\x00bcd\x00efg\x00hij\x00"} {
		if got, err := Decode([]byte(text)); got != text || err != nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestDecodeSaysWhereTextEnds(t *testing.T) {
	start := string(UTF16("a\r\n"))
	for data, want := range map[string]Error{
		"a\r\nb\ré\xe4s":            {Line: 3, Column: 2, Byte: 0xe4},
		"\xef\xbb\xbfa\xc3":         {Line: 1, Column: 2, Byte: 0xc3},
		start + "b":                 {Line: 2, Column: 1, UTF16: true},
		start + "\x3d\xd8":          {Line: 2, Column: 1, UTF16: true},
		start + "\x00\xdeb\x00":     {Line: 2, Column: 1, UTF16: true},
		start + "appended\r\n":      {Line: 2, Column: 6, UTF16: true},
		start + "appended by sh!\n": {Line: 2, Column: 9, UTF16: true},
	} {
		_, err := Decode([]byte(data))
		if got, ok := errors.AsType[*Error](err); !ok || *got != want {
			t.Errorf("%q: %#v, want %#v", data, err, want)
		}
	}
}

func TestLinesEndAtLFAndCR(t *testing.T) {
	var got []string
	for n, line := range Lines("a\nb\r\n\rc \r\uFEFFd\n") {
		got = append(got, fmt.Sprint(n, ":", line))
	}
	if want := []string{"1:a", "2:b", "3:", "4:c ", "5:d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

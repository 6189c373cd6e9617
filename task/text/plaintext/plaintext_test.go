package plaintext

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestDecodeReadsEveryEncoding(t *testing.T) {
	const text = "Key=ä😀\r\n"
	const little, big = "K\x00e\x00y\x00=\x00\xe4\x00\x3d\xd8\x00\xde\r\x00\n\x00", "\x00K\x00e\x00y\x00=\x00\xe4\xd8\x3d\xde\x00\x00\r\x00\n"
	for _, data := range []string{text, "\xef\xbb\xbf" + text, "\xff\xfe" + little, "\xfe\xff" + big} {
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
	for _, text := range []string{"", "a", "\uFFFD", "a\uFFFD\n"} {
		if got, err := Decode([]byte(text)); got != text || err != nil {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

func TestDecodeSaysWhereTextEnds(t *testing.T) {
	start := string(UTF16("a\r\n"))
	for data, want := range map[string]Error{
		"a\r\nb\ré\xe4s":            {3, 2, "not UTF-8"},
		"\xef\xbb\xbfa\xc3":         {1, 2, "not UTF-8"},
		start[2:]:                   {1, 2, "without a byte-order mark"},
		"\x00a\x00\n":               {1, 1, "without a byte-order mark"},
		"\xff\xfea":                 {1, 1, "not UTF-16"},
		"\xfe\xff\x00a\xd8\x3d":     {1, 2, "not UTF-16"},
		start + "b":                 {2, 1, "not UTF-16"},
		start + "\x3d\xd8":          {2, 1, "not UTF-16"},
		start + "\x00\xdeb\x00":     {2, 1, "not UTF-16"},
		start + "ddd\n":             {2, 3, "not UTF-16"},
		start + "appended\r\n":      {2, 6, "not UTF-16"},
		start + "appended by sh!\n": {2, 9, "not UTF-16"},
	} {
		_, err := Decode([]byte(data))
		got, ok := errors.AsType[*Error](err)
		if !ok || got.Line != want.Line || got.Column != want.Column || !strings.Contains(got.What, want.What) {
			t.Errorf("%q: %#v, want %#v", data, err, want)
		}
	}
}

func TestDecodeLooselyKeepsOtherBytes(t *testing.T) {
	const text = "# gepr\xfcft \x00 \uFFFD\n"
	for _, data := range []string{text, "\uFEFF" + text} {
		if got, err := DecodeLoosely([]byte(data)); got != text || err != nil {
			t.Errorf("%q: got %q, %v; want %q", data, got, err, text)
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

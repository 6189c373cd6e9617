package task

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"io"
	"strings"
	"unicode/utf8"
)

// A list of items may be nearly all of a spec, and json.Marshal and json.Unmarshal need several copies of it. The functions in this file
// therefore write a spec as a stream, and read its items themselves. Their results equal those of encoding/json.

const (
	// itemsKey begins a list of items in canonical JSON. It cannot be a part of a text, because a quote in a text is escaped.
	itemsKey = `,"items":`
	// itemsMark stands for a list of items in the outline of a spec.
	itemsMark = itemsKey + `[""]`
)

// writeJSON writes the canonical JSON of the spec, without holding all of it in memory.
func (s *Spec) writeJSON(to io.Writer) error {
	return jsonv2.MarshalWrite(to, s, json.DefaultOptionsV1())
}

// SameInJSON reports whether canonical JSON has a text as it is, without escapes.
func SameInJSON(text string) bool {
	for _, r := range text {
		switch r {
		case '"', '\\', '<', '>', '&', '\u2028', '\u2029', utf8.RuneError:
			return false
		}
		if r < ' ' {
			return false
		}
	}
	return true
}

// JSONSize returns the length of the spec's canonical JSON.
func (s *Spec) JSONSize() (int, error) {
	var n byteCount
	err := s.writeJSON(&n)
	return int(n), err
}

type byteCount int

func (n *byteCount) Write(p []byte) (int, error) {
	*n += byteCount(len(p))
	return len(p), nil
}

// CanonicalJSON returns the spec as the ledger stores it.
func (s *Spec) CanonicalJSON() ([]byte, error) {
	if !inAnyStage(func(st *StageSpec) bool { return len(st.Items) > 0 })(s) {
		return json.Marshal(s)
	}
	size, err := s.JSONSize()
	if err != nil {
		return nil, err
	}
	text := bytes.NewBuffer(make([]byte, 0, size))
	err = s.writeJSON(struct{ io.Writer }{text}) // MarshalWrite would double a bytes.Buffer when it is nearly full
	return text.Bytes(), err
}

// Sum returns the SHA-256 of the spec's canonical JSON.
func (s *Spec) Sum() [sha256.Size]byte {
	h := sha256.New()
	_ = s.writeJSON(h) // a spec has no value that JSON lacks, and writing to a hash cannot fail
	return [sha256.Size]byte(h.Sum(nil))
}

// DecodeSpec decodes the JSON of a spec with the function decode. If the JSON is canonical, decode gets only its outline, and the items of
// the result share their memory with text.
func DecodeSpec(text string, decode func([]byte, *Spec) error) (*Spec, error) {
	if outline, lists := cutItems(text); len(lists) > 0 {
		if s := new(Spec); decode(outline, s) == nil && s.putItems(outline, lists) {
			return s, nil
		}
	}
	s := new(Spec)
	return s, decode([]byte(text), s)
}

// cutItems divides the JSON of a spec into its outline and its lists of items. It returns no lists if one of them is not canonical.
func cutItems(text string) (outline []byte, lists [][]string) {
	for {
		before, list, found := strings.Cut(text, itemsKey)
		if !found && lists == nil {
			return nil, nil
		}
		outline = append(outline, before...)
		if !found {
			return outline, lists
		}
		items, rest := readItems(list)
		if items == nil || len(lists) == MaxStages {
			return nil, nil
		}
		outline = append(outline, itemsMark...)
		lists = append(lists, items)
		text = rest
	}
}

// readItems reads the list of strings with which a text begins. It returns no items if the list is empty or not canonical.
func readItems(text string) (items []string, rest string) {
	n := 0
	for rest = text; strings.HasPrefix(rest, markBefore(n)); n++ {
		_, rest = cutString(rest[1:])
	}
	rest, closed := strings.CutPrefix(rest, "]")
	if n == 0 || !closed {
		return nil, ""
	}
	items = make([]string, n)
	for i := range items {
		var quoted string
		quoted, text = cutString(text[1:])
		items[i] = quoted[1 : len(quoted)-1]
		if !SameInJSON(items[i]) && !unescape(quoted, &items[i]) {
			return nil, ""
		}
	}
	return items, rest
}

// unescape decodes a JSON string. It reports false if the string is not canonical, such as broken Unicode that a stricter decoder refuses.
func unescape(quoted string, into *string) bool {
	if json.Unmarshal([]byte(quoted), into) != nil {
		return false
	}
	canonical, _ := json.Marshal(*into) // a string can always be encoded
	return string(canonical) == quoted
}

// cutString cuts the JSON string with which a text begins from the rest. Both are empty if the text begins otherwise.
func cutString(text string) (quoted, rest string) {
	if !strings.HasPrefix(text, `"`) {
		return "", ""
	}
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return text[:i+1], text[i+1:]
		}
	}
	return "", ""
}

// putItems gives the stages of a decoded outline their lists. It reports false if the outline is not canonical, because then it is not
// certain which stage each list belongs to.
func (s *Spec) putItems(outline []byte, lists [][]string) bool {
	if canonical, err := json.Marshal(s); err != nil || !bytes.Equal(canonical, outline) {
		return false
	}
	for i := range s.Stages {
		if st := &s.Stages[i]; len(st.Items) > 0 {
			st.Items, lists = lists[0], lists[1:]
		}
	}
	return true
}

// markBefore returns the text before an entry of a JSON list.
func markBefore(entry int) string {
	if entry == 0 {
		return "["
	}
	return ","
}

// Package strictjson reads the bodies of requests. It refuses what encoding/json would silently change or ignore, and says where the fault is.
package strictjson

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf16"
	"unicode/utf8"

	"lanjobs/node/api/view"
	"lanjobs/task"
)

// Decode parses JSON strictly. encoding/json alone accepts names in the wrong case, duplicate names, a null body and invalid UTF-8, which
// would hide the sender's mistakes. A null field counts as absent.
func Decode(body []byte, v any) error {
	if !utf8.Valid(body) {
		return unreadable("it is not UTF-8 text", "")
	}
	if err := json.Unmarshal(body, v); err != nil {
		return unreadable(faultOf(body, err), "")
	}
	c := bodyCheck{json.NewDecoder(bytes.NewReader(body)), !wholeText(body)}
	next, _ := c.Token()
	if next == nil {
		return unreadable("it is null, not an object", "")
	}
	return c.value(next, reflect.TypeOf(v).Elem(), "the body")
}

func unreadable(why, hint string) error { return view.Invalid("the body cannot be read: "+why, hint) }

// faultOf rewords an error of encoding/json for the author of the request.
func faultOf(body []byte, err error) string {
	if s, ok := errors.AsType[*json.SyntaxError](err); ok {
		before := body[:min(max(s.Offset-1, 0), int64(len(body)))]
		line := before[bytes.LastIndexByte(before, '\n')+1:]
		place := fmt.Sprintf("%d:%d: ", bytes.Count(before, []byte("\n"))+1, utf8.RuneCount(line)+1)
		switch text := s.Error(); {
		case strings.HasPrefix(text, "unexpected end"):
			return place + "the JSON ends too soon"
		case strings.HasSuffix(text, "after top-level value"):
			return place + "something follows the JSON value"
		default:
			return place + text
		}
	}
	if t, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		what := t.Field
		if what == "" {
			what = "the body"
		}
		is := jsonKinds[t.Value]
		if is == "" {
			is = strings.TrimPrefix(t.Value, "number ")
		}
		return what + " is " + is + ", not " + goKind(t.Type)
	}
	return strings.TrimPrefix(err.Error(), "json: ")
}

var jsonKinds = map[string]string{"array": "a list", "object": "an object", "string": "a text", "bool": "true or false", "number": "a number"}

// goKind describes the type of a field for an error message.
func goKind(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.String:
		return "a text"
	case reflect.Slice, reflect.Array:
		return "a list"
	case reflect.Float32, reflect.Float64:
		return "a number"
	case reflect.Struct, reflect.Map:
		return "an object"
	}
	return "a whole number, as 5"
}

// bodyCheck compares JSON with the type that it was read into. The JSON is known to be valid, so reading its tokens cannot fail.
type bodyCheck struct {
	*json.Decoder
	half bool // a string has an unpaired surrogate, which decodes as utf8.RuneError
}

// raw is JSON that is read later, by itself.
var raw = reflect.TypeFor[json.RawMessage]()

// value checks the value that begins with a token; in is the name of the field that holds it.
func (c bodyCheck) value(first json.Token, t reflect.Type, in string) error {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch first := first.(type) {
	case string:
		if c.half && strings.ContainsRune(first, utf8.RuneError) {
			return unreadable(in+" has half a character (a \\u escape without its other half)", "")
		}
	case json.Delim:
		if first == '{' {
			return c.object(fieldsOf(t))
		}
		return c.list(t.Elem(), in)
	}
	return nil
}

func (c bodyCheck) list(t reflect.Type, in string) error {
	for c.More() {
		next, _ := c.Token()
		if next == nil {
			return unreadable(in+" has null in its list", "")
		}
		if err := c.value(next, t, in); err != nil {
			return err
		}
	}
	_, err := c.Token() // the closing bracket
	return err
}

func (c bodyCheck) object(fields map[string]reflect.Type) error {
	seen := map[string]bool{}
	for c.More() {
		next, _ := c.Token()
		name, _ := next.(string)
		t, known := fields[name]
		switch {
		case !known:
			return unknownField(fields, name)
		case seen[name]:
			return unreadable(name+" is given twice", "")
		}
		seen[name] = true
		if t == raw {
			var later json.RawMessage
			if err := c.Decode(&later); err != nil {
				return err
			}
			continue
		}
		next, _ = c.Token()
		if err := c.value(next, t, name); err != nil {
			return err
		}
	}
	_, err := c.Token() // the closing bracket
	return err
}

// wholeText reports whether JSON text is free of unpaired surrogate escapes.
func wholeText(s []byte) bool {
	half := rune(0)
	for i := 0; i < len(s); i++ {
		var r rune
		if s[i] == '\\' {
			if i++; s[i] == 'u' {
				n, _ := strconv.ParseUint(string(s[i+1:i+5]), 16, 16)
				r, i = rune(n), i+4
			}
		}
		switch {
		case half != 0 && utf16.DecodeRune(half, r) == utf8.RuneError:
			return false
		case half != 0:
			half = 0
		case utf16.IsSurrogate(r):
			half = r
		}
	}
	return half == 0
}

func unknownField(fields map[string]reflect.Type, name string) error {
	hint := "A field that is unknown here may need a newer version of lanjobs on the leader."
	if near := task.Nearest(slices.Sorted(maps.Keys(fields)), name); near != "" {
		hint = fmt.Sprintf("Did you mean %q?", near)
	}
	return unreadable("unknown field "+view.Quote(name), hint)
}

var knownFields sync.Map // what fieldsOf has returned, by reflect.Type

// fieldsOf returns the JSON field names of a struct with their types.
func fieldsOf(t reflect.Type) map[string]reflect.Type {
	if known, ok := knownFields.Load(t); ok {
		return known.(map[string]reflect.Type)
	}
	fields := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.IsExported() && !f.Anonymous && name != "-" {
			fields[cmp.Or(name, f.Name)] = f.Type
		}
	}
	knownFields.Store(t, fields)
	return fields
}

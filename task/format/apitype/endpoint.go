package apitype

import (
	"fmt"
	"io"
	"maps"
	"net/url"
	"strings"

	"lanjobs/task"
)

// Endpoint is a route of the API with the types of its body and its reply. Its methods return a copy with more of the request filled in:
//
//	node, err := api.Call(ctx, apitype.DrainNode.At("nas").With(apitype.DrainBody{Reason: "new disk"}))
//
// Body and Reply are sent as JSON, except for None, Bytes, Lines, Typed and *Raw.
type Endpoint[Body, Reply any] struct{ Request }

// route declares an endpoint by its pattern for http.ServeMux.
func route[Body, Reply any](pattern string) Endpoint[Body, Reply] {
	method, path, _ := strings.Cut(pattern, " ")
	return Endpoint[Body, Reply]{Request{Method: method, Path: path}}
}

// variant declares other types for the route of e. The query or the content type selects them.
func variant[Body, Reply, B, R any](e Endpoint[B, R]) Endpoint[Body, Reply] {
	return Endpoint[Body, Reply]{Request{Method: e.Method, Path: e.Path}}
}

// At fills the wildcards of the path with names, ids or numbers, and escapes them. It panics unless it gets one value for each wildcard.
func (e Endpoint[Body, Reply]) At(values ...any) Endpoint[Body, Reply] {
	e.Path = fillPath(e.Path, values)
	return e
}

func fillPath(path string, values []any) string {
	if strings.Count(path, "{") != len(values) {
		panic(fmt.Sprintf("apitype: %d values for the path %s", len(values), path))
	}
	for _, v := range values {
		before, rest, _ := strings.Cut(path, "{")
		_, after, _ := strings.Cut(rest, "}")
		path = before + url.PathEscape(fmt.Sprint(v)) + after
	}
	return path
}

// With sets the body.
func (e Endpoint[Body, Reply]) With(body Body) Endpoint[Body, Reply] {
	e.Body = body
	return e
}

// Where adds query parameters. They replace earlier ones of the same name.
func (e Endpoint[Body, Reply]) Where(query url.Values) Endpoint[Body, Reply] {
	e.Query = merged(e.Query, query)
	return e
}

func merged(earlier, later url.Values) url.Values {
	all := url.Values{}
	maps.Copy(all, earlier)
	maps.Copy(all, later)
	return all
}

// Set adds one query parameter. It replaces an earlier one of the same name.
func (e Endpoint[Body, Reply]) Set(name, value string) Endpoint[Body, Reply] {
	return e.Where(url.Values{name: {value}})
}

// Request is an Endpoint without its types, for code that passes requests on or reads the response itself.
type Request struct {
	Method string
	Path   string // URL-escaped
	Query  url.Values
	Body   any
	ID     task.RequestID // makes it safe to repeat a write
	Range  string         // the Range header of a download
	// Verbatim asks for the reply as a script gets it, without marks around its commands.
	Verbatim bool
	Asker    Asker // for RunDoctor
}

// Asker says who has run lanjobs doctor. It is empty for all other requests for the same checks, such as those of the dashboard.
type Asker string

// The values of Asker.
const (
	AskerPerson Asker = "person"
	AskerScript Asker = "script"
)

// Pattern returns the pattern for http.ServeMux.
func (r Request) Pattern() string { return r.Method + " " + r.Path }

// URI returns the path with the query.
func (r Request) URI() string {
	if query := r.Query.Encode(); query != "" {
		return r.Path + "?" + query
	}
	return r.Path
}

// None is the Body of an endpoint that takes none, and the Reply of one whose answer has no fields.
type None struct{}

// Bytes is a Reply that is a text or a file.
type Bytes []byte

// Lines is a Reply with one JSON value on each line.
type Lines[T any] []T

// Paged is a Reply that is a List, or embeds one.
type Paged[T any] interface{ Page() List[T] }

// Page implements Paged.
func (l List[T]) Page() List[T] { return l }

// Named has the id and the name of an item in any list. An item may lack one of them.
type Named struct{ ID, Name string }

// NameList is an endpoint of whose items only the ids and names are decoded.
type NameList = Endpoint[None, List[Named]]

// NamesOf returns the NameList for a list of any type.
func NamesOf[T any, Reply Paged[T]](list Endpoint[None, Reply]) NameList { return NameList(list) }

// Typed is a request body with an explicit content type.
type Typed struct {
	Type string
	Text []byte
}

// Raw is a request body that is sent while it is read.
type Raw struct {
	Body io.Reader
	Type string // the content type, if the route needs one
}

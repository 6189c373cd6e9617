package api

import (
	"context"
	"net/http"
	"reflect"

	"lanjobs/task/format/apitype"
)

// answerWith is the result of a handler whose endpoint has the reply type R. A *R is sent as JSON with status 200.
type answerWith[R any] interface{ *R | *encoded[R] }

// encoded is the answer of a handler that chooses the status, the headers or the encoding itself.
type encoded[R any] struct{ *reply }

func (e *encoded[R]) response() *reply { return e.reply }

// encode returns v as JSON with a status.
func encode[R any](status int, v *R) (*encoded[R], error) {
	rep, err := jsonReply(status, v)
	return &encoded[R]{rep}, err
}

// encodeBytes returns a text or a file with status 200.
func encodeBytes(contentType string, body []byte) *encoded[apitype.Bytes] {
	return &encoded[apitype.Bytes]{newReply(http.StatusOK, contentType, body)}
}

// handlerOf computes the answer to a request, without sending it.
type handlerOf[A any] = func(context.Context, *request) (A, error)

// untyped hides the type of a handler's answer, for the code that all routes share.
func untyped[A any](h handlerOf[A]) handler {
	return func(ctx context.Context, q *request) (any, error) { return h(ctx, q) }
}

// bind returns the route for an endpoint that has no body, or whose body rt.check reads.
func bind[B apitype.None | apitype.Typed, R any, A answerWith[R]](e apitype.Endpoint[B, R], h handlerOf[A], rt route) route {
	rt.handle = untyped(h)
	return routeOf(e, rt)
}

// bindBody returns the route for an endpoint with a JSON body.
func bindBody[B, R any, A answerWith[R]](e apitype.Endpoint[B, R], h func(context.Context, *request, B) (A, error), rt route) route {
	rt.handle = func(ctx context.Context, q *request) (any, error) {
		var b B
		if err := q.decode(&b); err != nil {
			return nil, err
		}
		return h(ctx, q, b)
	}
	return routeOf(e, rt)
}

// bindUpload returns a route whose handler reads the body while it arrives.
func bindUpload(e apitype.Endpoint[*apitype.Raw, apitype.None], h func(http.ResponseWriter, *request) error, rt route) route {
	rt.raw = h
	return routeOf(e, rt)
}

// bindDownload returns a route whose handler streams the response.
func bindDownload[B any](e apitype.Endpoint[B, apitype.Bytes], h func(http.ResponseWriter, *request) error, rt route) route {
	rt.raw = h
	return routeOf(e, rt)
}

// bindPublic returns a route without authentication.
func bindPublic(e apitype.Endpoint[apitype.None, apitype.Bytes], h http.HandlerFunc, rt route) route {
	rt.public = h
	return routeOf(e, rt)
}

func routeOf[B, R any](e apitype.Endpoint[B, R], rt route) route {
	rt.pattern = e.Pattern()
	rt.takes = reflect.TypeFor[B]()
	rt.returns = reflect.TypeFor[R]()
	return rt
}

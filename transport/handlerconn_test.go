package transport

import (
	"errors"
	"io"
	"net/http"
	"testing"
)

func TestAbortedResponseOfAHandlerConnEndsWithAnError(t *testing.T) {
	aborts := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "half")
		panic(http.ErrAbortHandler)
	})
	client := http.Client{Transport: HandlerConn{Handler: aborts}}
	reply, err := client.Get("http://node/")
	if err != nil {
		t.Fatal(err)
	}
	defer reply.Body.Close()
	if body, err := io.ReadAll(reply.Body); string(body) != "half" || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %q and %v, want half of the body and an error", body, err)
	}
}

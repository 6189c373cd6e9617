package service

import (
	"context"
	"errors"
	"testing"

	"golang.org/x/sys/windows/svc"
)

func TestTheNodeLearnsWhetherWindowsShutsDown(t *testing.T) {
	for request, want := range map[svc.Cmd]error{svc.Stop: context.Canceled, svc.PreShutdown: ErrShutdown, svc.Shutdown: ErrShutdown} {
		var cause error
		h := &handler{ctx: t.Context(), run: func(ctx context.Context) error {
			<-ctx.Done()
			cause = context.Cause(ctx)
			return cause
		}}
		requests := make(chan svc.ChangeRequest, 1)
		requests <- svc.ChangeRequest{Cmd: request}
		if _, code := h.Execute(nil, requests, make(chan svc.Status, 8)); code != 0 || !errors.Is(cause, want) {
			t.Errorf("request %d: exit code %d, cause %v", request, code, cause)
		}
	}
}

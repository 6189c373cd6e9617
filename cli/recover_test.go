package cli

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/exit"
	"lanjobs/transport"
)

const failedRecovery = transport.RecoveryFailed + "the disk is full"

// recoverWith runs lanjobs recover against a node that calls restart a second after the request.
func recoverWith(b *bench, code int, restart func(*transport.RecoverView)) {
	v := &transport.RecoverView{Cluster: "home", Generation: 1}
	b.api.view.Name = "home"
	b.api.mux.HandleFunc("/v1/recover", b.api.locked(func(r *http.Request) any {
		if r.Method == http.MethodPost {
			time.AfterFunc(time.Second, func() { b.api.change(func() { restart(v) }) })
		}
		return v
	}))
	b.expect(code, "recover", "--yes", "--cluster", "home")
}

func TestRecoverReportsWhyItFailed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		recoverWith(b, exit.Bad, func(*transport.RecoverView) { b.api.view.Notices = []string{failedRecovery} })
		b.wants("stderr", b.err.String(), "the disk is full")
	})
}

func TestRecoverIgnoresAnEarlierFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		b.api.view.Notices = []string{failedRecovery}
		recoverWith(b, exit.Done, func(v *transport.RecoverView) { v.Generation++ })
	})
}

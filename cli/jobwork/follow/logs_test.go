package follow

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/cli/client"
)

func TestInterruptedCommandWaitsOnlyWhileItsRecordsAreRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const reading = 5 * stuckWrite
		logs := &Logs{API: &client.Client{Clock: bubbleClock{}}}
		out := countingWriter{io.Discard, &logs.recordWrites}
		began := time.Now()
		go func() {
			for time.Since(began) < reading {
				_, _ = out.Write(nil) // io.Discard never fails
				time.Sleep(stuckWrite / 3)
			}
		}()
		logs.awaitLastWrites(make(chan struct{}))
		if waited := time.Since(began); waited < reading || waited > reading+2*stuckWrite {
			t.Errorf("it has waited for %s", waited)
		}
	})
}

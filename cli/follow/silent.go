package follow

import (
	"context"
	"net/url"
	"strconv"
)

// silentAfter is the number of attempts without any output after which the next ones are expected to print nothing either.
const silentAfter = 16

// endsSilently waits for the first output of an attempt, and reports whether the attempt has ended without any. That takes one request, and
// reading the streams takes one for each. In any doubt it returns false.
func (l *Logs) endsSilently(ctx context.Context, a Attempt) bool {
	r := &logReader{Logs: l, attempt: a}
	p, err := r.fetch(ctx, url.Values{"limit": {"1"}, "hold": {strconv.Itoa(int(logHold.Seconds()))}})
	if err != nil || !p.done || p.next > 0 || len(p.data) > 0 || p.cut || p.copyNotice != "" {
		return false
	}
	l.losses.answered(a.key(), p.execution, false)
	return true
}

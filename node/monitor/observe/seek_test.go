package observe

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestQueryFindsEveryStartAmongLongAndDamagedLines(t *testing.T) {
	const last = 300
	b := newAuditFolder(t)
	groups := grants(1, last)
	for i := 0; i < last; i += 37 {
		groups[i][0].Reason = strings.Repeat("long ", 2000)
	}
	b.append(groups)
	b.query(Filter{}) // writes the events
	damaged := strings.ReplaceAll(b.content(), "0,\"n\":1,", "0,\"n\":?,")
	if err := os.WriteFile(b.path(), []byte(damaged), 0o600); err != nil {
		t.Fatal(err)
	}
	for i := uint64(1); i < last; i++ {
		next := fmt.Sprintf("%d.1", i)
		if i%10 == 0 {
			next = fmt.Sprintf("%d.0", i+1)
		}
		b.wantPositions(Filter{From: i, Limit: 1}, fmt.Sprintf("%d.0", i))
		b.wantPositions(Filter{After: Position{i, 0}, Limit: 1}, next)
	}
}

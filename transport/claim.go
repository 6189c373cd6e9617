package transport

import (
	"context"
	"net/http"
	"strings"
)

// HeaderClaim names the client for which a node keeps the files of a request: "ID", and after the submit "ID; done".
const HeaderClaim = "Lanjobs-Claim"

// Claim keeps the files of a job on a node from their upload until the job is in the ledger. Meanwhile the removal of another job with the
// same files does not delete them.
type Claim struct {
	ID   string // empty if the client sends none; such a claim cannot be ended early
	Done bool   // the job is in the ledger, so the claim ends
}

const claimDone = "; done"

type claimKey struct{}

// WithClaim returns a context whose requests carry a claim.
func WithClaim(ctx context.Context, c Claim) context.Context {
	return context.WithValue(ctx, claimKey{}, c)
}

// ClaimOf returns the claim of a context, or the zero value.
func ClaimOf(ctx context.Context) Claim {
	c, _ := ctx.Value(claimKey{}).(Claim)
	return c
}

// ReadClaim returns a context with the claim in the header of a request.
func ReadClaim(ctx context.Context, h http.Header) context.Context {
	id, done := strings.CutSuffix(h.Get(HeaderClaim), claimDone)
	return WithClaim(ctx, Claim{ID: id, Done: done && id != ""})
}

func (c Claim) addTo(h http.Header) {
	switch {
	case c.Done:
		h.Set(HeaderClaim, c.ID+claimDone)
	case c.ID != "":
		h.Set(HeaderClaim, c.ID)
	}
}

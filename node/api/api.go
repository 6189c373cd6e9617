package api

import (
	"net/http"

	"lanjobs/node/api/allowance"
	"lanjobs/node/api/view"
)

// API serves the clients of this member (ServeHTTP) and the requests that other members forward to the leader (ServeForwarded).
type API struct {
	cfg     Config
	mux     *http.ServeMux
	origins http.CrossOriginProtection
	allowed *allowance.All
	views   *view.Source
	uses    clientUses
}

// New returns the API of a node.
func New(cfg Config) (*API, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	a := &API{cfg: cfg, mux: http.NewServeMux(), allowed: allowance.New(),
		views: &view.Source{Self: cfg.Self, Clock: cfg.Clock, Ledger: cfg.Ledger, Sessions: cfg.Leader, Members: cfg.Peers.Members, Metrics: cfg.Metrics}}
	for _, r := range a.routes() {
		a.mux.Handle(r.pattern, a.serve(&r))
	}
	a.mux.HandleFunc("/", a.unknownRoute)
	return a, nil
}

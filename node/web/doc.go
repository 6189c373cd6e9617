// Package web is the dashboard: HTML pages about a cluster, for a browser.
//
// The dashboard is only a client of the HTTP API. It has the rights of the user who views it, and a bug in a page cannot stop a node. Site
// renders the pages, and Door decides who may open them.
//
//	browser ── Door (same user, ticket, cookie, known host) ── Site ── API of a node
//	   │                                                        │
//	   └── EventSource /live  <── topics ── event stream ───────┘
//
// Pages are rendered on the server and work without JavaScript. Each part of a page that can change lists its topics (data-topics). When
// the server reports a changed topic, static/live.js fetches the page again and replaces only those parts.
//
// # When something fails
//
//	no node answers              the page says which command helps, and reloads until a node answers
//	no leader                    the pages show this machine's copy of the cluster and say how old it is
//	the API refuses              the page shows the API's own sentence and hint
//	hostile names and output     html/template escapes them; only known colour codes of a task's output become colours
package web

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
// the server reports a changed topic, static/live.js fetches the page again, and static/parts.js replaces what differs in those parts.
//
// Output comes from the job's stream (package stream), so the pages learn of each gap.
//
//	page        the templates
//	static      the styles and scripts
//	itemtable   the table with a row for each item, for the CSV file and for -o csv
//	sheet       writes CSV that a spreadsheet neither runs nor changes
//	thumbnail   previews of images
//
// # The form for a new job
//
// The form has the fields of POST /v1/jobs, and submit streams it to the API as it arrives. The API alone checks values. Before a long upload,
// static/submit.js posts the form as a dry run, with empty files in place of the large ones. Every answer is the whole page again, from which
// static/verdict.js takes the errors. So there is one way to render a form, with and without JavaScript.
//
// # When something fails
//
//	no node answers              the page says which command helps, and reloads until a node answers
//	no leader                    the pages show this machine's copy of the cluster and say how old it is
//	the API refuses              the page shows the API's own sentence and hint
//	an image is huge or damaged  its tile says "no preview"; the file can still be downloaded
//	a file breaks off            the connection is broken too, so that the browser does not keep a part as the whole
//	an upload breaks off         the API gets no end of the form, and deletes its files
//	a browser cannot play a video static/play.js says so; the video can still be downloaded
//	a last line cannot be read   its row says why, on the page and in the CSV file
//	hostile names and output     html/template escapes them; only known colour codes of a task's output become colours
//
// # Decisions
//
//   - The same code serves `lanjobs ui` and the cluster port. A reverse proxy goes in front of the cluster port, which is always on and
//     gives each browser its own role. `lanjobs ui` listens on loopback only: behind a proxy it would give every browser the rights of one
//     user.
//   - Browsers get no certificate that they can verify. A person would have to install the cluster's authority, whose key is in every copy
//     of the ledger and in every backup. Any member could then pose as any web site to that phone. Prometheus trusts the authority for one
//     target only, and verifies it.
//   - Long lists are cut or paged. In package api, TestPagesStaySmall checks the sizes with a job of a million shards, and BenchmarkPages
//     measures the time with 10,000 jobs. The page of an ended job finds its events in the audit log by binary search.
//   - The timeline is drawn in percent and has sentences besides tooltips, for phones. Beyond apitype.MaxTimelineBars attempts it shows the
//     machines' loads, because a choice of bars would make busy machines look idle.
//   - No result is ever opened as a page: a result is an attachment, which only a video element may play, and package thumbnail draws
//     pictures from scratch. Results share the origin of the dashboard, so one that ran as a page could act with the user's rights.
//   - An upload is one request, and cannot be resumed. Resuming would need partial files that outlive their request.
//   - The table of items is paged by the API, because only the ledger knows the order of divided batches. Its last lines are read from the
//     machines for each request, so the ledger stores no output for it.
//   - Results are sorted and paged here, not in the API. A stage has at most task.MaxFiles.
//   - A list folds the runs of one line, but calls a failure repaired only if the alerts would (package repair). The cluster does not
//     know in which folder a line was typed, so a later success of the same line alone proves nothing.
//   - Lines of a log have no numbers, because a long log loses its middle. A search result links to its line by byte offset.
//   - A machine's page lists its newest events, not its last week: the ledger keeps only sums of presence, and the audit log may be
//     shorter.
//   - No page shows the last backup, because a backup works without a leader. A schedule that runs it shows its last success and raises
//     alerts.
package web

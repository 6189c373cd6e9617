// Package why writes the sentences that say why a job, a shard or a machine waits, and what a person can do about it. Every such sentence
// of the API, `lanjobs show --why` and the notes in lists comes from here.
//
// The facts come from package plan, so that a sentence never contradicts what the leader does. This package decides nothing, and it must
// not know how a request came in. What only the answering member knows, such as how long a machine has been silent, it asks through
// Members.
//
// An Explainer is used within one read of the ledger. It asks plan only once for shards that have the same answer, since there may be a
// million of them, and it stops after a bounded number of questions: the rest is named as "not looked at".
package why

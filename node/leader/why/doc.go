// Package why explains why a job, a shard or a machine waits, and what the user can do about it. It writes these sentences for the API, for
// `lanjobs show --why` and for the notes in lists.
//
// The facts come from package plan, so that an explanation never contradicts what the leader does. This package decides nothing and knows
// no HTTP. Members provides the facts that are not in the ledger, such as how long a machine has been silent.
//
// An Explainer is used within one read of the ledger. A job may have a million shards, so the Explainer caches explanations that shards
// share, and limits how many shards it explains individually. It reports the rest as not checked.
package why

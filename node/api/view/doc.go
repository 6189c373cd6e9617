// Package view describes the ledger for people: jobs, shards, machines, queues, schedules and the cluster, as the API, the command line and
// the dashboard show them. Each view has a note with the most important fact.
//
// It changes nothing and knows no HTTP. Package why explains why something does not run.
//
//	Source.Look ──> View ──> JobView, NodeView, QueueView, ScheduleView, ShardView, ClusterView
//	                 └─────> Why: the sentences of package why
//
// # When something fails
//
//	no leader             views show this member's copy of the ledger, and Options says how old it may be
//	a very large job      the work for one view is bounded; shards beyond the bound are only counted
//	an unknown time zone  the schedule is shown as invalid, with the reason
package view

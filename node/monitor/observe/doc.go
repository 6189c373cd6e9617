// Package observe writes the audit log, exports Prometheus metrics and keeps the activity of the last day.
//
// Each event of the ledger becomes a line on disk and a line in the node's own log.
//
// It owns the folder <datadir>/audit. It never changes an event, and knows nothing of Raft except the index of the entry that an event
// belongs to. The folder belongs to one Raft log. When a node gets another log (join, restore), the folder is moved away, because the same
// positions then mean other events.
//
//	Apply ──Append──> queue (bounded) ──> writer ──> audit.jsonl ──full or old──> audit-<first index>-<time>.jsonl
//	                                        │                                          │
//	                                        └─> slog, one line per event               └─> the oldest is removed
//	Query, Follow ──────────────────────────────read the files
//
// # Each event once
//
// Every member creates the same events, identified by (Index, N). After a restart Apply repeats those since the last snapshot, and lines
// that are already in the file are skipped. A line that was lost in a power cut is thus written again. This needs Sync before each
// snapshot, because entries in a snapshot are not applied again.
//
// # When something fails
//
//   - If writing is too slow, up to 65,536 events are queued. Then Append blocks, which slows the ledger down but loses nothing.
//   - If the disk is full, up to 4 MiB of lines wait in memory, and further lines are dropped. An audit.gap line later says which ones.
//   - If a crash leaves an incomplete line, the line is removed and its event is replayed.
//   - If a line is damaged, the file is rotated. Replayed events go to the new file, and readers skip the duplicates.
//   - If this member receives entries as a snapshot, Jumped writes an audit.gap line for them.
//   - If files are deleted before a slow reader reaches them, the reader gets an audit.gap event. Readers never block the writer.
//
// # Many events
//
// If one command grants or ends several shards of one stage on one node in the same way, they share one line. It lists the shard numbers as
// ranges, with the first and last fence. So the log stays readable at ten thousand shards a second. The lines have their own JSON encoder
// (encode.go): with encoding/json they took a third of the CPU time of a job.
package observe

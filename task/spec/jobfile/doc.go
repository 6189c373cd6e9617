// Package jobfile reads job files (YAML or JSON) and turns them into a task.Spec, or into errors with line and column.
//
// It owns the format: which keys exist, their types, defaults and synonyms (one table, schema.go). It never starts, stores or sends
// anything, reads no clock, and opens files only through Options.FS. The rules that every job must keep are in package validate.
//
// A file passes through these steps. Each step continues after an error, so that all errors are reported at once:
//
//	decode   size and encoding (package plaintext); then the file is split into one document for each job
//	parser   control characters; then the YAML library makes a tree of nodes, of a bounded size
//	editor   writes the values of --set into the tree, after flagReader has checked them
//	binder   gives values to the parameters that paramReader has read; inserter writes them into the tree
//	walker   follows the tree along the schema: unknown and double keys, types; values go into scopes, positions into keyPlaces
//	builder  makes a Spec of the scopes, with inherited values and defaults; shardBuilder, attacher and comparer add what needs files
//	checker  runs validate.Each on the Spec; the positions say where an error is
//
// readJob connects the steps. They put errors into diagnostics and notes into remarks, and find files through jobFolder and matcher.
//
// Stored text may have the keys of version 0.0.1, which these steps refuse. Its readers pass it through Migrated first.
//
// Guesses about what is valid but probably not intended are in cli/guess/jobtext, which gets its facts from writing.go.
//
// The YAML library is used for its tree only. Its own decoding would change texts such as 1.10, NO and 010.
package jobfile

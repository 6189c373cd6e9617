// Package jobfile reads job files (YAML or JSON) and turns them into a task.Spec, or into errors with line and column.
//
// It owns the format: which keys exist, their types, defaults and synonyms (one table, schema.go; former keys in former.go). It never starts, stores or sends
// anything, reads no clock, and opens files only through Options.FS. The rules that every job must keep are in package validate.
//
// A file passes through these steps. Each step continues after an error, so that all errors are reported at once:
//
//	decode   size and encoding (package plaintext); then the file is split into one document for each job
//	syntax   control characters; then the YAML library makes a tree of nodes, of a bounded size
//	params   checks the values of the parameters, and writes them into the tree
//	walk     follows the tree along the schema: unknown and double keys, types; values go into scopes, positions into a map
//	build    makes a Spec of the scopes: inherited values, defaults, file patterns and lists of lines
//	rules    validate.Each checks the Spec; the positions of the walk say where an error is
//
// The YAML library is used for its tree only. Its own decoding would change texts such as 1.10, NO and 010.
package jobfile

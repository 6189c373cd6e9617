// Package series describes a line with --sync to package syncer, which decides what runs: the files that jobfile.Survey lists, their results, and
// the digest of the work. A Gate then tells that package whose results arrive, and a Ledger which tasks were retried.
//
// The rows of --csv and --lines, and a single command, are Rows: rows.go describes them, rowids.go names them, and rowwork.go and named.go
// find their inputs. ownfiles.go lists the files that are sent for one item. work.go computes the digest of the work, without the results
// that sentresults.go recognizes.
// compared.go says which inputs a line cannot compare, and outside.go which of its results other jobs have made. ownresults.go keeps what
// a line writes from counting as its input.
//
// It does not know whether the line has a command, a job file or a folder of videos, and submits nothing. Records beside the results store
// its keys and digests, so these must stay the same in later releases.
package series

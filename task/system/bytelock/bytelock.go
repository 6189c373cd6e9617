// Package bytelock reads files in which another program has locked bytes, as a resumed GROMACS does in its log.
//
// On Unix such a lock hinders no reader. Windows refuses the read, but allows it through a mapped view (Microsoft's page on LockFileEx).
// A view is only the second choice, because the other program cannot truncate its file while one exists.
//
// A file that a program has opened without sharing cannot be opened at all, and this package does not help there.
package bytelock

import "io"

// Reader reads a file in order, or at any offset.
type Reader interface {
	io.Reader
	io.ReaderAt
}

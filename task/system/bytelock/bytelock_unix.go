//go:build unix

package bytelock

import "os"

// Ignore returns a reader for a file that has just been opened. It is the file itself, so that io.Copy can leave the work to the kernel.
func Ignore(file *os.File) Reader { return file }

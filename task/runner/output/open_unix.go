//go:build unix

package output

import "os"

func openToRead(path string) (*os.File, error) { return os.Open(path) }

// removeForReuse frees the name of a log file. Readers that have the file open keep its content.
func removeForReuse(path string) error { return os.Remove(path) }

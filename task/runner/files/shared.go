package files

import "path/filepath"

// Shared returns the folder X.shared, which an attempt has if it runs in a container.
func (p Paths) Shared() string { return p.Dir + ".shared" }

// Scratch returns the folder for the temporary files of a read-only container. It is outside Dir, whose files may become results.
func (p Paths) Scratch() string { return filepath.Join(p.Shared(), "tmp") }

// InContainer returns the paths of an attempt that runs in a container. A mounted file would go stale when the node replaces it, and the
// usual folders hold the files of other attempts. So those that the task reads are in Shared, and its socket has a folder of its own.
func (p Paths) InContainer() Paths {
	p.Checkpoint = filepath.Join(p.Shared(), "checkpoint")
	p.Stop = filepath.Join(p.Shared(), "stop")
	p.Script = filepath.Join(p.Shared(), "script")
	p.Socket = filepath.Join(p.Socket, "t")
	return p
}

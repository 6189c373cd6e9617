package others

import (
	"context"
	"path/filepath"
	"time"

	"github.com/prometheus/procfs"
)

const (
	rollsUp      = true
	kernelThread = 0x00200000            // PF_KTHREAD
	tick         = 10 * time.Millisecond // the unit of times in /proc
)

func list(context.Context) (out []proc, err error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return nil, err
	}
	for _, entry := range all {
		s, err := entry.Stat()
		if err != nil || s.Flags&kernelThread != 0 { // an error means that the process has ended
			continue
		}
		p := proc{id: id{s.PID, s.Starttime}, parent: s.PPID,
			used: (time.Duration(s.UTime) + time.Duration(s.STime) + time.Duration(s.CUTime) + time.Duration(s.CSTime)) * tick}
		if s.State != "Z" || s.NumThreads > 1 {
			p.names = []string{s.Comm}
		}
		if exe, _ := entry.Executable(); exe != "" { // some programs rename themselves; only root can read this link of other users
			p.names = append(p.names, filepath.Base(exe))
		}
		out = append(out, p)
	}
	return out, nil
}

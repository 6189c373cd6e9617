package process

import (
	"errors"
	"path/filepath"

	gopsutil "github.com/shirou/gopsutil/v4/process"
	"golang.org/x/sys/windows"
)

// WorkAmong returns the programs of those processes that still run, and are no helpers. The name of one that cannot be asked is "".
func WorkAmong(pids []uintptr) (programs []string) {
	for _, pid := range pids {
		h, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION|windows.SYNCHRONIZE, false, uint32(pid))
		if errors.Is(err, windows.ERROR_INVALID_PARAMETER) { // the process is gone
			continue
		}
		if err != nil {
			programs = append(programs, "")
			continue
		}
		program := programOf(h)
		line, _ := (&gopsutil.Process{Pid: int32(pid)}).Cmdline() // without it, only the name can show a helper
		if !hasExited(h) && !isHelper(program, line) {
			programs = append(programs, program)
		}
		_ = windows.CloseHandle(h)
	}
	return programs
}

func hasExited(process windows.Handle) bool {
	event, _ := windows.WaitForSingleObject(process, 0) // WAIT_FAILED after an error
	return event == windows.WAIT_OBJECT_0
}

// programOf returns the name of a process's file, or "".
func programOf(process windows.Handle) string {
	path := make([]uint16, windows.MAX_LONG_PATH)
	size := uint32(len(path))
	if windows.QueryFullProcessImageName(process, 0, &path[0], &size) != nil {
		return ""
	}
	return filepath.Base(windows.UTF16ToString(path[:size]))
}

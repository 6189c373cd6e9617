package guard

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/windows"
)

// stoppedProcesses are the suspended processes of a task. If the guard dies, the kernel kills them with their job object.
type stoppedProcesses struct{ handles []windows.Handle }

var suspendProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtSuspendProcess")

// stopProcesses suspends the processes in an attempt's job object, until it finds no new one. Each is suspended once, because Windows
// counts suspensions.
func (g *guard) stopProcesses(a *attempt) *stoppedProcesses {
	s, seen := &stoppedProcesses{}, map[uintptr]bool{}
	for range maxFreezeSearches {
		pids := slices.DeleteFunc(g.jobMembers(a), func(pid uintptr) bool { return seen[pid] })
		if len(pids) == 0 {
			break
		}
		for _, pid := range pids {
			seen[pid] = true
			h, err := windows.OpenProcess(windows.PROCESS_SUSPEND_RESUME, false, uint32(pid))
			if err != nil {
				continue // the process has ended
			}
			_, _, _ = suspendProcess.Call(uintptr(h)) // fails only if the process is ending
			s.handles = append(s.handles, h)
		}
	}
	return s
}

// jobMemberList is the Windows structure JOBOBJECT_BASIC_PROCESS_ID_LIST.
type jobMemberList struct {
	assigned, listed uint32
	pids             [4096]uintptr
}

// jobMembers returns the ids of the processes in an attempt's job object.
func (g *guard) jobMembers(a *attempt) []uintptr {
	g.mu.Lock() // the end of the attempt closes the job object
	defer g.mu.Unlock()
	if a.exit != nil {
		return nil
	}
	list := new(jobMemberList)
	err := windows.QueryInformationJobObject(a.child.job, windows.JobObjectBasicProcessIdList, uintptr(unsafe.Pointer(list)), uint32(unsafe.Sizeof(*list)), nil)
	if err != nil {
		g.log.Error("cannot list the processes of a task", "execution", a.x, "error", err)
	}
	return list.pids[:min(int(list.listed), len(list.pids))]
}

func (s *stoppedProcesses) resume() {
	for _, h := range slices.Backward(s.handles) {
		_, _, _ = resumeProcess.Call(uintptr(h)) // fails only if the process has ended
		_ = windows.CloseHandle(h)
	}
}

package process

import (
	"os"
	"strconv"
	"strings"
	"time"
)

// UseOf returns the resident memory of processes, and their CPU time with that of the children that they have waited for. Mapped files
// count only for the process that has the most, because they are usually the same libraries.
func UseOf(pids []int) (u Use) {
	const tick = 10 * time.Millisecond // USER_HZ is 100
	var private, mapped, most int64
	for _, pid := range pids {
		dir := "/proc/" + strconv.Itoa(pid)
		_, afterName, _ := strings.CutLast(readText(dir+"/stat"), ")")
		if fields := numbers(afterName); len(fields) > 14 {
			u.CPU += time.Duration(fields[11]+fields[12]+fields[13]+fields[14]) * tick // utime, stime, cutime, cstime
			u.Reaped += fields[8] * int64(os.Getpagesize())                            // cminflt
		}
		if pages := numbers(readText(dir + "/statm")); len(pages) > 2 { // size, resident, shared
			private += pages[1] - pages[2]
			mapped = max(mapped, pages[2])
			u.Processes++
			if pages[1] > most {
				most, u.Largest = pages[1], pid
			}
		}
	}
	u.Memory = (private + mapped) * int64(os.Getpagesize())
	return u
}

// Descendants returns the processes below one, parents first. Unlike List, it reads no other processes.
func Descendants(pid int) (below []int) {
	dir := "/proc/" + strconv.Itoa(pid) + "/task/"
	threads, _ := os.ReadDir(dir) // none if the process is gone
	for _, thread := range threads {
		for _, child := range numbers(readText(dir + thread.Name() + "/children")) {
			below = append(below, int(child))
			below = append(below, Descendants(int(child))...)
		}
	}
	return below
}

// OwnPeak returns the peak memory of this process in bytes. Unlike getrusage, it leaves out what its parent had.
func OwnPeak() int64 {
	_, rest, _ := strings.Cut(readText("/proc/self/status"), "\nVmHWM:")
	if kib := numbers(rest); len(kib) > 0 {
		return kib[0] << 10
	}
	return 0
}

// readText returns the text of a file, or "" if its process is gone.
func readText(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}

// numbers returns the words of a text as numbers, with 0 for each other word.
func numbers(text string) (all []int64) {
	for word := range strings.FieldsSeq(text) {
		n, _ := strconv.ParseInt(word, 10, 64)
		all = append(all, n)
	}
	return all
}

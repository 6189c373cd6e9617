package gpus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
	"uuid"

	"lanjobs/task"
	"lanjobs/task/system/reading"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/termtext"
)

const (
	// smiTimeout is how long the start of a node waits for nvidia-smi. It can hang for ever when its driver is in trouble.
	smiTimeout = 5 * time.Second
	// smiPatience is how long the later looks wait. Without persistence mode, the driver needs seconds to start each GPU.
	smiPatience = 3 * time.Minute
	// maxOutput is how many bytes of nvidia-smi's output are kept. The lines of task.MaxGPUs GPUs take far fewer.
	maxOutput = 64 << 10
)

var smiArgs = []string{"--query-gpu=index,uuid,name,memory.total", "--format=csv,noheader,nounits"}

var (
	errNoSMI   = errors.New("nvidia-smi is not installed")
	errSMIHung = errors.New("nvidia-smi did not answer")
)

// smiPath returns the path of nvidia-smi, or "". The PATH of a service lacks the folders in which some drivers put it.
func smiPath() string {
	places := []string{"nvidia-smi", "/usr/bin/nvidia-smi", "/usr/lib/wsl/lib/nvidia-smi", "/run/current-system/sw/bin/nvidia-smi"}
	if runtime.GOOS == "windows" {
		places = []string{"nvidia-smi", filepath.Join(os.Getenv("ProgramFiles"), "NVIDIA Corporation", "NVSMI", "nvidia-smi.exe")}
	}
	for _, place := range places {
		if path, err := exec.LookPath(place); err == nil {
			return path
		}
	}
	return ""
}

// runSMI runs nvidia-smi, and returns what it has printed. It kills the program when ctx ends.
func runSMI(ctx context.Context) (string, error) {
	path := smiPath()
	if path == "" {
		return "", errNoSMI
	}
	var out, complaints head
	cmd := reading.Command(ctx, path, smiArgs...)
	cmd.Stdout = &out
	cmd.Stderr = &complaints
	err := cmd.Run()
	return string(out) + "\n" + string(complaints), err
}

// head keeps the first maxOutput bytes that are written to it.
type head []byte

func (h *head) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), maxOutput-len(*h))]...)
	return len(p), nil
}

// smiLine matches the line of one GPU. Its groups are the index, the UUID, the name, and the memory in MiB. In the place of a
// value, there may be words such as [N/A].
var smiLine = lazy.Regexp(`^(\d{1,4}), *([^,]*), *(.*), *([^,]*?)(?: MiB)?$`)

// cudaID matches a UUID in the form that CUDA_VISIBLE_DEVICES takes.
var cudaID = lazy.Regexp(`^[A-Z]{3}-[\w-]{1,80}$`)

// nvidiaCard returns the GPU in one line of nvidia-smi's output. machineMB is the memory of the machine.
func nvidiaCard(line string, machineMB int) (c card, ok bool) {
	m := smiLine().FindStringSubmatch(line)
	if m == nil {
		return c, false
	}
	c.GPU = task.GPU{Vendor: task.GPUNvidia, ID: m[2], Name: cmp.Or(clip.ValidBytes(m[3], task.MaxGPUText), "NVIDIA")}
	c.Index, _ = strconv.Atoi(m[1]) // the pattern allows only digits
	c.integrated = c.Jetson()
	if !cudaID().MatchString(c.ID) {
		if _, err := uuid.Parse(c.ID); err != nil && !c.SharesMemory() { // a GPU that has failed has a complaint there
			return c, false
		}
		c.ID = strconv.Itoa(c.Index) // a Jetson's UUID lacks the prefix GPU-
	}
	if mb, err := strconv.Atoi(m[4]); err == nil && mb > 0 && mb <= task.MaxResourceMB {
		c.MemoryMB = mb
	} else if c.SharesMemory() {
		c.MemoryMB = min(machineMB, task.MaxResourceMB)
	}
	return c, true
}

// nvidiaCards returns the GPUs in the output of nvidia-smi. failure is the error with which the program has ended. A GPU that has
// failed makes it complain, but it still lists the others.
func nvidiaCards(output string, failure error, machineMB int) (cards []card, err error) {
	complaint := ""
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(termtext.Plain(strings.TrimSpace(line)))
		c, ok := nvidiaCard(line, machineMB)
		if !ok {
			complaint = cmp.Or(complaint, line)
		} else if !slices.ContainsFunc(cards, func(o card) bool { return o.Index == c.Index || o.ID == c.ID }) {
			cards = append(cards, c)
		}
	}
	complaint = clip.ValidBytes(complaint, 200)
	switch {
	case len(cards) > 0:
		return cards, nil
	case errors.Is(failure, errNoSMI), errors.Is(failure, errSMIHung):
		return nil, failure
	case failure != nil && complaint != "":
		return nil, fmt.Errorf("nvidia-smi failed (%w): %s", failure, complaint)
	case failure != nil:
		return nil, fmt.Errorf("nvidia-smi failed (%w)", failure)
	case complaint != "":
		return nil, fmt.Errorf("nvidia-smi listed no GPU, but printed: %s", complaint)
	}
	return nil, errors.New("nvidia-smi printed nothing")
}

package gpus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

// The samples have the form that the vendors document. None comes from real hardware.
const twoCards = "0, GPU-0a1b2c3d-1111-2222-3333-444455556666, NVIDIA GeForce RTX 3060, 12288\n1, GPU-9f8e7d6c-1111-2222-3333-444455556666, NVIDIA RTX A2000, 6138\n"

func prints(output string, err error) System {
	return System{SMI: func(context.Context) (string, error) { return output, err }}
}

func look(t *testing.T, s System, c Choice) *Found {
	return Find(t.Context(), s, c, sysclock.New()).Found()
}

func sizes(cards []task.GPU) string {
	return strings.Join(task.Map(cards, func(g task.GPU) string { return fmt.Sprintf("%d:%s:%d", g.Index, g.Vendor, g.MemoryMB) }), " ")
}

func TestOutputOfNvidiaSMI(t *testing.T) {
	exit := errors.New("exit status 9")
	for _, c := range []struct {
		name, output string
		err          error
		cards, note  string
	}{
		{name: "two cards", output: twoCards, cards: "0:nvidia:12288 1:nvidia:6138"},
		{name: "Windows", output: strings.ReplaceAll(twoCards, "\n", "\r\n"), cards: "0:nvidia:12288 1:nvidia:6138"},
		{name: "header and units", output: "index, uuid, name, memory.total [MiB]\n0, GPU-ab, Tesla T4, 15360 MiB\n", cards: "0:nvidia:15360"},
		{name: "no size", output: "0, GPU-ab, Tesla T4, [N/A]\n1, GPU-cd, A100, [Insufficient Permissions]", cards: "0:nvidia:0 1:nvidia:0"},
		{name: "a comma and control codes in the name", output: "0, GPU-ab, One, \x1b[31mtwo" + strings.Repeat("é", 200) + ", 99\n", cards: "0:nvidia:99"},
		{name: "a card twice", output: twoCards + twoCards, cards: "0:nvidia:12288 1:nvidia:6138"},
		{name: "one card has failed", output: "Unable to determine the device handle for GPU0: Unknown Error\n1, GPU-cd, Tesla T4, 15360\n", err: exit, cards: "1:nvidia:15360"},
		{name: "nothing", note: "printed nothing"},
		{name: "no driver", output: "NVIDIA-SMI has failed because it couldn't communicate with the NVIDIA driver.\n\n", err: exit, note: "(exit status 9): NVIDIA-SMI has failed"},
		{name: "silent failure", err: exit, note: "failed (exit status 9)"},
		{name: "nonsense", output: "\xff\x00,,,\n", note: "listed no GPU"},
	} {
		f := look(t, prints(c.output, c.err), "")
		if sizes(f.Offered) != c.cards || !strings.Contains(strings.Join(f.Notes, ""), c.note) || f.Broken != (c.note != "") {
			t.Errorf("%s: %+v", c.name, f)
		}
		for _, g := range f.Offered {
			if len(g.Name) > task.MaxGPUText || strings.ContainsRune(g.Name, 0x1b) || !strings.HasPrefix(g.ID, "GPU-") {
				t.Errorf("%s: %#v", c.name, g)
			}
		}
	}
}

// kfd returns a topology with a CPU, followed by one GPU for each size in MiB. GPUs with an odd number have a unique id.
func kfd(mb ...uint64) fstest.MapFS {
	text := func(format string, args ...any) *fstest.MapFile {
		return &fstest.MapFile{Data: fmt.Appendf(nil, format, args...)}
	}
	nodes := fstest.MapFS{"0/properties": text("cpu_cores_count 16\nsimd_count 0\n"), "0/mem_banks/0/properties": text("heap_type 0\nsize_in_bytes 68719476736\n")}
	for i, size := range mb {
		nodes[fmt.Sprint(i+1, "/properties")] = text("cpu_cores_count 0\nsimd_count 192\ngfx_target_version 90010\nunique_id %d\n", uint64(i%2)*(1<<63+uint64(i)))
		nodes[fmt.Sprint(i+1, "/mem_banks/0/properties")] = text("heap_type 1\nsize_in_bytes %d\nflags 0\nwidth 384\n", size<<20)
	}
	return nodes
}

func TestAMDCardsKeepTheNumbersThatROCmGivesThem(t *testing.T) {
	s := prints("", errNoSMI)
	s.KFD = kfd(512, 24560, 512, 512, 512, 512, 512, 512, 512, 512, 8176)
	want := []task.GPU{{Index: 1, Vendor: task.GPUAMD, ID: "GPU-8000000000000001", Name: "AMD gfx90a", MemoryMB: 24560},
		{Index: 10, Vendor: task.GPUAMD, ID: "10", Name: "AMD gfx90a", MemoryMB: 8176}}
	if f := look(t, s, Auto); !slices.Equal(f.Offered, want) || f.Broken {
		t.Errorf("%#v", f)
	}
	if vars := fmt.Sprint(task.GPUVars(want)); vars != "[{LANJOBS_GPU 1,10} {ROCR_VISIBLE_DEVICES GPU-8000000000000001,10}]" {
		t.Error(vars)
	}
	for note, nodes := range map[string]fstest.MapFS{"less than 1Gi": kfd(512), "no AMD GPU": kfd()} {
		s.KFD = nodes
		if f := look(t, s, Auto); len(f.All) > 0 || !strings.Contains(f.Notes[1], note) {
			t.Errorf("%+v", f)
		}
	}
}

func TestTheVendorOfTheLargestCardIsOffered(t *testing.T) {
	s := prints(twoCards, nil)
	for mb, want := range map[uint64]string{8192: "0:nvidia:12288 1:nvidia:6138", 16384: "0:amd:16384"} {
		s.KFD = kfd(mb)
		if f := look(t, s, Auto); sizes(f.Offered) != want || len(f.Offered)+len(f.Others) != 3 {
			t.Errorf("%+v", f)
		}
	}
}

// amdNode adds a GPU to a topology. Its render node has the number 127 plus that of its folder.
func amdNode(nodes fstest.MapFS, folder, target int, mb uint64) fstest.MapFS {
	nodes[fmt.Sprint(folder, "/properties")] = &fstest.MapFile{Data: fmt.Appendf(nil, "simd_count 4\ngfx_target_version %d\ndrm_render_minor %d\n", target, 127+folder)}
	nodes[fmt.Sprint(folder, "/mem_banks/0/properties")] = &fstest.MapFile{Data: fmt.Appendf(nil, "heap_type 1\nsize_in_bytes %d\n", mb<<20)}
	return nodes
}

func TestAProcessorsGraphicsUnitIsOfferedOnlyAloneOrByChoice(t *testing.T) {
	const radeon, future = 110000, 190000
	for _, unit := range []int{90002, 90012, 100303, 100305, 100306, 110003, 110500, 110501, future} {
		for _, c := range []struct {
			smi    string
			radeon bool
			choice Choice
			want   string
		}{
			{"", false, Auto, "0:amd:32000"},
			{"", true, Auto, "1:amd:8000"},
			{"", true, "amd", "1:amd:8000"},
			{"", true, "0,1", "0:amd:32000 1:amd:8000"},
			{twoCards, false, Auto, "0:nvidia:12288 1:nvidia:6138"},
			{twoCards, true, Auto, "0:nvidia:12288 1:nvidia:6138"},
			{twoCards, false, "1", "1:nvidia:6138"},
			{twoCards, false, "amd", "0:amd:32000"},
			{twoCards, true, "amd:0", "0:amd:32000"},
		} {
			s, nodes := prints(c.smi, nil), amdNode(kfd(), 1, unit, 32000)
			if s.KFD = nodes; c.radeon {
				amdNode(nodes, 2, radeon, 8000)
			}
			if unit == future {
				s.DRM = fstest.MapFS{"renderD128/device/hwmon/hwmon3/in1_label": {Data: []byte("vddnb\n")}, "renderD129/device/hwmon/hwmon4/in0_label": {Data: []byte("vddgfx\n")}}
			}
			if f := look(t, s, c.choice); sizes(f.Offered) != c.want || f.CheckChoice() != nil {
				t.Errorf("unit %d with --gpus %s: want %s, have %+v", unit, c.choice, c.want, f)
			}
		}
	}
}

func TestTheOwnerChoosesAVendor(t *testing.T) {
	s := prints(twoCards, nil)
	s.KFD = kfd(24000)
	for choice, want := range map[Choice]string{"nvidia": "0:nvidia:12288 1:nvidia:6138", "nvidia:1": "1:nvidia:6138", "amd": "0:amd:24000", "amd:1": "", "apple": ""} {
		var info task.NodeInfo
		f := look(t, s, choice)
		if f.Describe(&info); choice.Validate() != nil || sizes(info.GPUs) != want || info.GPUsOff != (want == "") || (f.CheckChoice() != nil) != (want == "") {
			t.Errorf("%s: %+v", choice, f)
		}
	}
}

func TestNvidiaCardsThatUseTheMachinesMemory(t *testing.T) {
	for line, want := range map[string]string{
		"0, GPU-ab, NVIDIA GB10, [N/A]":                                "GPU-ab 120000 true",
		"0, GPU-ab, NVIDIA Thor, [Not Supported]":                      "GPU-ab 120000 true",
		"0, 54d0709b-558d-5a59-9c65-0c5fc14a21a4, Orin (nvgpu), [N/A]": "0 120000 true",
		"0, [N/A], Orin (nvgpu), [N/A]":                                "0 120000 true",
		"0, GPU-ab, NVIDIA A100, [Insufficient Permissions]":           "GPU-ab 0 false",
		"0, GPU-ab, NVIDIA GB100, 180000":                              "GPU-ab 180000 false",
		"0, [GPU is lost], [GPU is lost], [GPU is lost]":               "",
		"0, [N/A], [Unknown Error], [N/A]":                             "",
	} {
		s := prints(line, nil)
		s.MemoryMB = 120000
		describe := func(g task.GPU) string {
			return fmt.Sprint(g.ID, " ", g.MemoryMB, g.MachineMemory(task.GPUShare{MemoryMB: 6000}) == 6000)
		}
		cards := look(t, s, Auto).Offered
		if got := strings.Join(task.Map(cards, describe), ";"); got != want {
			t.Errorf("%s: %s", line, got)
		}
		if len(cards) > 0 && cards[0].MachineMemory(task.GPUShare{Milli: task.WholeGPU}) != 0 {
			t.Errorf("%s: a task with the whole card leaves no memory for itself", line)
		}
	}
}

func TestASlowToolDelaysTheCardsButNotTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := System{KFD: amdNode(kfd(), 1, 100306, 32000), SMI: func(ctx context.Context) (string, error) {
			select {
			case <-time.After(40 * time.Second):
				return twoCards, nil
			case <-ctx.Done():
				time.Sleep(time.Second)
				return "", ctx.Err()
			}
		}}
		start := time.Now()
		f := Find(t.Context(), s, Auto, sysclock.New())
		if took := time.Since(start); took != 5*time.Second || len(f.Found().Offered) > 0 {
			t.Errorf("after %s: %+v", took, f.Found())
		}
		go f.Run(t.Context())
		if time.Sleep(45 * time.Second); len(f.Found().Offered) != 2 {
			t.Errorf("%+v", f.Found())
		}
	})
}

func TestAppleSiliconHasOneCard(t *testing.T) {
	f := look(t, System{AppleMB: 24 << 10}, Auto)
	if sizes(f.Offered) != "0:apple:16384" || fmt.Sprint(task.GPUVars(f.Offered)) != "[{LANJOBS_GPU 0}]" {
		t.Errorf("%+v", f)
	}
}

func TestTheOwnerChoosesCards(t *testing.T) {
	for _, c := range []struct {
		choice       Choice
		cards        string
		off, lacking bool
	}{{"1", "1:nvidia:6138", false, false}, {"1, 0", "0:nvidia:12288 1:nvidia:6138", false, false}, {None, "", true, false}, {"2", "", true, true}, {"0,2", "0:nvidia:12288", false, true}} {
		var info task.NodeInfo
		f := look(t, prints(twoCards, nil), c.choice)
		if f.Describe(&info); c.choice.Validate() != nil || sizes(info.GPUs) != c.cards || info.GPUsOff != c.off || (f.CheckChoice() != nil) != c.lacking {
			t.Errorf("%+v", f)
		}
	}
	for _, bad := range []Choice{"all", "-1", "0,", "0,0", "0-1", "0.5", "intel", "nvidia:", ":0", "nvidia,amd", "nvidia:auto", "99999999999999999999"} {
		if bad.Validate() == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

// The first nvidia-smi is stuck in its driver for ten minutes, and cannot be killed.
func TestAHangingToolIsGivenUpAndTheCardsAreFoundLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var runs atomic.Int32
		s := System{SMI: func(context.Context) (string, error) {
			if runs.Add(1) == 1 {
				time.Sleep(10 * time.Minute)
			}
			return twoCards, nil
		}}
		start := time.Now()
		f := Find(t.Context(), s, Auto, sysclock.New())
		if took := time.Since(start); took != 5*time.Second || !f.Found().Broken || !strings.Contains(f.Found().Notes[0], "did not answer") {
			t.Fatalf("after %s: %+v", took, f.Found())
		}
		go f.Run(t.Context())
		if time.Sleep(9 * time.Minute); runs.Load() != 1 {
			t.Errorf("%d processes hang", runs.Load())
		}
		if time.Sleep(time.Hour); runs.Load() != 2 || len(f.Found().Offered) != 2 {
			t.Errorf("after %d runs: %+v", runs.Load(), f.Found())
		}
	})
}

func TestTheProgramIsRunAndKilled(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the stand-in for nvidia-smi is a shell script")
	}
	dir := t.TempDir()
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	run := func(ctx context.Context, script string) (string, error) {
		if err := os.WriteFile(filepath.Join(dir, "nvidia-smi"), []byte("#!/bin/sh\n"+script), 0o700); err != nil {
			t.Fatal(err)
		}
		return runSMI(ctx)
	}
	if out, err := run(t.Context(), `echo "$@"; echo broken >&2; exit 9`); err == nil || !strings.Contains(out, "memory.total --format=csv") || !strings.Contains(out, "broken") {
		t.Errorf("%q, %v", out, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if out, err := run(ctx, "while :; do echo endless output; done"); err == nil || len(out) > maxOutput+1 {
		t.Errorf("%d bytes, %v", len(out), err)
	}

	// The script's child holds a named pipe open, so reading it ends only when the child has been killed.
	pipe := filepath.Join(dir, "pipe")
	if err := exec.Command("mkfifo", pipe).Run(); err != nil {
		t.Fatal(err)
	}
	ctx, kill := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		f, err := os.Open(pipe)
		if kill(); err == nil {
			_, err = io.ReadAll(f)
			err = errors.Join(err, f.Close())
		}
		ended <- err
	}()
	if _, err := run(ctx, "sleep 3600 >'"+pipe+"' & wait"); err == nil {
		t.Error("the script has ended by itself")
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

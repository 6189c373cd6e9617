package preflight

import (
	"testing"

	"lanjobs/task"
)

const ompThreads = "OMP_NUM_THREADS"

func valueIn(t *testing.T, s *Request, name string) string {
	t.Helper()
	v, err := s.environment(s.Stage.EnvFiles)
	if err != nil {
		t.Fatal(err)
	}
	value, _ := v.get(name)
	return value
}

func withCores(cores int) task.StageSpec {
	return task.StageSpec{Resources: task.Resources{MilliCPU: cores * 1000}}
}

func TestTaskGetsAThreadForEachCoreThatItAsksFor(t *testing.T) {
	for milliCPU, want := range map[int]string{0: "", 1: "1", 500: "1", 1000: "1", 1500: "2", 4000: "4"} {
		s := &Request{Stage: task.StageSpec{Resources: task.Resources{MilliCPU: milliCPU, MemoryMB: 64}}}
		for _, name := range []string{ompThreads, "VECLIB_MAXIMUM_THREADS"} {
			if got := valueIn(t, s, name); got != want {
				t.Errorf("%d thousandths of a CPU: %s=%q, want %q", milliCPU, name, got, want)
			}
		}
	}
}

func TestThreadsAreOnlyADefault(t *testing.T) {
	eight := []task.KV{{Name: ompThreads, Value: "8"}}
	for source, set := range map[string]func(*Request){
		"a machine variable": func(s *Request) { s.Base = eight },
		"env":                func(s *Request) { s.Stage.Env = eight },
		"an env file": func(s *Request) {
			s.Stage.EnvFiles = []string{"/a.env"}
			s.EnvFileData = map[string][]byte{"/a.env": []byte(ompThreads + "=8\n")}
		},
	} {
		s := &Request{Stage: withCores(1)}
		set(s)
		if got := valueIn(t, s, ompThreads); got != "8" {
			t.Errorf("%s says 8, but the task gets %q", source, got)
		}
		if got := valueIn(t, s, "OPENBLAS_NUM_THREADS") + valueIn(t, s, "MKL_NUM_THREADS"); got != "" {
			t.Errorf("a library's own variable overrules %s with %q", source, got)
		}
	}
}

func TestEnvCanNameTheThreads(t *testing.T) {
	s := &Request{Stage: withCores(3)}
	s.Stage.Env = []task.KV{{Name: "RAYON_NUM_THREADS", Value: "${OMP_NUM_THREADS}"}}
	if got := valueIn(t, s, "RAYON_NUM_THREADS"); got != "3" {
		t.Errorf("got %q", got)
	}
}

// The key of a setup is a hash of its environment.
func TestSetupGetsNoThreads(t *testing.T) {
	s := &Request{Stage: SetupStage(new(withCores(1)))}
	if got := valueIn(t, s, ompThreads); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestContainerGetsTheThreadsUnlessItsImageHasAValue(t *testing.T) {
	s := &Request{Dir: t.TempDir(), Stage: withCores(2)}
	s.Stage.Image = "python"
	c, err := s.contained(&vars{}, s.Dir)
	if err != nil {
		t.Fatal(err)
	}
	for image, want := range map[string]string{"A=b": "2", ompThreads + "=8": "8"} {
		if got := c.Rest.VariableInside([]string{image}, ompThreads); got != want {
			t.Errorf("the image has %s, and the task gets %q", image, got)
		}
	}
}

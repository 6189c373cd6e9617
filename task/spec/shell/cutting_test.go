package shell

import (
	"slices"
	"testing"
)

func TestCuttingPipelines(t *testing.T) {
	const report = "report() {\n  grep x f | sort\n  echo checked\n}\n"
	for script, want := range map[string][]int{
		report + `report & wait`:                           {2},
		report + `echo "$(report)"`:                        {2},
		report + `case "$(report)" in *) ;; esac`:          {2},
		report + `text="$(report) on $(hostname)"`:         {2},
		report + `text="$(hostname): $(report)"`:           nil,
		report + `report || true`:                          nil,
		"n() {\n  a | wc -l\n  return 0\n}\necho \"$(n)\"": nil,
	} {
		if got := CuttingPipelines(script); !slices.Equal(got, want) {
			t.Errorf("got the lines %v, want %v in:\n%s", got, want, script)
		}
	}
}

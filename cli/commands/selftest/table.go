package selftest

import (
	"fmt"
	"strings"
	"time"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
)

// Row is the result for one machine. People publish it, so it has no labels, environment variables or ids.
type Row struct {
	Name    string           `json:"name"`
	OS      string           `json:"os"`
	Arch    string           `json:"arch"`
	Version string           `json:"version"`
	Role    string           `json:"role"`
	Outcome Outcome          `json:"outcome"`
	Steps   map[Step]Outcome `json:"steps"`
	Why     string           `json:"why,omitempty"`
	Seconds float64          `json:"seconds"`

	CPUScore *apitype.CPUScoreView `json:"cpu_score,omitempty"`
}

func newRow(n apitype.NodeView, end ending, took time.Duration) Row {
	r := Row{Name: n.Name, OS: n.OS, Arch: n.Arch, Version: n.Version, Role: n.Role, CPUScore: n.CPUScore,
		Outcome: end.outcome, Steps: map[Step]Outcome{}, Why: end.why, Seconds: took.Round(time.Millisecond).Seconds()}
	for _, step := range steps {
		r.Steps[step] = end.of(step)
	}
	return r
}

var cells = map[Outcome]screen.Cell{
	Passed:  {Text: "ok", Style: screen.Green},
	Failed:  {Text: "failed", Style: screen.Red},
	Skipped: {Text: "-", Style: screen.Grey},
}

func (r Row) scoreCell() screen.Cell {
	if r.CPUScore == nil {
		return cells[Skipped]
	}
	return screen.Cell{Text: r.CPUScore.Brief()}
}

// answer returns the table and the exit code, which is 1 if a machine has failed or none has passed.
func answer(rows []Row) (a screen.Answer, code int) {
	a = screen.Answer{Value: screen.List("DoctorTestList", 0, rows), Table: screen.NewTable("NODE", "SYSTEM", "VERSION", "ROLE")}
	for _, step := range steps {
		a.Table.Head = append(a.Table.Head, strings.ToUpper(string(step)))
	}
	a.Table.Head = append(a.Table.Head, "CPU")
	count := map[Outcome]int{}
	for _, r := range rows {
		line := []any{r.Name, r.OS + "/" + r.Arch, r.Version, r.Role}
		for _, step := range steps {
			line = append(line, cells[r.Steps[step]])
		}
		a.Table.Add(append(line, r.scoreCell())...)
		a.Names = append(a.Names, r.Name)
		count[r.Outcome]++
		if r.Why != "" {
			a.Foot = append(a.Foot, fmt.Sprintf("%s %s: %s", r.Name, r.Outcome, screen.OneLine(r.Why)))
		}
	}
	a.Foot = append(a.Foot, fmt.Sprintf("%d passed, %d failed, %d skipped", count[Passed], count[Failed], count[Skipped]))
	if count[Failed] > 0 || count[Passed] == 0 {
		code = exit.Bad
	}
	return a, code
}

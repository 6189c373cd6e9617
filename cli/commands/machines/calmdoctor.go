package machines

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/cli/terminal/screen"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file has what doctor shows at a terminal: what is wrong, and a count of the rest.

func calmDoctorAnswer(l *apitype.List[*apitype.DoctorView]) screen.Answer {
	wrong := &apitype.List[*apitype.DoctorView]{}
	fine, unknown := 0, 0
	for _, v := range l.Items {
		problems := *v
		problems.Findings = foldAlerts(slices.DeleteFunc(slices.Clone(v.Findings), isNoProblem))
		wrong.Items = append(wrong.Items, &problems)
		fine += v.Count(apitype.LevelOK)
		unknown += v.Count(apitype.LevelUnknown)
	}
	a, _ := doctorAnswer(wrong)
	rest := fmt.Sprintf("%d ok", fine)
	if unknown > 0 {
		rest += fmt.Sprintf(", %d unknown", unknown)
	}
	verdict := strings.TrimSuffix(strings.TrimPrefix(a.Foot[0], "0 bad, "), ".")
	a.Foot = []string{fmt.Sprintf("%s; %s. To see all checks, add --verbose.", verdict, rest)}
	return a
}

func isNoProblem(f apitype.Finding) bool {
	return f.Level == apitype.LevelOK || f.Level == apitype.LevelUnknown
}

// foldAlerts replaces the findings that repeat alerts by their count. Most alerts are about jobs, and would bury the faults of the machine.
func foldAlerts(findings []apitype.Finding) []apitype.Finding {
	all := len(findings)
	findings = slices.DeleteFunc(findings, func(f apitype.Finding) bool { return f.Check == alertsCheck })
	if len(findings) == all {
		return findings
	}
	text := wording.Count(all-len(findings), "open alert") + ". See: " + paste.Command("lanjobs alerts")
	return append(findings, apitype.Finding{Check: alertsCheck, Level: apitype.LevelWarn, Text: text})
}

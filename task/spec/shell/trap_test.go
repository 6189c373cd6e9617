package shell

import "testing"

func TestSavingTrap(t *testing.T) {
	for script, want := range map[string]int{
		`trap 'echo "$n" | lanjobs task checkpoint; exit 75' TERM`:          1,
		"a\ntrap -- \"timeout 9 /bin/lanjobs task checkpoint <$f\" INT 0":   2,
		"save() { lanjobs task checkpoint; }\nend() { save; }\ntrap end 15": 3,

		`trap 'echo "$n" | lanjobs task checkpoint --at-stop; exit 75' TERM`: 0,
		"trap 'lanjobs task checkpoint get' EXIT":                            0,
		"trap 'lanjobs task checkpoint' USR1":                                0,
		"trap 'rm -f tmp' EXIT; lanjobs task checkpoint":                     0,
		"f() { f; }; trap f EXIT; trap; trap '' TERM; trap '(' TERM":         0,
		"# trap 'lanjobs task checkpoint' TERM":                              0,
	} {
		if got := SavingTrap(script); got != want {
			t.Errorf("%s: got line %d, want %d", script, got, want)
		}
	}
}

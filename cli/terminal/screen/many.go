package screen

import "lanjobs/task/policy/roster"

// SumsUp reports whether a table about some machines is to be shortened. Only a person at a terminal gets that, and not with -o.
func (s *Screen) SumsUp(machines int) bool {
	return machines > roster.Few && s.CalmOut()
}

package task

import "strings"

// Person is who has probably submitted a job. It is a guess, because sudo records the owner of the node, and people may share an account. So
// it only breaks ties, warns and asks briefly.
type Person string

// Anybody stands for all callers without an account, such as browsers. They share one turn, and cause no warning.
const Anybody Person = ""

// PersonOf returns the person in a name of the audit log, such as anna for "anna@laptop (c1f3)".
func PersonOf(by string) Person {
	account, _, hasAccount := strings.Cut(by, "@")
	if !hasAccount {
		return Anybody
	}
	return Person(account)
}

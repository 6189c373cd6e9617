package task

import "strings"

// Person is who has probably submitted a job. It is a guess, because sudo records the owner of the node, and people may share an account. So
// it only breaks ties, and refuses a name that may mean other work than the caller thinks. An id always works.
type Person string

// Anybody stands for all callers without an account, such as browsers. They share one turn, and their jobs belong to everybody.
const Anybody Person = ""

// PersonOf returns the person in a name of the audit log, such as anna for "anna@laptop (c1f3)".
func PersonOf(by string) Person {
	account, _, hasAccount := strings.Cut(by, "@")
	if !hasAccount {
		return Anybody
	}
	return Person(account)
}

// IsColleagueOf reports whether two persons are known, and differ.
func (p Person) IsColleagueOf(other Person) bool {
	return p != other && p != Anybody && other != Anybody
}

// SeveralPersons reports whether names of the audit log belong to more than one known person.
func SeveralPersons(names []string) bool {
	var first Person
	for _, by := range names {
		p := PersonOf(by)
		if p.IsColleagueOf(first) {
			return true
		}
		if first == Anybody {
			first = p
		}
	}
	return false
}

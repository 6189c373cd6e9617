package apitype

import (
	"strconv"

	"lanjobs/task/text/lazy"
)

// signalNames has the signals with which a program usually dies by its own fault. Each has the same number on Linux and macOS, so the
// system of the task need not be known. A bus error is missing, because it is 7 on one and 10 on the other.
var signalNames = map[int]string{
	4:  "illegal instruction",
	6:  "aborted",
	8:  "arithmetic error",
	11: "segmentation fault",
	13: "broken pipe",
}

// killedBySignal matches only at the start, because the rest of a reason may be the user's own text.
var killedBySignal = lazy.Regexp(`^killed by signal (\d+)`)

// NameSignal adds the name of the signal to a text that says how an attempt has ended: "killed by signal 11 (segmentation fault)".
// It is for what people read. The ledger and JSON keep the fixed text.
func NameSignal(reason string) string {
	match := killedBySignal().FindStringSubmatch(reason)
	if match == nil {
		return reason
	}
	number, _ := strconv.Atoi(match[1]) // a number that is too long has no name either
	name, isKnown := signalNames[number]
	if !isKnown {
		return reason
	}
	return match[0] + " (" + name + ")" + reason[len(match[0]):]
}

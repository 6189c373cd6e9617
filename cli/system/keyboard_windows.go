package system

import (
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/windows"
)

var peekConsoleInput = windows.NewLazySystemDLL("kernel32.dll").NewProc("PeekConsoleInputW")

// inputRecord is an INPUT_RECORD that holds a KEY_EVENT_RECORD.
type inputRecord struct {
	kind    uint16
	keyDown int32
	_       [3]uint16 // the repeat count, the virtual key and the scan code
	char    uint16
	_       uint32 // the control keys
}

// HasTyped reports whether a person has begun to type at a console, which shows the keys only during a read. It takes nothing from the
// console. Other events wait there too, such as the release of Enter and changes of the focus.
func HasTyped(terminal *os.File) bool {
	var records [256]inputRecord
	var n uint32
	ok, _, _ := peekConsoleInput.Call(terminal.Fd(), uintptr(unsafe.Pointer(&records)), uintptr(len(records)), uintptr(unsafe.Pointer(&n)))
	if ok == 0 {
		return true // the read reports the error
	}
	isCharacter := func(r inputRecord) bool { return r.kind == windows.KEY_EVENT && r.keyDown != 0 && r.char != 0 }
	hidesLaterKeys := int(n) == len(records)
	return hidesLaterKeys || slices.ContainsFunc(records[:n], isCharacter)
}

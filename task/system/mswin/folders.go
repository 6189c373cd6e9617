package mswin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"
)

// IsCmdScript reports whether Windows starts cmd to run a program.
func (pc *PC) IsCmdScript(program string) bool {
	if pc == nil {
		return false
	}
	name := fileName(program)
	return strings.HasSuffix(name, ".cmd") || strings.HasSuffix(name, ".bat")
}

// NeedsDrive reports whether a program must be started in the folder that DriveFor returns. In a folder such as \\nas\media, cmd prints
// a warning and goes on in C:\Windows (Microsoft's KB 156276).
func (pc *PC) NeedsDrive(program, dir string) bool {
	if pc == nil || !strings.HasPrefix(plainPath(dir), `\\`) {
		return false
	}
	return pc.IsCmdScript(program) || fileName(program) == "cmd.exe"
}

// With this value, cmd stays in any folder (KB 156276). The user's value wins over the machine's (xonsh's dirstack.py).
const (
	cmdSettings = `Software\Microsoft\Command Processor`
	allowsUNC   = "DisableUNCCheck"
)

// DriveFor returns a path by which cmd stays in a folder that begins with \\. The process that starts cmd must call it, because each logon
// session has its own drive letters (Microsoft's page "Services and Redirected Drives").
//
// All tasks share one letter for each share. With pushd each task would take its own, and a killed task would never give it back.
// All users see a letter of LocalSystem (Microsoft's page "Defining an MS-DOS Device Name"). It gets one all the same, because jobs that use
// only whole paths have always worked under that account.
func (pc *PC) DriveFor(dir string) (string, error) {
	ofUser, _ := pc.Calls.Setting(User, cmdSettings, allowsUNC) // a drive letter is right in any case
	ofMachine, _ := pc.Calls.Setting(Machine, cmdSettings, allowsUNC)
	if cmp.Or(ofUser, ofMachine) == "1" {
		return dir, nil
	}
	volume, rest := splitVolume(dir)
	if !strings.HasPrefix(volume, `\\`) {
		return volume + rest, nil
	}
	drive, err := pc.driveOf(volume)
	if err != nil {
		return "", fmt.Errorf(`cmd would leave %s for C:\Windows, and that share got no drive letter (%w)`, dir, err)
	}
	return drive + rest, nil
}

// AdviceWithoutDrive says what to do after DriveFor has failed on a machine. As a task, the command changes the registry of the right
// account. bash, cmd and PowerShell read it alike.
func AdviceWithoutDrive(machine string) string {
	return "To let cmd work in such folders: lanjobs run --on " + machine + ` --workdir= -- reg add "HKCU\` + cmdSettings + `" /v ` + allowsUNC +
		" /t REG_DWORD /d 1 /f · Then retry the job"
}

// splitVolume splits a path that begins with \\ into its share or drive, and the rest from the backslash on.
func splitVolume(dir string) (volume, rest string) {
	dir = strings.ReplaceAll(dir, "/", `\`)
	const longUNC = `\\?\unc\`
	isDevicePath := len(dir) > 5 && (dir[2] == '?' || dir[2] == '.')
	switch {
	case strings.HasPrefix(strings.ToLower(dir), longUNC):
		dir = `\\` + dir[len(longUNC):]
	case isDevicePath && dir[5] == ':': // as in \\?\C:\media
		return dir[4:6], `\` + strings.TrimPrefix(dir[6:], `\`)
	}
	server, rest, _ := strings.Cut(dir[2:], `\`)
	share, rest, _ := strings.Cut(rest, `\`)
	return `\\` + server + `\` + share, `\` + rest
}

// driveOf looks at the drives each time, because a user or a task may have changed them.
func (pc *PC) driveOf(share string) (string, error) {
	pc.connecting.Lock()
	defer pc.connecting.Unlock()
	drives := pc.Calls.Drives()
	for _, drive := range slices.Sorted(maps.Keys(drives)) {
		if strings.EqualFold(drives[drive], share) {
			return drive, nil
		}
	}
	return pc.Calls.Connect(share)
}

// maxStartFolder is the most characters that the folder of a new process may have, even if long paths are enabled (Microsoft's page on
// SetCurrentDirectory). lanjobs itself has no limit for its files, because Go lifts it (runtime/os_windows.go, initLongPathSupport).
const maxStartFolder = 258

// CheckStartFolder explains why no program can start in a folder. Windows would only call its name invalid.
func CheckStartFolder(dir string) error {
	length := len(utf16.Encode([]rune(dir)))
	if length <= maxStartFolder {
		return nil
	}
	return fmt.Errorf("the path of the folder %s has %d characters, but Windows starts programs only in folders with up to %d. Work in a folder above it",
		dir, length, maxStartFolder)
}

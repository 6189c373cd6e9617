package process

import (
	"slices"
	"strings"
)

// Windows has no session that a daemon would leave, so the usual daemons are listed too. All texts are in lower case.
var (
	// windowsHelpers are the hosts of consoles, and the servers of Visual C++, C# and the compiler cache sccache.
	windowsHelpers = []string{"conhost", "openconsole", "mspdbsrv", "vctip", "vbcscompiler", "sccache"}
	// daemonArguments mark the daemons of .NET, MSBuild, Gradle, Kotlin, adb and git, whose programs also do work.
	daemonArguments = []string{"vbcscompiler.dll", "rzc.dll", "/nodemode:", "gradledaemon", "kotlincompiledaemon", "fork-server",
		"fsmonitor--daemon", "credential-cache--daemon"}
)

// isHelper reports whether nobody will miss a process once its task has ended.
func isHelper(program, commandLine string) bool {
	name := strings.TrimSuffix(strings.ToLower(program), ".exe")
	line := strings.ToLower(commandLine)
	isDaemon := slices.ContainsFunc(daemonArguments, func(arg string) bool { return strings.Contains(line, arg) })
	return isDaemon || slices.Contains(slices.Concat(windowsHelpers, otherHelpers, gnupgAgents), name)
}

package process

import "testing"

func TestBuildServersOfWindowsAreNoWork(t *testing.T) {
	for _, c := range []struct {
		program, line string
		want          bool
	}{
		{"conhost.exe", "", true},
		{"VBCSCompiler.exe", "", true},
		{"gpg-agent.exe", "", true},
		{"dotnet.exe", `dotnet.exe "C:\sdk\MSBuild.dll" /nologo /nodemode:1 /nodeReuse:true`, true},
		{"java.exe", "java.exe org.gradle.launcher.daemon.bootstrap.GradleDaemon 9.0", true},
		{"dotnet.exe", "dotnet.exe import.dll", false},
		{"MSBuild.exe", "MSBuild.exe all.sln", false},
		{"", "", false},
	} {
		if got := isHelper(c.program, c.line); got != c.want {
			t.Errorf("%q with %q is a helper: %t, want %t", c.program, c.line, got, c.want)
		}
	}
}

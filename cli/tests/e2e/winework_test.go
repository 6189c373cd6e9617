//go:build e2e && linux

package e2e

import "testing"

func TestWineWaitsForBackgroundWork(t *testing.T) {
	p := newPC(t)
	const (
		patient    = "lease: {ttl: 1h}\nstop_grace: 20m\nretry: {attempts: 1}" // a wait for that time would outlast the test
		background = `start "" /b `
		copyPing   = `copy %SystemRoot%\system32\ping.exe mspdbsrv.exe` + "\n"
	)
	run := func(code int, words, name, keys, script string) {
		t.Helper()
		p.want(code, words, "run", p.write(name+".yaml", cmdJob(name, keys, script)))
	}

	run(0, "", "work", patient+"\nresults: [late.txt]", background+`cmd /c "ping -n 3 127.0.0.1 >nul & echo whole>late.txt"`)
	p.has("late.txt", "whole\r\n")
	run(1, "exit 65 is permanent (exit_codes): exit 0, but it left programs that still ran after stop_grace, so lanjobs killed them: ping.exe", "cut", "stop_grace: 100ms", background+forever)
	run(0, "", "helper", patient+"\nresults: []", copyPing+background+"mspdbsrv -n 100000 127.0.0.1 >nul")
	run(0, "", "daemon", patient, background+"ping -n 100000 127.0.0.1 -w 1/nodemode:1 >nul") // ping reads only the number
	run(1, "exit 3", "failure", patient, background+forever+"\nexit 3")
}

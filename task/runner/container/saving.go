package container

import (
	"encoding/json"
	"io"
	"net"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// This file has the guard's orders for a task with checkpoint_every. They take effect in their order, together with SetFrozen.

// Writing asks init what the task is writing. The guard itself may not be allowed to see the processes of a container.
func (r *Ref) Writing(clock task.Clock) (w process.Writing) {
	if err := r.ask(opLook, clock, &w); err != nil {
		return process.Writing{Unknown: "its container does not answer"}
	}
	return w
}

// HasLostStep asks init for the results of process.Stop.HasLostStep and ShellHasLostStep.
func (r *Ref) HasLostStep(clock task.Clock) (ofProgram, ofShell bool) {
	_ = r.ask(opSteps, clock, &ofProgram, &ofShell) // without an answer, no step counts as lost
	return ofProgram, ofShell
}

// ask sends a question to init, and decodes its answers.
func (r *Ref) ask(question op, clock task.Clock, answers ...any) error {
	conn, err := r.send(question)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetReadDeadline(clock.Wall().Add(lookTimeout))
	decoder := json.NewDecoder(io.LimitReader(conn, maxAnswer))
	for _, answer := range answers {
		if err := decoder.Decode(answer); err != nil {
			return err
		}
	}
	return nil
}

// Terminate sends SIGTERM to the command. It does not block. A signal through the stand-in could arrive after the next thaw.
func (r *Ref) Terminate() error {
	conn, err := r.send(opTerm)
	if err != nil {
		return err
	}
	return conn.Close()
}

// send connects to init, and sends an order.
func (r *Ref) send(order op) (net.Conn, error) {
	conn, err := net.Dial("unix", r.Socket)
	if err != nil {
		return nil, err
	}
	if _, err := conn.Write([]byte{byte(order)}); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

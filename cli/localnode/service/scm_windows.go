package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/svc"
	"golang.org/x/sys/windows/svc/mgr"
)

type scm struct{}

func newSCM() Manager { return scm{} }

func (scm) Check(context.Context) error { return nil } // the service manager always runs on Windows

// The timeout and the polling interval for the service to stop.
const (
	scmTimeout = 95 * time.Second
	scmPoll    = 200 * time.Millisecond
)

func (scm) Unit(spec Spec) (place, text string) {
	return Name, fmt.Sprintf("service:  %s (%s)\nprogram:  %s\naccount:  %s\nstart:    automatic\nfailure:  restart after 2 s\n",
		Name, Mark, commandLine(spec), cmp.Or(spec.User, LocalSystem))
}

// withService calls f with a handle of the Windows service, if the service is installed.
func withService(f func(*mgr.Service) error) (there bool, err error) {
	m, err := mgr.Connect()
	if err != nil {
		return false, err
	}
	defer m.Disconnect()
	s, err := m.OpenService(Name)
	if errors.Is(err, windows.ERROR_SERVICE_DOES_NOT_EXIST) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer s.Close()
	return true, f(s)
}

// Install implements Manager. It changes an installed service in place. So the service keeps its description, and its password if spec has
// none. An open Services window, which delays a deletion, does no harm.
func (scm) Install(ctx context.Context, spec Spec) error {
	there, err := withService(func(s *mgr.Service) error {
		if err := end(ctx, s); err != nil {
			return err
		}
		if err := reconfigure(s, spec); err != nil {
			if spec.Undo != nil {
				spec.Undo()
			}
			return errors.Join(fmt.Errorf("change the service: %w", err), s.Start())
		}
		return launch(s)
	})
	if there || err != nil {
		return err
	}
	m, err := mgr.Connect()
	if err != nil {
		return err
	}
	defer m.Disconnect()
	s, err := m.CreateService(Name, spec.Exe, mgr.Config{DisplayName: "lanjobs node", Description: newDescription, StartType: mgr.StartAutomatic,
		ServiceStartName: spec.User, Password: spec.Password}, spec.Args...)
	if err != nil {
		return err
	}
	defer s.Close()
	return launch(s)
}

func commandLine(spec Spec) string {
	return windows.ComposeCommandLine(append([]string{spec.Exe}, spec.Args...))
}

func reconfigure(s *mgr.Service, spec Spec) error {
	old, err := readConfig(s)
	if err != nil {
		return err
	}
	var account, password *uint16 // nil keeps them
	if name := cmp.Or(spec.User, LocalSystem); spec.Password != "" || !strings.EqualFold(name, old.ServiceStartName) {
		account = windows.StringToUTF16Ptr(name)
		if !strings.HasSuffix(name, "$") { // a managed account must get nil
			password = windows.StringToUTF16Ptr(spec.Password)
		}
	}
	return windows.ChangeServiceConfig(s.Handle, windows.SERVICE_NO_CHANGE, mgr.StartAutomatic, windows.SERVICE_NO_CHANGE,
		windows.StringToUTF16Ptr(commandLine(spec)), nil, nil, nil, account, password, nil)
}

// readConfig returns the settings that lanjobs needs. Service.Config asks for more, and fails if the system lacks one of them.
func readConfig(s *mgr.Service) (mgr.Config, error) {
	const size = 8 << 10 // the documented maximum for both calls
	buffer, needed := make([]byte, size), uint32(0)
	basic := (*windows.QUERY_SERVICE_CONFIG)(unsafe.Pointer(&buffer[0]))
	if err := windows.QueryServiceConfig(s.Handle, basic, size, &needed); err != nil {
		return mgr.Config{}, fmt.Errorf("read the settings of the service: %w", err)
	}
	cfg := mgr.Config{StartType: basic.StartType, BinaryPathName: windows.UTF16PtrToString(basic.BinaryPathName),
		ServiceStartName: windows.UTF16PtrToString(basic.ServiceStartName)}
	if err := windows.QueryServiceConfig2(s.Handle, windows.SERVICE_CONFIG_DESCRIPTION, &buffer[0], size, &needed); err != nil {
		return mgr.Config{}, fmt.Errorf("read the description of the service: %w", err)
	}
	cfg.Description = windows.UTF16PtrToString((*windows.SERVICE_DESCRIPTION)(unsafe.Pointer(&buffer[0])).Description)
	return cfg, nil
}

// launch sets what happens after a crash and at a shutdown, and starts the service.
func launch(s *mgr.Service) error {
	again := mgr.RecoveryAction{Type: mgr.ServiceRestart, Delay: 2 * time.Second}
	// By default a shutdown waits only 10 s, which is less than a task gets to save its checkpoint.
	patience := uint32(scmTimeout.Milliseconds())
	unset := errors.Join(s.SetRecoveryActions([]mgr.RecoveryAction{again, again, again}, 3600), s.SetRecoveryActionsOnNonCrashFailures(true),
		windows.ChangeServiceConfig2(s.Handle, windows.SERVICE_CONFIG_PRESHUTDOWN_INFO, (*byte)(unsafe.Pointer(&patience))))
	if err := s.Start(); err != nil {
		return fmt.Errorf("start the service: %w", err)
	}
	if unset != nil {
		return &Warning{Text: fmt.Sprintf("Windows has refused a setting, so it may not restart the service after a failure (%v)", unset)}
	}
	return nil
}

func (c scm) Uninstall(ctx context.Context) error {
	if err := c.Stop(ctx); err != nil {
		return err
	}
	_, err := withService((*mgr.Service).Delete)
	return err
}

func (scm) Start(context.Context) error {
	there, err := withService(func(s *mgr.Service) error {
		if err := s.Start(); !errors.Is(err, windows.ERROR_SERVICE_ALREADY_RUNNING) {
			return err
		}
		return nil
	})
	if err == nil && !there {
		return windows.ERROR_SERVICE_DOES_NOT_EXIST
	}
	return err
}

func (scm) Stop(ctx context.Context) error {
	_, err := withService(func(s *mgr.Service) error { return end(ctx, s) })
	return err
}

func end(ctx context.Context, s *mgr.Service) error {
	if _, err := s.Control(svc.Stop); err != nil {
		if st, _ := s.Query(); st.State != svc.Stopped && st.State != svc.StopPending { // the node may be stopping by itself
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, scmTimeout)
	defer cancel()
	for {
		st, err := s.Query()
		if err != nil || st.State == svc.Stopped {
			return err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the service did not stop in time: %w", ctx.Err())
		case <-time.After(scmPoll):
		}
	}
}

// State implements Manager. It does not need administrator rights.
func (scm) State(context.Context) (State, error) {
	st := State{Manager: "windows", Unit: Name}
	h, err := windows.OpenSCManager(nil, nil, windows.SC_MANAGER_CONNECT)
	if err != nil {
		return st, err
	}
	defer windows.CloseServiceHandle(h)
	one, err := windows.OpenService(h, windows.StringToUTF16Ptr(Name), windows.SERVICE_QUERY_CONFIG|windows.SERVICE_QUERY_STATUS)
	if errors.Is(err, windows.ERROR_SERVICE_DOES_NOT_EXIST) {
		return st, nil
	}
	if err != nil {
		return st, err
	}
	s := &mgr.Service{Name: Name, Handle: one}
	defer s.Close()
	cfg, err := readConfig(s)
	if err != nil {
		return st, err
	}
	st.Installed = true
	st.Ours = strings.HasPrefix(cfg.Description, Mark)
	st.RestrictsTasks = restrictsTasks(cfg.Description, cfg.ServiceStartName)
	st.AtBoot = cfg.StartType == mgr.StartAutomatic
	st.User = cfg.ServiceStartName
	if words, err := windows.DecomposeCommandLine(cfg.BinaryPathName); err == nil && len(words) > 0 {
		st.Exe = words[0]
		if i := slices.Index(words, "--data-dir"); i > 0 && i+1 < len(words) {
			st.DataDir = words[i+1]
		}
	}
	now, err := s.Query()
	st.Running, st.PID = now.State == svc.Running || now.State == svc.StartPending, int(now.ProcessId)
	return st, err
}

// Managed runs a node until its context ends. A stop or shutdown request from the Windows service manager cancels the context, the latter
// with the cause ErrShutdown. If run returns an error, the manager restarts the service.
func Managed(ctx context.Context, run func(context.Context) error) error {
	h := &handler{ctx: ctx, run: run}
	switch err := svc.Run(Name, h); {
	case errors.Is(err, windows.ERROR_FAILED_SERVICE_CONTROLLER_CONNECT): // the service manager has not started this process
		return run(ctx)
	case err != nil:
		return err
	}
	return h.err
}

type handler struct {
	ctx context.Context
	run func(context.Context) error
	err error
}

// failed is the exit code that the service manager gets if the node returns an error.
const failed = 1

func (h *handler) Execute(_ []string, requests <-chan svc.ChangeRequest, status chan<- svc.Status) (specific bool, code uint32) {
	const takes = svc.AcceptStop | svc.AcceptShutdown | svc.AcceptPreShutdown
	status <- svc.Status{State: svc.StartPending}
	ctx, stop := context.WithCancelCause(h.ctx)
	defer stop(nil)
	ended := make(chan error, 1)
	go func() { ended <- h.run(ctx) }()
	status <- svc.Status{State: svc.Running, Accepts: takes}
	for {
		select {
		case r := <-requests:
			switch r.Cmd {
			case svc.Interrogate:
				status <- r.CurrentStatus
			case svc.Stop, svc.Shutdown, svc.PreShutdown:
				status <- svc.Status{State: svc.StopPending, WaitHint: uint32(scmTimeout.Milliseconds())}
				if r.Cmd == svc.Stop {
					stop(nil)
				} else {
					stop(ErrShutdown)
				}
			}
		case h.err = <-ended:
			if h.err != nil && ctx.Err() == nil {
				return true, failed
			}
			h.err = nil
			return false, 0
		}
	}
}

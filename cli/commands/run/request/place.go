package request

import "lanjobs/cli/terminal/exit"

// NeedsCallersFolder reports whether the command may run only in the caller's folder, and not in another machine's folder of the same path.
func (r *Request) NeedsCallersFolder() bool {
	meansTheirFolder := r.Place.On != "" || r.List.Repeat == EachMachine
	return r.Place.Here || r.InCurrentFolder() && !meansTheirFolder
}

// IsStored reports whether the request comes from an existing schedule. Such a request is exempt from the choices that a new invocation
// must make.
func (r *Request) IsStored() bool { return r.invocation.env.IsStored }

// StoredMachines returns Environment.StoredMachines.
func (r *Request) StoredMachines() []string { return r.invocation.env.StoredMachines }

// readPlace validates and applies --anywhere, which means an empty workdir, and --sync --here, with which --files are compared but not
// sent.
func (r *Request) readPlace() error {
	p := &r.Place
	switch {
	case p.Anywhere && p.Here:
		return usage("--anywhere and --here cannot be used together: a command runs either in a private folder or in this one")
	case p.Anywhere && p.Workdir != nil && *p.Workdir != "":
		return usage("--anywhere and --workdir cannot be used together: --anywhere runs the command in a private folder")
	case p.Anywhere:
		p.Workdir = new("")
	case p.Here && p.Workdir == nil && r.SyncsRows():
		r.Files.Compared = r.Files.Patterns
		r.Files.Patterns = nil
	}
	return nil
}

// checkSyncPlace refuses a newly typed --sync that would run in the current folder by default, without --here or --on. There, nothing would
// reveal an input that the user has forgotten to name.
func (r *Request) checkSyncPlace() error {
	hasChosen := !r.InCurrentFolder() || r.Place.Here || r.Place.On != ""
	if !r.Results.Sync || hasChosen || r.IsStored() {
		return nil
	}
	const next = "\n" + exit.Indent
	return usage("--sync must know which files the command reads, or it keeps old answers after you change one." +
		next + "To name them, add --files GLOB. The command then gets only these, so it fails if you forget one." +
		next + "If it reads and writes no file here, add --anywhere." +
		next + "To run it in this folder, add --here. Only the files that the command or --files names are then compared.")
}

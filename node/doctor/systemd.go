package doctor

// Systemd describes the systemd of a Linux machine, and how the node runs under it. It is the zero value without systemd.
type Systemd struct {
	Version int
	OfUser  bool // the node runs under the systemd of its user
	// CutsNetwork means that NetworkManager takes the network down before a sleep, without waiting for the node.
	CutsNetwork bool
}

//go:build linux

package harness

// What a firewall does with a new incoming connection.
const (
	Drop   = "drop" // as Windows and ufw do
	Reject = "reject"
)

// Firewall lets only the answers to a machine's own packets in. Connections that are open already may go on. Heal leaves it in place.
func (w *Network) Firewall(n *Member, verdict string) {
	w.Must("ip", "netns", "exec", n.Space, "nft", "add table inet firewall; flush table inet firewall;"+
		"add chain inet firewall in { type filter hook input priority 0; iif lo accept; ct state established,related accept; "+verdict+"; }")
}

// RemoveFirewall undoes Firewall.
func (w *Network) RemoveFirewall(n *Member) { w.removeTable(n, "firewall") }

// removeTable removes a table of packet filters, if the machine has it.
func (w *Network) removeTable(n *Member, name string) {
	w.Must("ip", "netns", "exec", n.Space, "nft", "add table inet "+name+"; delete table inet "+name)
}

package discovery

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"lanjobs/task/text/lazy"
)

// A Wake-on-LAN packet is a broadcast with six 0xff bytes followed by the card's MAC address sixteen times. There is no answer and no
// authentication.
const (
	wakePort = 9 // the port of the discard protocol, on which normally no program listens
	// wakeRepeats is how often a wake packet is sent, because sleeping cards sometimes miss one.
	wakeRepeats = 3
	// MaxMACs is the maximum number of MAC addresses stored for one machine.
	MaxMACs = 8
)

// WakePacket builds the Wake-on-LAN magic packet for a MAC address.
func WakePacket(mac net.HardwareAddr) []byte {
	return append(bytes.Repeat([]byte{0xff}, 6), bytes.Repeat(mac, 16)...)
}

// virtualCardNames match virtual network interfaces, which cannot receive Wake-on-LAN packets.
var virtualCardNames = lazy.Regexp(`(?i)^(br|bond|dummy|anpi|ap|p2p|macvtap|ifb|sit|gre)`)

// mayBeCard reports whether an interface may have the MAC address of a network card. A virtual switch in the LAN has that of the card
// below it, which Windows then hides.
func mayBeCard(i Interface) bool {
	if guestNames().MatchString(i.Name) {
		return false
	}
	if switchNames().MatchString(i.Name) {
		return len(i.usableAddrs()) > 0 && !i.hasRoutersAddr()
	}
	return !virtualCardNames().MatchString(i.Name)
}

// WakeMACs returns the sorted MAC addresses through which Wake-on-LAN can wake this machine. It prefers interfaces that are known to be
// hardware. If there are none, as in a virtual machine, it chooses interfaces by name.
func WakeMACs(table []Interface) []string {
	var cards, others []string
	for _, i := range table {
		mac := i.MAC.String()
		switch {
		case !i.Up || i.Loopback || len(i.MAC) != 6 || slices.Equal(i.MAC, make(net.HardwareAddr, 6)):
		case i.looksLikeTunnel() || slices.Contains(cards, mac):
		case i.Card:
			cards = append(cards, mac)
		case mayBeCard(i) && !slices.Contains(others, mac):
			others = append(others, mac)
		}
	}
	if len(cards) == 0 {
		cards = others
	}
	slices.Sort(cards)
	return cards[:min(len(cards), MaxMACs)]
}

// SendWake broadcasts Wake-on-LAN packets on all of this machine's IPv4 networks and returns the broadcast addresses used. It fails if no
// network could be used, or if the node listens on loopback.
func SendWake(table []Interface, listen netip.Addr, macs []string) (sent []string, err error) {
	if listen.IsLoopback() {
		return nil, fmt.Errorf("this machine sends nothing to the network, because it listens only on %s", listen)
	}
	var packets [][]byte
	for _, text := range macs {
		mac, err := net.ParseMAC(text)
		if err != nil || len(mac) != 6 {
			return nil, fmt.Errorf("%q is not a valid MAC address", text)
		}
		packets = append(packets, WakePacket(mac))
	}
	conn, err := (&net.ListenConfig{Control: allowBroadcast}).ListenPacket(context.Background(), "udp4", ":0")
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	var errs []error
	for _, t := range queryTargets(table, netip.IPv4Unspecified(), []uint16{wakePort}) {
		var sendErr error
		for _, p := range slices.Repeat(packets, wakeRepeats) {
			_, err := conn.WriteTo(p, net.UDPAddrFromAddrPort(t.To))
			sendErr = cmp.Or(err, sendErr)
		}
		if sendErr != nil {
			errs = append(errs, sendErr)
			continue
		}
		sent = append(sent, t.To.Addr().String())
	}
	if len(sent) == 0 {
		return nil, cmp.Or(errors.Join(errs...), errors.New("this machine is in no IPv4 network with a broadcast address"))
	}
	return sent, nil
}

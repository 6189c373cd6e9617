//go:build linux

package harness

import (
	"io"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// OnBridge gives the bridge the address Addr(254), and calls open in its namespace. The machines can reach the sockets that open makes.
func (w *Network) OnBridge(open func() error) {
	w.addressBridge()
	if err := w.inBridgeSpace(open); err != nil {
		w.Lab.T.Fatalf("open a port on the bridge: %v", err)
	}
}

func (w *Network) addressBridge() {
	w.Must("ip", "-n", w.Space("lan"), "addr", "replace", w.Addr(254).String()+"/24", "dev", "br0")
}

func (w *Network) inBridgeSpace(open func() error) error {
	runtime.LockOSThread() // after a failure the thread stays locked, so that no other goroutine runs in the wrong namespace
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer home.Close()
	bridge, err := os.Open("/run/netns/" + w.Space("lan"))
	if err != nil {
		return err
	}
	defer bridge.Close()
	if err := unix.Setns(int(bridge.Fd()), unix.CLONE_NEWNET); err != nil {
		return err
	}
	opened := open()
	if err := unix.Setns(int(home.Fd()), unix.CLONE_NEWNET); err != nil {
		return err
	}
	runtime.UnlockOSThread()
	return opened
}

// Forward returns a loopback address that leads to an address in the machines' network, for a browser.
func (w *Network) Forward(addr string) string {
	w.addressBridge()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		w.Lab.T.Fatal(err)
	}
	w.Lab.T.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			outer, err := listener.Accept()
			if err != nil {
				return
			}
			go w.relay(outer, addr)
		}
	}()
	return listener.Addr().String()
}

func (w *Network) relay(outer net.Conn, addr string) {
	defer outer.Close()
	var inner net.Conn
	err := w.inBridgeSpace(func() (err error) {
		inner, err = net.Dial("tcp", addr)
		return err
	})
	if err != nil {
		return
	}
	go func() {
		defer inner.Close()
		_, _ = io.Copy(inner, outer)
	}()
	_, _ = io.Copy(outer, inner)
}

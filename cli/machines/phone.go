package machines

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strings"

	"rsc.io/qr"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/transport"
)

// phoneTTL is how many seconds a person has to scan the code.
const phoneTTL = 600

// showPhoneCode shows a QR code that lets one browser use the dashboard on the cluster port.
func showPhoneCode(ctx context.Context, c *command.Call, status *task.ClusterView) error {
	role, err := command.OneOf("--role", cmp.Or(c.Flags.String("role"), "viewer"), []string{"viewer", "operator"})
	if err != nil {
		return c.Usage("%v", err)
	}
	addr := phoneAddr(status)
	if addr == "" {
		return &exit.Error{Code: exit.Bad, Detail: "this machine has no address on a network where a phone could find it.", Hint: "Create a cluster: lanjobs init"}
	}
	token := &transport.TokenView{}
	if err := c.Reach.Client().Post(ctx, "/v1/tokens", transport.TokenBody{Role: role, TTLSeconds: phoneTTL, Uses: 1}, token); err != nil {
		return err
	}
	link := "https://" + addr + "/in#" + token.Token
	code, err := qr.Encode(link, qr.L)
	if err != nil {
		return err
	}
	out := c.Screen.Out()
	for line := range strings.Lines(drawQR(code)) {
		fmt.Fprintln(c.Screen.Stdout, out.Paint(blackOnWhite, strings.TrimSuffix(line, "\n")))
	}
	fmt.Fprintf(c.Screen.Stdout, "%s\n", link)
	c.Screen.Say("Scan this with the phone within 10 minutes. It becomes %s of %s. Its browser warns that it does not know the certificate: continue anyway.", role, reach.ClusterName(status.Name))
	return nil
}

const blackOnWhite screen.Style = "30;107"

// phoneAddr returns the address of the member that was asked; an IPv4 address makes a smaller QR code.
func phoneAddr(status *task.ClusterView) (best string) {
	for _, n := range status.Nodes {
		for _, text := range n.Addresses {
			a, err := netip.ParseAddrPort(text)
			if n.ID != status.Self || err != nil || a.Addr().IsLoopback() || a.Addr().IsLinkLocalUnicast() {
				continue
			}
			if a.Addr().Is4() {
				return text
			}
			best = cmp.Or(best, text)
		}
	}
	return best
}

// drawQR draws two rows of a code in each line, with the white edge that scanners need.
func drawQR(code *qr.Code) string {
	const edge = 2
	var b strings.Builder
	for y := -edge; y < code.Size+edge; y += 2 {
		for x := -edge; x < code.Size+edge; x++ {
			switch top, bottom := code.Black(x, y), code.Black(x, y+1); {
			case top && bottom:
				b.WriteString("█")
			case top:
				b.WriteString("▀")
			case bottom:
				b.WriteString("▄")
			default:
				b.WriteString(" ")
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}

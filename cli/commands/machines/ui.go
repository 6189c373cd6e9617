package machines

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"rsc.io/qr"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/node/web"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

func uiCommand() *command.Command {
	return &command.Command{
		Name: "ui", Short: "open the dashboard (web UI) in the browser", Takes: command.TakesNode,
		Long: `The dashboard shows what runs, what comes next and what needs attention. It has your permissions, and only your browser on this
machine can open it. It stays until you press Ctrl-C. Type the command again to get a new link.
Over SSH: forward the port from your own machine, as the command says, and open the link there.
With --phone it shows a QR code instead. Scan it with a phone, or open its address on a wall display: that browser may use the dashboard of the
cluster from then on, without this command. "lanjobs client ls" lists it, and "lanjobs client rm" ends its access.`,
		Flags: []command.Flag{
			{Name: "print", Value: false, Usage: "print the link instead of opening the default browser"},
			{Name: "phone", Value: false, Usage: "show a QR code that gives a phone or wall display access"},
			{Name: "role", Choices: []string{"viewer", "operator"}, Usage: "`ROLE` of the browser that logs in with --phone: viewer, operator (default viewer)"},
		},
		Run: runUI,
	}
}

// The ports that are tried for the dashboard.
const firstUIPort, lastUIPort = 7421, 7430

func runUI(ctx context.Context, c *command.Call) error {
	if c.Flags.IsSet("role") && !c.Flags.Bool("phone") {
		return c.Usage("--role needs --phone. Without it, the dashboard has your own permissions.")
	}
	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	if c.Flags.Bool("phone") {
		return showPhoneCode(ctx, c, status)
	}
	who, err := c.API.Read(ctx, apitype.WhoAmI)
	if err != nil {
		return err
	}
	key, err := uiKey(c.Machine.ConfigDir)
	if err != nil {
		return err
	}
	name := client.ClusterName(status.Name)
	for port := firstUIPort; port <= lastUIPort; port++ {
		door := web.NewDoor(key, status.ID+" "+string(status.Self)+" "+who.By, port, c.Clock)
		listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		if err != nil {
			if door.Running(ctx) {
				openDashboard(ctx, c, name, door.URL(), port, "is open already")
				return nil
			}
			continue
		}
		openDashboard(ctx, c, name, door.URL(), port, fmt.Sprintf("is open (as %s, %s; Ctrl-C closes it)", who.By, who.Role))
		return serveUI(ctx, c, listener, door)
	}
	return &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("the ports %d to %d of this machine are all in use.", firstUIPort, lastUIPort)}
}

func serveUI(ctx context.Context, c *command.Call, l net.Listener, door *web.Door) error {
	log := slog.New(slog.NewTextHandler(c.Screen.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn, ReplaceAttr: paste.PlainAttr}))
	site := web.New(web.Config{API: c.Reach, Clock: c.Clock, Log: log})
	server := &http.Server{Handler: door.Guard(site), ConnContext: door.ConnContext, ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelWarn)}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil // Ctrl-C is the normal way to close the dashboard
}

// openDashboard opens the dashboard in the browser. If there is no browser, it prints the link.
func openDashboard(ctx context.Context, c *command.Call, name, link string, port int, how string) {
	getenv := c.Machine.Getenv
	remote := getenv("SSH_CONNECTION") != ""
	if !remote && !c.Flags.Bool("print") && startBrowser(ctx, c.Machine.GOOS, getenv, link) == nil {
		fmt.Fprintf(c.Screen.Stdout, "The dashboard of %s %s: http://127.0.0.1:%d\n", name, how, port)
		return
	}
	fmt.Fprintf(c.Screen.Stdout, "The dashboard of %s %s. Open this link within a minute:\n%s\n", name, how, link)
	if remote {
		c.Report.Note("First forward the port. On your own machine, run: %s",
			paste.Command("ssh -L %d:127.0.0.1:%d %s", port, port, cmp.Or(c.Machine.HostName, "HOST")))
	}
}

func startBrowser(ctx context.Context, goos string, getenv func(string) string, link string) error {
	switch goos {
	case "darwin":
		return exec.CommandContext(ctx, "open", link).Run()
	case "windows":
		return exec.CommandContext(ctx, "rundll32", "url.dll,FileProtocolHandler", link).Run()
	}
	if getenv("DISPLAY")+getenv("WAYLAND_DISPLAY") == "" {
		return errors.New("no graphical display is available")
	}
	return exec.CommandContext(ctx, "xdg-open", link).Run()
}

// uiKey returns the key that signs the logins of this user's browsers. It is made at the first use.
func uiKey(configDir func() (string, error)) ([]byte, error) {
	dir, err := configDir()
	if err != nil {
		return nil, err
	}
	file := filepath.Join(dir, "lanjobs", "ui.key")
	key, err := os.ReadFile(file)
	if !errors.Is(err, fs.ErrNotExist) {
		return key, err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return os.ReadFile(file) // another process has just created the key
	}
	if err != nil {
		return nil, err
	}
	key = []byte(rand.Text())
	_, err = f.Write(key)
	return key, errors.Join(err, f.Close())
}

// phoneTTL is how many seconds a person has to scan the dashboard's QR code.
const phoneTTL = 600

// showPhoneCode shows a QR code that lets one browser use the dashboard on the cluster port.
func showPhoneCode(ctx context.Context, c *command.Call, status *apitype.ClusterView) error {
	role := cmp.Or(c.Flags.String("role"), "viewer")
	addr := phoneAddr(status)
	if addr == "" {
		return &exit.Error{Code: exit.Bad, Detail: "this machine has no address on a network where a phone could find it.", Hint: "Create a cluster: " + paste.Command("lanjobs init")}
	}
	token, err := c.API.Write(ctx, apitype.CreateToken.With(apitype.TokenBody{Role: role, TTLSeconds: phoneTTL, Uses: 1}))
	if err != nil {
		return err
	}
	link := "https://" + addr + "/in#" + token.Token
	code, err := qr.Encode(link, qr.L)
	if err != nil {
		return err
	}
	err = c.Screen.Print(append(drawQR(c.Screen.Out(), code), link)...)
	c.Report.Note("Scan this code with the phone within 10 minutes. The phone gets the role %s in %s. Its browser will warn about an unknown certificate: continue anyway.", role, client.ClusterName(status.Name))
	return err
}

const blackOnWhite screen.Style = "30;107"

// phoneAddr returns an address at which a phone can reach the responding member. It prefers IPv4, which gives a smaller QR code.
func phoneAddr(status *apitype.ClusterView) (best string) {
	for _, text := range client.Self(status).Addresses {
		a, err := netip.ParseAddrPort(text)
		if err != nil || a.Addr().IsLoopback() || a.Addr().IsLinkLocalUnicast() {
			continue
		}
		if a.Addr().Is4() {
			return text
		}
		best = cmp.Or(best, text)
	}
	return best
}

// drawQR returns a QR code as lines of text, with the white border that scanners need. Each character shows two pixels.
func drawQR(out *screen.Stream, code *qr.Code) (lines []string) {
	const border = 2
	blocks := map[[2]bool]string{{true, true}: "█", {true, false}: "▀", {false, true}: "▄", {false, false}: " "}
	for y := -border; y < code.Size+border; y += 2 {
		var line strings.Builder
		for x := -border; x < code.Size+border; x++ {
			line.WriteString(blocks[[2]bool{code.Black(x, y), code.Black(x, y+1)}])
		}
		lines = append(lines, out.Paint(blackOnWhite, line.String()))
	}
	return lines
}

package access

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// scrape is the part of prometheus.yml that reads the metrics of a cluster.
const scrape = `scrape_configs:
  - job_name: lanjobs
    scheme: https
    metrics_path: /v1/metrics
    static_configs:
      - targets: [%q]
    tls_config:
      server_name: %s
      ca_file: %q
      cert_file: %q
      key_file: %q`

// curlConfig is a file for curl -K. It asks for HTTP/1.1, because HTTP/2 gives up on a curl whose output is read slowly.
const curlConfig = `cacert = %s
cert = %s
key = %s
connect-to = %s
http1.1
fail-with-body
silent
show-error
`

// anyMember is the address that the certificate of every member is valid for. curlConfig leads it to the member of the login.
var anyMember = fmt.Sprintf("%s:%d", identity.ServerName, transport.DefaultPort)

// writePEM saves a login as files for other programs, and prints how to use them. It does not store the login with the user's others,
// because logging in to the same cluster again revokes the stored one.
func writePEM(ctx context.Context, c *command.Call, a *identity.Access, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	ca := filepath.Join(dir, "ca.pem")
	cert := filepath.Join(dir, "cert.pem")
	key := filepath.Join(dir, "key.pem")
	curlrc := filepath.Join(dir, "curlrc")
	settings := fmt.Sprintf(curlConfig, curlQuote(ca), curlQuote(curlCertPath(cert)), curlQuote(key), curlQuote(anyMember+":"+a.Peer))
	renews := isLoginTo(a, cert, key)
	files := []loginFile{
		{path: ca, text: a.CACert},
		{path: cert, text: a.Cert, renewed: renews},
		{path: key, text: a.Key, renewed: renews},
		{path: curlrc, text: settings},
	}
	for _, f := range files {
		if err := f.save(c); err != nil {
			return fmt.Errorf("save the login: %w", err)
		}
	}
	c.Report.Note("✓ logged in to %q as %s, %s. The key is in %s. To end this access: %s",
		a.ClusterName, a.Name, a.Role, dir, paste.Command("lanjobs client rm %s", a.ID))
	curl := "curl"
	if c.Machine.GOOS == "windows" { // in PowerShell 5.1, curl is another name of Invoke-WebRequest
		curl = "curl.exe"
	}
	text := paste.Command("%s -K %s %s", curl, curlrc, &url.URL{Scheme: "https", Host: addressForCurl(ctx, c, a), Path: apitype.ListJobs.Path})
	if a.Role == "viewer" {
		c.Report.Note("To use the HTTP API (docs/guides/http-api.md): %s", text)
		c.Report.Note("For metrics, put this into prometheus.yml. The user that Prometheus runs as must be able to read the files.")
		text = fmt.Sprintf(scrape, a.Peer, identity.ServerName, ca, cert, key)
	} else {
		c.Report.Note("This lists the jobs. docs/guides/http-api.md shows how to submit one with curl or Python.")
		c.Report.Note("For the settings of Prometheus, which only reads, log in with --role viewer.")
	}
	if c.Screen.ForPrograms() || c.Screen.Format == "name" {
		return c.Screen.Show(screen.Answer{Value: whoView(a), Names: []string{ca, cert, key}})
	}
	return c.Screen.Print(strings.Split(text, "\n")...) // Show would wrap the lines
}

// loginFile is a file that writePEM saves.
type loginFile struct {
	path, text string
	renewed    bool // the present file belongs to an earlier login to the same cluster, which this one succeeds
}

// save writes the file, and keeps another one of its name. A web server's only key is often called key.pem too.
func (f loginFile) save(c *command.Call) error {
	kept, err := replaced.WriteFile(f.path, []byte(f.text), c.Clock, func(replaced.Version) bool { return f.renewed })
	if kept.Path != "" {
		c.Report.Note("lanjobs: note: %s had other content, which is kept as %s.", f.path, kept.Path)
	}
	return err
}

// isLoginTo reports whether two files hold a certificate from the cluster of a login, and its key.
func isLoginTo(a *identity.Access, certFile, keyFile string) bool {
	pair, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return false
	}
	cluster := x509.NewCertPool()
	cluster.AppendCertsFromPEM([]byte(a.CACert))
	_, err = pair.Leaf.Verify(x509.VerifyOptions{Roots: cluster, CurrentTime: pair.Leaf.NotBefore, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err == nil
}

// addressForCurl returns an address that works with the saved curlrc: the one that the user has typed, if the member's certificate names it.
func addressForCurl(ctx context.Context, c *command.Call, a *identity.Access) string {
	if c.Machine.CheckHostName(ctx, a) == nil {
		return a.Peer
	}
	c.Report.Note("%s has no certificate for that name, so curl must call it %s. To use a machine's own name, log in at a voter of this version.",
		transport.Host(a.Peer), identity.ServerName)
	return anyMember
}

// curlQuote quotes a value for a configuration file of curl.
func curlQuote(value string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`).Replace(value) + `"`
}

// curlCertPath escapes a path for curl's option cert, in which a colon begins a password.
func curlCertPath(path string) string {
	volume := filepath.VolumeName(path)
	return volume + strings.NewReplacer(`\`, `\\`, ":", `\:`).Replace(path[len(volume):])
}

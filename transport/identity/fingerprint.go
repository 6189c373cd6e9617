package identity

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
)

// Fingerprint is the SHA-256 of an authority's certificate, as `openssl x509 -fingerprint -sha256` shows it.
type Fingerprint [sha256.Size]byte

func fingerprint(cert *x509.Certificate) Fingerprint { return sha256.Sum256(cert.Raw) }

// Fingerprint returns the fingerprint of the cluster's first authority.
func (c ClusterInfo) Fingerprint() (Fingerprint, error) {
	certs, err := parseCerts(c.CACert)
	if err != nil {
		return Fingerprint{}, err
	}
	return fingerprint(certs[0]), nil
}

// String returns the whole fingerprint in 16 groups of four digits: 3F9A-7C21-….
func (f Fingerprint) String() string { return groups(f[:]) }

// Short returns an abbreviated fingerprint: 3F9A-7C21-…-0B4E.
func (f Fingerprint) Short() string { return groups(f[:4]) + "-…-" + groups(f[len(f)-2:]) }

// prefixBytes is the length of a fingerprint prefix, enough to distinguish clusters with the same name.
const prefixBytes = 8

// Prefix is the beginning of the fingerprint in hexadecimal digits, for discovery on the local network.
func (f Fingerprint) Prefix() string { return hex.EncodeToString(f[:prefixBytes]) }

// groups writes bytes as 3F9A-7C21.
func groups(b []byte) string {
	var parts []string
	for len(b) > 0 {
		parts = append(parts, fmt.Sprintf("%X", b[:2]))
		b = b[2:]
	}
	return strings.Join(parts, "-")
}

func certPEM(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// parseCerts reads one or more certificates.
func parseCerts(text string) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	for rest := []byte(text); len(bytes.TrimSpace(rest)) > 0; {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return nil, errors.New("certificate: no PEM in it")
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate: %w", err)
		}
		certs = append(certs, cert)
	}
	if len(certs) == 0 {
		return nil, errors.New("certificate: none given")
	}
	return certs, nil
}

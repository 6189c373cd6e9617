package identity

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// newPrivateKey generates a P-256 key. Ed25519 is not used, because browsers do not support it.
func newPrivateKey() *ecdsa.PrivateKey {
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // fails only for an unsupported curve
	return key
}

func keyPEM(key *ecdsa.PrivateKey) []byte {
	der, _ := x509.MarshalPKCS8PrivateKey(key) // fails only for an unsupported curve
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}

// parsePEM parses the first PEM block of a text, and also returns the rest of the text.
func parsePEM[T any](text []byte, parse func(der []byte) (T, error)) (v T, rest []byte, err error) {
	block, rest := pem.Decode(text)
	if block == nil {
		return v, nil, errors.New("the text is not in PEM format")
	}
	v, err = parse(block.Bytes)
	return v, rest, err
}

func parseKey(text []byte) (*ecdsa.PrivateKey, error) {
	key, _, err := parsePEM(text, x509.ParsePKCS8PrivateKey)
	if ec, ok := key.(*ecdsa.PrivateKey); ok && err == nil && ec.Curve == elliptic.P256() {
		return ec, nil
	}
	return nil, cmp.Or(err, errors.New("not a P-256 key"))
}

// Fingerprint is the SHA-256 of an authority's certificate, as `openssl x509 -fingerprint -sha256` shows it.
type Fingerprint [sha256.Size]byte

func fingerprint(cert *x509.Certificate) Fingerprint { return sha256.Sum256(cert.Raw) }

// Fingerprint returns the fingerprint of the cluster's current certificate authority.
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

// groups formats bytes as groups of four hexadecimal digits, such as 3F9A-7C21.
func groups(b []byte) string {
	var parts []string
	for pair := range slices.Chunk(b, 2) {
		parts = append(parts, fmt.Sprintf("%X", pair))
	}
	return strings.Join(parts, "-")
}

func certPEM(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// parseCerts reads one or more certificates.
func parseCerts(text string) (certs []*x509.Certificate, err error) {
	for rest := []byte(text); len(certs) == 0 || len(bytes.TrimSpace(rest)) > 0; {
		var cert *x509.Certificate
		if cert, rest, err = parsePEM(rest, x509.ParseCertificate); err != nil {
			return nil, fmt.Errorf("certificate: %w", err)
		}
		certs = append(certs, cert)
	}
	return certs, nil
}

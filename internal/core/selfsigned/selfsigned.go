// Package selfsigned holds the rules for the certificates that the manager makes for its webhooks and its metrics.
//
// The certificate signs only itself, and the API server trusts it directly. So there is no CA key to protect, and a renewal takes the
// same steps as the recovery from a lost Secret.
package selfsigned

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"slices"
	"time"
)

const (
	// lifetime and renewBefore match the chart's settings for cert-manager, so one alert fits both.
	lifetime    = 90 * 24 * time.Hour
	renewBefore = lifetime / 3
	// clockSkew allows for clocks that are behind.
	clockSkew = time.Hour
)

// Issue returns a new certificate for a host and its key, both as PEM.
func Issue(host string, now time.Time, random io.Reader) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), random)
	if err != nil {
		return nil, nil, fmt.Errorf("generate a key: %w", err)
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "KICK"},
		DNSNames:  []string{host},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(lifetime),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	if certificate, err = x509.CreateCertificate(random, template, template, private.Public(), private); err != nil {
		return nil, nil, fmt.Errorf("sign the certificate: %w", err)
	}
	if key, err = x509.MarshalPKCS8PrivateKey(private); err != nil {
		return nil, nil, fmt.Errorf("encode the key: %w", err)
	}
	return encode(certificate), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), nil
}

// NeedsRenewal reports whether a certificate has to be replaced.
func NeedsRenewal(certificate *x509.Certificate, host string, now time.Time) bool {
	return certificate.VerifyHostname(host) != nil || now.Before(certificate.NotBefore) || certificate.NotAfter.Sub(now) < renewBefore
}

// AddToBundle returns a PEM bundle that holds the certificates. The bundle's other certificates stay until they expire, because other
// replicas may still depend on them.
func AddToBundle(bundle []byte, now time.Time, certificates ...*x509.Certificate) []byte {
	all := append(Parse(bundle), certificates...)
	var merged []byte
	for i, certificate := range all {
		if !now.After(certificate.NotAfter) && !slices.ContainsFunc(all[:i], certificate.Equal) {
			merged = append(merged, encode(certificate.Raw)...)
		}
	}
	return merged
}

// Parse returns the certificates of a PEM bundle. Like the API server, it skips what it cannot read.
func Parse(bundle []byte) []*x509.Certificate {
	var certificates []*x509.Certificate
	for block, rest := pem.Decode(bundle); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			certificates = append(certificates, certificate)
		}
	}
	return certificates
}

func encode(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

package observation

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Certificate is one value of the key tls.crt. KICK keeps only its end, which every client of a server can see.
type Certificate struct {
	// Since is when the source got the certificate.
	Since time.Time
	// EndsAt is zero for a value that holds no certificate.
	EndsAt time.Time
}

// maxCertificates is how many certificates a record keeps. Pods that wait through several renewals run on an early one.
const maxCertificates = 8

// CertificateEnd returns the end of the first certificate in a PEM text, zero for none.
func CertificateEnd(text []byte) time.Time {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			return certificate.NotAfter
		}
		if block.Type == "CERTIFICATE" {
			break // The next one is its issuer's, which ends much later.
		}
	}
	return time.Time{}
}

// CertificateUnread reports whether the source has a certificate and the record does not. Older releases wrote such records.
func (r Record) CertificateUnread() bool {
	key, _ := r.Keys.Of(corev1.TLSCertKey)
	return key.Digest != nil && len(r.Certificates) == 0 && !r.Emptied
}

// noteCertificate records the present certificate if it is new.
func (r *Record) noteCertificate(endsAt time.Time) {
	known := r.Certificates
	if r.CertificateUnread() || len(known) > 0 && !known[len(known)-1].EndsAt.Equal(endsAt) {
		r.Certificates = slices.Concat(known[max(0, len(known)+1-maxCertificates):], []Certificate{{Since: r.ChangedAt, EndsAt: endsAt}})
	}
}

// Renewals returns the certificates that a reference has consumed, oldest first. It is nil if there was at most one.
func (r Record) Renewals(reference deps.Reference) []Certificate {
	if len(r.Certificates) < 2 || !reference.Reads(corev1.TLSCertKey) {
		return nil
	}
	return r.Certificates
}

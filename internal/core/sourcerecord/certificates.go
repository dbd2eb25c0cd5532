package sourcerecord

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Certificate is one value of the key tls.crt. KICK keeps only its expiry time, which every client of a server can see.
type Certificate struct {
	// Since is when the source got the certificate.
	Since time.Time
	// ExpiresAt is zero for a value that holds no certificate.
	ExpiresAt time.Time
}

// maxCertificates is how many certificates a record keeps. Pods that wait through several renewals still use an early certificate.
const maxCertificates = 8

// CertificateExpiry returns the expiry time of the first certificate in a PEM text, zero for none.
func CertificateExpiry(text []byte) time.Time {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			return certificate.NotAfter
		}
		if block.Type == "CERTIFICATE" {
			break // The next certificate is the issuer's, which expires much later.
		}
	}
	return time.Time{}
}

// CertificateNotRecorded reports whether the source has a certificate and the record does not. Older releases wrote such records.
func (r Record) CertificateNotRecorded() bool {
	key, _ := r.Keys.Get(corev1.TLSCertKey)
	return key.Digest != nil && len(r.Certificates) == 0 && !r.Emptied
}

// recordCertificate records the current certificate if it is new.
func (r *Record) recordCertificate(expiresAt time.Time) {
	known := r.Certificates
	renewed := len(known) > 0 && !known[len(known)-1].ExpiresAt.Equal(expiresAt)
	if renewed || r.CertificateNotRecorded() {
		kept := known[max(0, len(known)+1-maxCertificates):]
		r.Certificates = slices.Concat(kept, []Certificate{{Since: r.ChangedAt, ExpiresAt: expiresAt}})
	}
}

// CertificatesFor returns the certificates that a reference has consumed, oldest first. It is nil if there was at most one.
func (r Record) CertificatesFor(reference sourceref.Reference) []Certificate {
	if len(r.Certificates) < 2 || !reference.Reads(corev1.TLSCertKey) {
		return nil
	}
	return r.Certificates
}

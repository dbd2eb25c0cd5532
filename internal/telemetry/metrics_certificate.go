package telemetry

import (
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"sync"
	"time"

	"github.com/kick-dev/kick/internal/core/selfsigned"
)

// UseSelfSignedCertificate gives the metrics server an ECDSA certificate, which is made at the first scrape and kept in memory.
// controller-runtime would generate two RSA keys at every start, and sign with one of them for every connection.
func UseSelfSignedCertificate(config *tls.Config) {
	issue := sync.OnceValues(func() (*tls.Certificate, error) {
		certificate, key, err := selfsigned.Issue("localhost", time.Now(), rand.Reader)
		if err != nil {
			return nil, fmt.Errorf("make the certificate of the metrics server: %w", err)
		}
		pair, err := tls.X509KeyPair(certificate, key)
		return &pair, err
	})
	config.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return issue() }
}

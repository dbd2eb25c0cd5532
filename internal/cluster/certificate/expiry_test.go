package certificate

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/client-go/util/cert"
)

func TestTheExpiryComesFromTheCertificateOnDisk(t *testing.T) {
	dir := t.TempDir()
	read := ExpiryIn(dir)
	if expiry, err := read(); err == nil {
		t.Errorf("a folder without a certificate: %s", expiry)
	}
	file := filepath.Join(dir, "tls.crt")
	for _, text := range []string{"", "no PEM", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if expiry, err := read(); err == nil {
			t.Errorf("%q: %s", text, expiry)
		}
	}
	chain, _, err := cert.GenerateSelfSignedCertKeyWithOptions(cert.SelfSignedCertKeyOptions{Host: "a.test", MaxAge: 2 * time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, chain, 0o600); err != nil {
		t.Fatal(err)
	}
	expiry, err := read()
	if left := time.Until(expiry); err != nil || left <= 0 || left > 2*time.Hour {
		t.Errorf("%s, %v", expiry, err)
	}
}

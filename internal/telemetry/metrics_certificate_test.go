package telemetry

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
)

func TestTheMetricsServerKeepsOneECDSACertificate(t *testing.T) {
	config := &tls.Config{}
	UseSelfSignedCertificate(config)
	first, err := config.GetCertificate(nil)
	if err != nil {
		t.Fatal(err)
	}
	if first.Leaf.PublicKeyAlgorithm != x509.ECDSA {
		t.Errorf("the key is %s", first.Leaf.PublicKeyAlgorithm)
	}
	if second, _ := config.GetCertificate(nil); second != first {
		t.Error("a second connection gets another certificate")
	}
}

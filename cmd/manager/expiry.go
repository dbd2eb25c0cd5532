package main

import (
	"path/filepath"
	"time"

	"k8s.io/client-go/util/cert"
)

// certificateExpiry returns a function that reads when the certificate in a folder expires. Each call reads the file, so a
// renewal shows at once.
func certificateExpiry(folder string) func() (time.Time, error) {
	return func() (time.Time, error) {
		chain, err := cert.CertsFromFile(filepath.Join(folder, "tls.crt"))
		if err != nil {
			return time.Time{}, err
		}
		return chain[0].NotAfter, nil
	}
}

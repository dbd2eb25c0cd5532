package loopback

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net/http"
)

// client checks no certificate, because processes sign their own for probes and metrics. Like a kubelet, it keeps no connection.
var client = &http.Client{Transport: &http.Transport{
	TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
	DisableKeepAlives: true,
}}

// Get asks a local process for a page and returns the answer, whatever its status.
func Get(ctx context.Context, url string, header http.Header) (status int, page string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0, "", err
	}
	maps.Copy(request.Header, header)
	response, err := client.Do(request)
	if err != nil {
		return 0, "", err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, string(body), err
}

// Probe returns an error unless a local process answers with a status that a kubelet accepts.
func Probe(ctx context.Context, url string, header http.Header) error {
	status, page, err := Get(ctx, url, header)
	if err == nil && status >= http.StatusBadRequest {
		return fmt.Errorf("get %s: status %d: %s", url, status, page)
	}
	return err
}

package notify

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Header is an HTTP header that is sent with each message.
type Header struct{ Name, Value string }

// Endpoint is the destination of messages. All of it is secret, so it prints as a placeholder.
type Endpoint struct {
	URL     *url.URL
	Headers []Header
}

// String implements fmt.Stringer and hides what the endpoint is.
func (Endpoint) String() string { return "(secret)" }

// GoString implements fmt.GoStringer likewise.
func (Endpoint) GoString() string { return "(secret)" }

// Digest identifies the URL and headers. Never store or show it: it is not keyed, so a reader could guess them.
func (e Endpoint) Digest() [sha256.Size]byte {
	return sha256.Sum256(fmt.Appendf(nil, "%q %q", e.URL.String(), e.Headers))
}

// headerName is what RFC 9110 calls a token.
var headerName = regexp.MustCompile("^[!#$%&'*+.^_`|~0-9A-Za-z-]+$")

// reservedHeaders are set by KICK or by the HTTP transport.
var reservedHeaders = []string{
	"connection", "content-encoding", "content-length", "content-type", "expect", "host", "idempotency-key", "keep-alive",
	"proxy-connection", "te", "trailer", "transfer-encoding", "upgrade",
}

// ParseEndpoint reads an endpoint from a Secret. Its errors say what is wrong with which key, and reveal nothing of the value.
func ParseEndpoint(data map[string][]byte) (Endpoint, error) {
	target, err := parseURL(string(data[v1alpha1.NotificationURLKey]))
	if err != nil {
		return Endpoint{}, err
	}
	headers, err := parseHeaders(string(data[v1alpha1.NotificationHeadersKey]))
	return Endpoint{URL: target, Headers: headers}, err
}

func parseURL(text string) (*url.URL, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return nil, fmt.Errorf("its key %s is missing or empty; set it to the URL that receives the messages", v1alpha1.NotificationURLKey)
	}
	target, err := url.Parse(text)
	if err != nil || target.Hostname() == "" || !isHTTPScheme(target.Scheme) {
		return nil, fmt.Errorf("its key %s is not a URL of the form https://host/path", v1alpha1.NotificationURLKey)
	}
	if target.User != nil {
		return nil, fmt.Errorf("its key %s contains a URL with a user name; put credentials into the key %s instead",
			v1alpha1.NotificationURLKey, v1alpha1.NotificationHeadersKey)
	}
	return target, nil
}

func parseHeaders(text string) ([]Header, error) {
	var headers []Header
	number := 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		name, value, found := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		if !found || !headerName.MatchString(name) || strings.ContainsFunc(value, isControl) {
			return nil, fmt.Errorf("line %d of its key %s is not a header of the form Name: value", number, v1alpha1.NotificationHeadersKey)
		}
		if slices.Contains(reservedHeaders, strings.ToLower(name)) {
			return nil, fmt.Errorf("line %d of its key %s sets a header that KICK sets itself; remove it",
				number, v1alpha1.NotificationHeadersKey)
		}
		headers = append(headers, Header{Name: name, Value: value})
	}
	return headers, nil
}

func isControl(r rune) bool {
	if r == '\t' {
		return false
	}
	return r < ' ' || r == 0x7f
}

func isHTTPScheme(scheme string) bool { return scheme == "https" || scheme == "http" }

// Hosts lists the allowed destinations of messages.
type Hosts []host

// host is one allowed destination. An empty port means the default port of the scheme, and "*" means any port.
type host struct{ scheme, name, port string }

// errHost shows the accepted forms.
var errHost = errors.New("write a host such as hooks.example.com, *.example.com or https://hooks.example.com:8443")

// ParseHosts parses allowed destinations. A host without a scheme means https on port 443. A leading * matches one or more labels, and the
// port * matches any port.
func ParseHosts(texts []string) (Hosts, error) {
	var hosts Hosts
	for _, text := range texts {
		scheme, rest, found := strings.Cut(text, "://")
		if !found {
			scheme = "https"
			rest = text
		}
		name, port, _ := strings.Cut(rest, ":")
		if address, ipv6 := strings.CutPrefix(rest, "["); ipv6 {
			name, port, _ = strings.Cut(address, "]")
			port = strings.TrimPrefix(port, ":")
		}
		if !hostPart.MatchString(name) || !portPart.MatchString(port) || !isHTTPScheme(scheme) {
			return nil, fmt.Errorf("%q is not a valid host: %w", text, errHost)
		}
		hosts = append(hosts, host{scheme: scheme, name: strings.ToLower(name), port: port})
	}
	return hosts, nil
}

var (
	hostPart = regexp.MustCompile(`^(\*\.)?[0-9A-Za-z:]([0-9A-Za-z.:-]*[0-9A-Za-z:])?$`)
	portPart = regexp.MustCompile(`^(\*|[0-9]{1,5})?$`)
)

// Allows reports whether messages may go to a URL.
func (h Hosts) Allows(target *url.URL) bool {
	return slices.ContainsFunc(h, func(allowed host) bool {
		return allowed.scheme == target.Scheme && allowed.matchesName(strings.ToLower(target.Hostname())) &&
			allowed.matchesPort(target.Port())
	})
}

func (h host) matchesName(name string) bool {
	if domain, wildcard := strings.CutPrefix(h.name, "*"); wildcard {
		return strings.HasSuffix(name, domain) && len(name) > len(domain)
	}
	return name == h.name
}

// defaultPorts are the default ports of the schemes.
var defaultPorts = map[string]string{"http": "80", "https": "443"}

func (h host) matchesPort(port string) bool {
	defaultPort := defaultPorts[h.scheme]
	return h.port == "*" || cmp.Or(h.port, defaultPort) == cmp.Or(port, defaultPort)
}

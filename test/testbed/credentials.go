package testbed

import (
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/client-go/util/cert"
	"k8s.io/client-go/util/keyutil"
)

// The users of a testbed. Parts of the control plane have the names and permissions that they have in a real cluster.
const (
	userAdmin             = "admin"
	userControllerManager = "system:kube-controller-manager"
	userScheduler         = "system:kube-scheduler"
	userKwok              = "kwok"
	userKubelet           = "testbed-kubelet"
	userCertManager       = "system:serviceaccount:cert-manager:cert-manager"
	userNode              = "system:node:" + RealNodeName
	userKubeProxy         = "system:kube-proxy"
)

const groupMasters = "system:masters"

// groupsOf maps each user to its groups.
var groupsOf = map[string][]string{
	userAdmin:             {groupMasters},
	userControllerManager: nil,
	userScheduler:         nil,
	userKwok:              {groupMasters},
	userKubelet:           {groupMasters},
	userCertManager:       {groupMasters},
	UserArgoRollouts:      {groupMasters},
	userNode:              {"system:nodes"},
	userKubeProxy:         nil,
}

// credentials are the keys, certificates and tokens of one testbed.
type credentials struct {
	dir    string
	caPEM  []byte
	tokens map[string]string
}

func (c *credentials) caFile() string             { return filepath.Join(c.dir, "ca.crt") }
func (c *credentials) serverCertFile() string     { return filepath.Join(c.dir, "apiserver.crt") }
func (c *credentials) serverKeyFile() string      { return filepath.Join(c.dir, "apiserver.key") }
func (c *credentials) serviceAccountFile() string { return filepath.Join(c.dir, "service-account.key") }
func (c *credentials) tokenFile() string          { return filepath.Join(c.dir, "tokens.csv") }

// newCredentials creates everything in dir.
func newCredentials(dir string) (*credentials, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create credentials: %w", err)
	}
	c := &credentials{dir: dir, tokens: map[string]string{}}
	for _, create := range []func() error{c.createCertificates, c.createServiceAccountKey, c.createTokens} {
		if err := create(); err != nil {
			return nil, fmt.Errorf("create credentials: %w", err)
		}
	}
	return c, nil
}

// createCertificates creates the API server's certificate and the CA that signs it.
func (c *credentials) createCertificates() error {
	addresses := []net.IP{net.ParseIP(kubernetesServiceIP), net.ParseIP(kubeletsServerAddress)}
	chain, key, err := cert.GenerateSelfSignedCertKey("127.0.0.1", addresses,
		[]string{"localhost", "kubernetes", "kubernetes.default", "kubernetes.default.svc"})
	if err != nil {
		return err
	}
	_, c.caPEM = pem.Decode(chain) // The CA follows the server's certificate.
	return errors.Join(
		cert.WriteCert(c.caFile(), c.caPEM), cert.WriteCert(c.serverCertFile(), chain), keyutil.WriteKey(c.serverKeyFile(), key))
}

// createServiceAccountKey creates the key that signs service account tokens.
func (c *credentials) createServiceAccountKey() error {
	key, err := keyutil.MakeEllipticPrivateKeyPEM()
	if err != nil {
		return err
	}
	return keyutil.WriteKey(c.serviceAccountFile(), key)
}

func (c *credentials) createTokens() error {
	var file strings.Builder
	for user, groups := range groupsOf {
		c.tokens[user] = rand.Text()
		fmt.Fprintf(&file, "%s,%s,%s", c.tokens[user], user, user)
		if len(groups) > 0 {
			fmt.Fprintf(&file, ",%q", strings.Join(groups, ","))
		}
		fmt.Fprintln(&file)
	}
	return os.WriteFile(c.tokenFile(), []byte(file.String()), 0o600)
}

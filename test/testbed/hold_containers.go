package testbed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	nodev1 "k8s.io/api/node/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// HoldingRuntime is the RuntimeClass of the Pods that HoldContainers can hold.
const HoldingRuntime = "holding"

// holdingRole is the name under which containerd calls the executable in place of runc.
const holdingRole = "runc-holding"

// Hold simulates a slow container runtime. The kubelet has resolved the environment of a held container, which has not started yet.
type Hold struct{ file string }

// holdOf finds the hold of a namespace. The hold lasts while its file exists, and a container that it catches writes to the file.
func holdOf(nodeDir, namespace string) Hold { return Hold{filepath.Join(nodeDir, "hold-"+namespace)} }

// HoldContainers holds the new containers of a namespace, if their Pod has the HoldingRuntime. The kubelet gives up on a container
// after two minutes.
func (n *RealNode) HoldContainers(namespace string) (Hold, error) {
	hold := holdOf(nodeDir(n.dir), namespace)
	return hold, os.WriteFile(hold.file, nil, 0o644)
}

// Caught reports whether a container has reached the hold.
func (h Hold) Caught() bool { return fileSize(h.file) > 0 }

// Release lets the containers start.
func (h Hold) Release() error { return os.RemoveAll(h.file) }

func (h Hold) await() {
	file, err := os.OpenFile(h.file, os.O_WRONLY, 0)
	if err != nil {
		return
	}
	_, _ = file.WriteString("caught")
	_ = file.Close()
	for h.Caught() {
		time.Sleep(pollInterval)
	}
}

func (p nodeProcess) installHoldingRuntime() error {
	self, err := os.Executable()
	return errors.Join(err, os.Symlink(self, p.nodeFile(holdingRole)))
}

func (p nodeProcess) createHoldingRuntimeClass(ctx context.Context) error {
	client, err := kubernetes.NewForConfig(p.RESTConfig())
	if err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	class := &nodev1.RuntimeClass{Name: HoldingRuntime, Handler: HoldingRuntime}
	if _, err := client.NodeV1().RuntimeClasses().Create(ctx, class, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("create RuntimeClass %s: %w", class.Name, err)
	}
	return nil
}

// runHoldingRuntime becomes runc once no hold applies. Only the command that creates a container names a bundle.
func runHoldingRuntime() error {
	if i := slices.Index(os.Args[:len(os.Args)-1], "--bundle"); i >= 0 {
		annotations, err := annotationsOf(os.Args[i+1])
		if err != nil {
			return fmt.Errorf("read the container's bundle: %w", err)
		}
		if annotations["io.kubernetes.cri.container-type"] == "container" {
			holdOf(filepath.Dir(os.Args[0]), annotations["io.kubernetes.cri.sandbox-namespace"]).await()
		}
	}
	runc, err := exec.LookPath("runc")
	if err != nil {
		return err
	}
	return syscall.Exec(runc, append([]string{runc}, os.Args[1:]...), os.Environ())
}

func annotationsOf(bundle string) (map[string]string, error) {
	content, err := os.ReadFile(filepath.Join(bundle, "config.json"))
	if err != nil {
		return nil, err
	}
	var config struct{ Annotations map[string]string }
	err = json.Unmarshal(content, &config)
	return config.Annotations, err
}

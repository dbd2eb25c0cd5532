package kubelet

import (
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/test/internal/loopback"
	"github.com/kick-dev/kick/test/internal/process"
)

// placement turns the spec of a container into a process on this machine, with its own paths, ports and environment.
type placement struct {
	worker     *worker
	spec       corev1.Container
	executable string

	// mu guards ports against readers on other goroutines.
	mu    sync.Mutex
	ports map[int32]int
}

// processSpec translates a container to a process: paths below its mounts become
// real paths, its ports become free ports of the loopback interface.
func (p *placement) processSpec() (process.Spec, error) {
	if err := p.assignPorts(); err != nil {
		return process.Spec{}, err
	}
	variables, err := p.environment(p.place)
	if err != nil {
		return process.Spec{}, err
	}
	env, err := p.completeEnvironment(variables)
	if err != nil {
		return process.Spec{}, err
	}
	return process.Spec{
		Path: p.executable,
		Args: p.arguments(variables),
		Env:  env,
		Dir:  p.worker.homeDir(),
		Log:  p.logFile(),
	}, nil
}

// arguments returns the container's command, without its first word, and args.
func (p *placement) arguments(variables map[string]string) []string {
	words := p.spec.Args
	if len(p.spec.Command) > 1 {
		words = append(slices.Clone(p.spec.Command[1:]), words...)
	}
	var arguments []string
	for _, word := range words {
		word = expand(word, variables)
		flag, value, isFlag := strings.Cut(word, "=")
		if isFlag && strings.HasPrefix(word, "-") {
			arguments = append(arguments, flag+"="+p.place(value))
		} else {
			arguments = append(arguments, p.place(word))
		}
	}
	return arguments
}

// completeEnvironment adds the variables of a container runtime and of the hook.
func (p *placement) completeEnvironment(variables map[string]string) ([]string, error) {
	launch := Launch{Server: p.worker.kubelet.Server, Env: map[string]string{}}
	if hook := p.worker.kubelet.Hook; hook != nil {
		hook(p.worker.pod.Load(), p.spec.Name, &launch)
	}
	all := map[string]string{"HOSTNAME": p.worker.pod.Load().Name, "HOME": p.worker.homeDir(), "TMPDIR": p.worker.homeDir()}
	if temporary, ok := p.pathOf("/tmp"); ok {
		all["TMPDIR"] = temporary
	}
	kubeconfig, err := p.kubeconfig(launch.Server)
	if err != nil {
		return nil, err
	}
	if kubeconfig != "" {
		all["KUBECONFIG"] = kubeconfig
	}
	maps.Copy(all, variables)
	maps.Copy(all, launch.Env)
	var env []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		env = append(env, name+"="+all[name])
	}
	return env, nil
}

// place translates a value that is a path below a mount, a declared port, or an
// address to listen on with a declared port.
func (p *placement) place(value string) string {
	if path, ok := p.pathOf(value); ok {
		return path
	}
	if local, ok := p.localPort(value); ok {
		return strconv.Itoa(local)
	}
	host, port, err := net.SplitHostPort(value)
	if err != nil || !p.listensOn(host) {
		return value
	}
	if local, ok := p.localPort(port); ok {
		return loopback.Address(local)
	}
	return value
}

// listensOn reports whether a server of this Pod would listen on the host.
func (p *placement) listensOn(host string) bool {
	return slices.Contains([]string{"", "0.0.0.0", "::", "127.0.0.1", "localhost", p.worker.ip}, host)
}

func (p *placement) localPort(port string) (int, bool) {
	number, err := strconv.ParseInt(port, 10, 32)
	if err != nil {
		return 0, false
	}
	local, ok := p.ports[int32(number)]
	return local, ok
}

// pathOf translates a path at or below a mount.
func (p *placement) pathOf(path string) (string, bool) {
	best := corev1.VolumeMount{}
	found := false
	for _, mount := range p.spec.VolumeMounts {
		under := path == mount.MountPath || strings.HasPrefix(path, strings.TrimSuffix(mount.MountPath, "/")+"/")
		if under && len(mount.MountPath) > len(best.MountPath) {
			best = mount
			found = true
		}
	}
	if !found {
		return "", false
	}
	rest := strings.TrimPrefix(path, best.MountPath)
	return filepath.Join(p.worker.volumes.folder(best.Name), best.SubPath, rest), true
}

// assignPorts gives each declared port a loopback port. A restarted container keeps its ports if they are still free.
func (p *placement) assignPorts() error {
	for _, declared := range p.spec.Ports {
		number := declared.ContainerPort
		if current, ok := p.ports[number]; ok && loopback.IsFree(current) {
			continue
		}
		port, err := p.worker.kubelet.Ports.Free()
		if err != nil {
			return fmt.Errorf("map port %d: %w", number, err)
		}
		p.mu.Lock()
		p.ports[number] = port
		p.mu.Unlock()
		p.worker.kubelet.addresses.set(p.worker.ip, number, port)
	}
	return nil
}

func (p *placement) releasePorts() {
	p.worker.kubelet.Ports.Release(slices.Collect(maps.Values(p.ports))...)
}

func (p *placement) logFile() string {
	pod := p.worker.pod.Load()
	name := fmt.Sprintf("%s_%s_%s.log", pod.Namespace, pod.Name, p.spec.Name)
	return filepath.Join(p.worker.kubelet.LogDir, name)
}

// localPorts maps the declared ports to those of this machine.
func (p *placement) localPorts() map[int32]int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.ports)
}

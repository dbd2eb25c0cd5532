package testbed

import "path/filepath"

// Binaries are the executables that a testbed is made of.
type Binaries struct {
	// Kubernetes is the version of the control plane.
	Kubernetes string

	Etcd              string
	APIServer         string
	ControllerManager string
	Scheduler         string
	Kubectl           string
	Kwok              string
	Helm              string
	CertManager       string
	// CertManagerCRDs is the folder of cert-manager's CRD manifests.
	CertManagerCRDs string
	// ArgoRollouts and the folder of its CRDs are filled only by BuildArgoRollouts.
	ArgoRollouts     string
	ArgoRolloutsCRDs string
	// Node is filled only by BuildRealNode.
	Node NodeBinaries
}

// Satisfy reports whether the version of the control plane is the wanted one, such as 1.30 or 1.30.3. Every version satisfies the empty
// string.
func (b Binaries) Satisfy(wanted string) bool { return isWanted(b.Kubernetes, wanted) }

// componentModule is one module under components, which is built at once.
type componentModule struct {
	// name is the folder of the module.
	name string
	// targets are the packages to build.
	targets []string
	// aliases are further names of a binary that is called like the module.
	aliases []string
	// manifests maps a folder name to the module and the folder in it that are
	// copied next to the binaries.
	manifests map[string]moduleFolder
}

type moduleFolder struct{ module, folder string }

const crdFolder = "crds"

// kubernetesCommands are the binaries of a Kubernetes release that the testbed needs.
var kubernetesCommands = []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"}

var (
	// kubernetesModule is built only when binaries of Kubernetes cannot be had sooner.
	kubernetesModule = componentModule{name: "kubernetes", targets: []string{"."}, aliases: kubernetesCommands}
	// companionsModule is everything else. It is one module, so that all of it shares
	// the compiled packages of Kubernetes.
	companionsModule = componentModule{
		name: "companions", targets: []string{"./...", "tool"},
		manifests: map[string]moduleFolder{
			crdFolder: {"github.com/cert-manager/cert-manager", "deploy/crds"},
		},
	}
)

// binariesWith names the binaries, given the folder of the companions.
func (k controlPlane) binariesWith(companions string) Binaries {
	return Binaries{
		Kubernetes:        k.version,
		APIServer:         filepath.Join(k.folder, "kube-apiserver"),
		ControllerManager: filepath.Join(k.folder, "kube-controller-manager"),
		Scheduler:         filepath.Join(k.folder, "kube-scheduler"),
		Kubectl:           filepath.Join(k.folder, "kubectl"),
		Etcd:              filepath.Join(companions, "etcd"),
		Kwok:              filepath.Join(companions, "kwok"),
		Helm:              filepath.Join(companions, "helm"),
		CertManager:       filepath.Join(companions, "cert-manager"),
		CertManagerCRDs:   filepath.Join(companions, crdFolder),
	}
}

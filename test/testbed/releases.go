package testbed

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

// release is a version of Kubernetes that can be had.
type release struct {
	version string
	// build and the checksums identify the packages of conda-forge that hold its
	// binaries. They are empty for the release that is compiled from Go modules.
	build                string
	server, client, node sha256Sum
	// entry is where it belongs in the cache.
	entry entry
}

// sha256Sum is the checksum of a package, as conda-forge publishes it.
type sha256Sum string

func (r release) packaged() bool { return r.build != "" }

func (r release) compiled() bool { return !r.packaged() }

func (r release) controlPlane() controlPlane { return controlPlane{r.entry.folder(), r.version} }

// packages are the newest packages of conda-forge for each minor version, newest first. `micromamba search -c conda-forge
// kubernetes-server --json` lists the candidates.
var packages = map[string][]release{
	"linux/amd64": {
		{
			version: "1.34.3", build: "h6950dcc_0",
			server: "631a0431adb3dde7c9599b4dc0f8b8b2c53d2c7bb3b1dc558f66adef0024c907",
			client: "1d64241b9bc5bd6513094543b98e19ce80918b9df392cee6e001aebaafadcc8e",
			node:   "d1f62e267993e810823d9feecd9937b0295115d285a703e345630a9df4131c16",
		},
		{
			version: "1.33.4", build: "hc050d84_0",
			server: "a961963d4f91b4763933e3ca79fe67572a9a3a3826b1dfea4e159d0aca2f4cb9",
			client: "70e226ee1a834aa3d9d7010cdeebc5f51f52b0c370fb34e62a8ff1c8b4af32a1",
			node:   "9b18045f00f969cfd1691a7744bdd536e531c80b01178b73fadfc3fc181cb8aa",
		},
		{
			version: "1.32.3", build: "h6d84b8b_0",
			server: "2eef4c59ad4505b7b42c3e5aff72bb62fffa1d1c58f8ed8c90a339ff5f58cf6d",
			client: "387729132844fb0c71fce73adeb1502a05d52b1ec94299d3794b7d842e96cc0c",
			node:   "063ee1d817ee574d52bc037651c96b7dcb7c832fc228fb705bc52a88fec86786",
		},
		{
			version: "1.31.4", build: "h6d84b8b_0",
			server: "ff4ff75dcfa1b8642d89129c31eca5b10898364553d1e4a8815766a5e8a636f8",
			client: "88cc0f8eec6115f9139d5d30ebad3f3e1c67480bb327ace3e45e1853258b5a56",
			node:   "9e274292d2ea18eafc4901e1343a4efd36bb8ed441d2cdd24498a3ec4d421006",
		},
		{
			version: "1.30.3", build: "haa56f51_0",
			server: "f56586392571c56af013cdf364167ae8dc7d7ab93acc06bab90d5133f62a60f6",
			client: "88b0ac855600f255ae60a4c58a11ceee2258e520e3f9d2a90dead86ffe89f1a5",
			node:   "f68ae0e802d5db2bdbdb46b512a7b64fcf3eac339c10330ce77e48ec2581595e",
		},
	},
}

// releases lists the releases for this platform, newest first.
func (b *builder) releases() ([]release, error) {
	version, err := compiledVersion(b.source(kubernetesModule))
	if err != nil {
		return nil, err
	}
	entry, err := b.entryOf(kubernetesModule)
	if err != nil {
		return nil, err
	}
	all := []release{{version: version, entry: entry}}
	for _, r := range packages[platform] {
		r.entry = entry
		r.entry.content = r.version + "-" + string(r.server[:12])
		all = append(all, r)
	}
	return all, nil
}

const platform = runtime.GOOS + "/" + runtime.GOARCH

var reportedVersion = regexp.MustCompile(`gitVersion=v(\S+)`)

// compiledVersion is the version that the sources of the control plane make.
func compiledVersion(source string) (string, error) {
	flags, err := os.ReadFile(filepath.Join(source, linkFlagsFile))
	if err != nil {
		return "", fmt.Errorf("find the version of the sources: %w", err)
	}
	version := reportedVersion.FindSubmatch(flags)
	if version == nil {
		return "", fmt.Errorf("find the version of the sources: %s does not set gitVersion", linkFlagsFile)
	}
	return string(version[1]), nil
}

// isWanted reports whether a version is the wanted one, of which the end may be missing. Every version matches the empty string.
func isWanted(version, wanted string) bool {
	wanted = strings.TrimPrefix(wanted, "v")
	return wanted == "" || version == wanted || strings.HasPrefix(version, wanted+".")
}

// choose returns the releases that match the wanted version.
func choose(all []release, wanted string) ([]release, error) {
	chosen := slices.DeleteFunc(slices.Clone(all), func(r release) bool { return !isWanted(r.version, wanted) })
	if len(chosen) == 0 {
		return nil, fmt.Errorf("there is no Kubernetes %s for %s, only %s", wanted, platform, versionsOf(all))
	}
	return chosen, nil
}

func versionsOf(releases []release) string {
	var versions []string
	for _, r := range releases {
		versions = append(versions, r.version)
	}
	return strings.Join(versions, ", ")
}

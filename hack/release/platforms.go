package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// platform is an operating system and an architecture, as Go names them.
type platform struct{ os, arch string }

func (p platform) String() string { return p.os + "/" + p.arch }

// extension ends the names of programs.
func (p platform) extension() string {
	if p.os == "windows" {
		return ".exe"
	}
	return ""
}

// The manager runs on Linux. The plugin runs on users' own machines.
var (
	clusterPlatforms = []platform{{"linux", "amd64"}, {"linux", "arm64"}}
	pluginPlatforms  = append([]platform{
		{"darwin", "amd64"}, {"darwin", "arm64"}, {"windows", "amd64"}, {"windows", "arm64"},
	}, clusterPlatforms...)
)

// parsePlatforms reads a list with commas or spaces. An empty list stands for all platforms.
func parsePlatforms(list string) ([]platform, error) {
	var chosen []platform
	for word := range strings.FieldsSeq(strings.ReplaceAll(list, ",", " ")) {
		system, arch, _ := strings.Cut(word, "/")
		if !slices.Contains(pluginPlatforms, platform{system, arch}) {
			return nil, fmt.Errorf("-platforms: KICK is not released for %q; choose from %v", word, pluginPlatforms)
		}
		chosen = append(chosen, platform{system, arch})
	}
	if len(chosen) == 0 {
		return pluginPlatforms, nil
	}
	return chosen, nil
}

// The manager goes into the image, and the plugin into archives.
const (
	managerCommand = "manager"
	pluginCommand  = kubectlPlugin + "kick"
)

// kubectlPlugin is the prefix of the names of kubectl plugins.
const kubectlPlugin = "kubectl-"

// binary is a command for a platform.
type binary struct {
	command string
	platform
}

// file is the name of the binary.
func (b binary) file() string {
	return fmt.Sprintf("%s_%s_%s%s", b.command, b.os, b.arch, b.extension())
}

// sbom is the name of its bill of materials.
func (b binary) sbom() string { return b.file() + ".cdx.json" }

func binariesOf(command string) []binary {
	platforms := clusterPlatforms
	if strings.HasPrefix(command, kubectlPlugin) {
		platforms = pluginPlatforms
	}
	var all []binary
	for _, p := range platforms {
		all = append(all, binary{command: command, platform: p})
	}
	return all
}

// commandsIn are the folders with a main package.
func commandsIn(folder string) ([]string, error) {
	mains, err := filepath.Glob(filepath.Join(folder, "*", "main.go"))
	if err != nil {
		return nil, err
	}
	if len(mains) == 0 {
		return nil, fmt.Errorf("no command in %s%c*", folder, os.PathSeparator)
	}
	var commands []string
	for _, path := range mains {
		commands = append(commands, filepath.Base(filepath.Dir(path)))
	}
	return commands, nil
}

// validVersion matches versions that are valid both as an image tag and as a label value.
var validVersion = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$`)

// semver is the expression that semver.org suggests, without build metadata, which no tag of an image may have.
var semver = regexp.MustCompile(`^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)` +
	`(-((0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*)(\.(0|[1-9]\d*|\d*[a-zA-Z-][0-9a-zA-Z-]*))*))?$`)

// chartVersion returns a version that Helm accepts: semantic, without a leading v. A bare commit sorts before all releases.
func chartVersion(version string) string {
	if bare := strings.TrimPrefix(version, "v"); semver.MatchString(bare) {
		return bare
	}
	return "0.0.0-g" + strings.ReplaceAll(version, "_", "-")
}

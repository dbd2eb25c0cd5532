package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The files that accompany a binary in the image and in each archive.
const (
	licenseFile = "LICENSE"
	noticesFile = "THIRD_PARTY_NOTICES"
)

// chartLicenseFile is the license in the archive of the chart, which has no code of others.
const chartLicenseFile = "kick/" + licenseFile

// The image has the certificates as data, so no linked module brings their terms.
const (
	caNoticeFile = "CA_CERTIFICATES"
	caNotice     = "/" + caBundleFile + ` is derived from certdata.txt of Mozilla's NSS (https://hg.mozilla.org/projects/nss),
through golang.org/x/crypto/x509roots/fallback. That file is under the Mozilla Public License 2.0: https://mozilla.org/MPL/2.0/
`
)

// legalFile matches the names under which modules keep their terms, and no Go file.
var legalFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|copyright|notice|patents)([-_]\w+)?(\.(md|txt|mit|bsd|libyaml))?$`)

// legalEntries returns KICK's license, and the notices of all that is linked into a binary, for a folder of an archive.
func (r *release) legalEntries(ctx context.Context, b binary, folder string) ([]entry, error) {
	license, err := os.ReadFile(licenseFile)
	if err != nil {
		return nil, err
	}
	folders, err := r.linkedFolders(ctx, b)
	if err != nil {
		return nil, err
	}
	var notices []byte
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		texts, err := legalTexts(folders[name])
		if err != nil {
			return nil, wrapError(name, err)
		}
		notices = fmt.Appendf(notices, "==> %s\n\n%s\n", name, texts)
	}
	return []entry{{folder + licenseFile, readable, license}, {folder + noticesFile, readable, notices}}, nil
}

// linkedFolders returns the folders that may hold the terms of Go and of each linked module. A package can have terms of its own.
func (r *release) linkedFolders(ctx context.Context, b binary) (map[string][]string, error) {
	root, err := command(ctx, nil, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	root = strings.TrimSpace(root)
	// Some distributions move Go's license out of GOROOT. The modules that Go vendors have the same text.
	folders := map[string][]string{"Go": {root, filepath.Join(root, "src", "vendor", "golang.org", "x", "net")}}
	const format = "{{if and .Module (not .Module.Main)}}{{.Module.Path}} {{.Module.Version}}\t{{.Module.Dir}}\t{{.Dir}}{{end}}"
	packages, err := command(ctx, b.environment(), "go", "list", "-deps", "-tags", buildTags, "-f", format, r.packageOf(b))
	for line := range strings.Lines(packages) {
		module, paths, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		top, folder, _ := strings.Cut(paths, "\t")
		for ; len(folder) > len(top); folder = filepath.Dir(folder) {
			folders[module] = append(folders[module], folder)
		}
		folders[module] = append(folders[module], top)
	}
	return folders, err
}

// legalTexts joins the license and notice files in some folders, each text once.
func legalTexts(folders []string) (texts []byte, err error) {
	for _, folder := range slices.Compact(slices.Sorted(slices.Values(folders))) {
		files, err := os.ReadDir(folder)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			if file.IsDir() || !legalFile.MatchString(file.Name()) {
				continue
			}
			text, err := os.ReadFile(filepath.Join(folder, file.Name()))
			if err != nil {
				return nil, err
			}
			if !bytes.Contains(texts, text) {
				texts = fmt.Appendf(texts, "%s\n", text)
			}
		}
	}
	if len(texts) == 0 {
		return nil, errors.New("no license file was found, so the release may not include this code")
	}
	return texts, nil
}

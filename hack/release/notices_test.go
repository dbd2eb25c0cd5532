package main

import (
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

func TestTheImageAndTheArchivesHaveAllLicenses(t *testing.T) {
	r := sample(t, here.String())
	image := must(unpack(mutate.Extract(must(tarball.ImageFromPath(r.path(r.imageArchive(here)), &r.image)))))
	if notice := string(image[licensesFolder+caNoticeFile].content); !strings.Contains(notice, "Mozilla Public License") {
		t.Errorf("the notice of the certificates is %q", notice)
	}
	for folder, files := range map[string]map[string]entry{
		licensesFolder: image,
		"":             must(unpackFile(r.path(r.pluginArchive(binary{pluginCommand, here.platform})))),
	} {
		for text, file := range map[string]string{
			"our terms": licenseFile, "The Go Authors": noticesFile, "example.test/part": noticesFile, "their terms": noticesFile, "their notice": noticesFile,
		} {
			if !strings.Contains(string(files[folder+file].content), text) {
				t.Errorf("%s lacks %q", folder+file, text)
			}
		}
	}
	write(t, "part/LICENSE.md", "")
	write(t, "part/NOTICE", "")
	wantError(t, r.packPlugins(t.Context()), "no license file")
}

func TestThePackagedChartHasTheLicense(t *testing.T) {
	r := forked(t, "")
	if got := string(must(unpackFile(r.path(r.chartArchive)))[chartLicenseFile].content); got != "our terms" {
		t.Errorf("the license is %q", got)
	}
}

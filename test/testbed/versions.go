package testbed

import "context"

// AvailableVersion is a version of Kubernetes, and how it can be had.
type AvailableVersion struct {
	Version string
	From    Origin
}

// Origin is where the binaries of a version come from.
type Origin string

// The origins, from the quickest to the slowest.
const (
	FromCache      Origin = "cache"
	FromCondaForge Origin = "conda-forge"
	FromSources    Origin = "sources"
)

// AvailableVersions lists the versions of Kubernetes that Build can provide here, newest first.
func AvailableVersions(ctx context.Context, options BuildOptions) ([]AvailableVersion, error) {
	b, err := newBuilder(ctx, options)
	if err != nil {
		return nil, err
	}
	releases, err := b.releases()
	if err != nil {
		return nil, err
	}
	_, err = findPackageManager()
	installable := err == nil
	var offers []AvailableVersion
	for _, r := range releases {
		switch {
		case r.entry.exists():
			offers = append(offers, AvailableVersion{r.version, FromCache})
		case r.compiled():
			offers = append(offers, AvailableVersion{r.version, FromSources})
		case installable:
			offers = append(offers, AvailableVersion{r.version, FromCondaForge})
		}
	}
	return offers, nil
}

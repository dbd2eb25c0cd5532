package main

import (
	"fmt"
	"os"
	"path/filepath"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"
)

// kind is the CRD of a kind that users work with.
type kind struct {
	apiextensionsv1.CustomResourceDefinitionSpec

	root field
}

// kinds are all kinds except the KickLedger, which is internal.
type kinds struct{ policy, clusterPolicy, notification, request kind }

func readKinds(folder string) (kinds, error) {
	var all kinds
	for plural, into := range map[string]*kind{
		"kickpolicies": &all.policy, "clusterkickpolicies": &all.clusterPolicy,
		"kicknotifications": &all.notification, "kickrequests": &all.request,
	} {
		path := filepath.Join(folder, "kick.dev_"+plural+".yaml")
		text, err := os.ReadFile(path)
		if err != nil {
			return kinds{}, err
		}
		var crd apiextensionsv1.CustomResourceDefinition
		if err := yaml.Unmarshal(text, &crd); err != nil {
			return kinds{}, fmt.Errorf("%s: %w", path, err)
		}
		if len(crd.Spec.Versions) != 1 {
			return kinds{}, fmt.Errorf("%s has %d versions, and the pages can show only one", path, len(crd.Spec.Versions))
		}
		*into = kind{crd.Spec, field{schema: *crd.Spec.Versions[0].Schema.OpenAPIV3Schema}}
	}
	return all, nil
}

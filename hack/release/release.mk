##@ Release

# RELEASING.md explains these variables. Without PLATFORMS a release is for all platforms.
PLATFORMS ?=
DIST := dist
# An address counts only on the command line, so that neither a default nor a stray variable decides where a push goes.
named = $(if $(filter command line,$(origin $(1))),$($(1)))
RELEASE = GOGC=400 go run ./hack/release -version '$(VERSION)'
ADDRESSES = -repository '$(call named,REPOSITORY)' -image '$(call named,IMAGE)' -charts '$(call named,CHARTS)'
TRIAL = $(RELEASE) -trial -platforms linux/$$(go env GOARCH) -helm bin/helm
# $(call need,PROGRAM,WHAT TO INSTALL)
need = command -v $(1) >/dev/null || { echo "make $@ needs $(1): install $(2)" >&2; exit 1; }

.PHONY: release
release: tool-cyclonedx-gomod bin/helm ## Build a release into dist/ (VERSION=…, PLATFORMS=linux/amd64,…, REPOSITORY=OWNER/NAME, IMAGE=…)
	$(RELEASE) $(ADDRESSES) -platforms '$(PLATFORMS)' -helm bin/helm -cyclonedx $(CYCLONEDX) -out '$(DIST)'

.PHONY: publish
publish: ## Push the image and the chart of dist/ (REPOSITORY=OWNER/NAME or IMAGE=REGISTRY/PATH, as for the release; CHARTS=…)
	$(RELEASE) -publish $(ADDRESSES) -out '$(DIST)'

# Signing without a key writes to Sigstore's public log, so it has to be asked for. A key stays out of that log.
SIGNER = $(if $(call named,KEY),--key '$(KEY)' --use-signing-config=false --tlog-upload=false,$(if $(filter 1,$(call named,KEYLESS)),--yes))

.PHONY: sign
sign: ## Sign what `make publish` pushed, by digest, and the checksums (KEY=cosign.key or KEYLESS=1)
	$(if $(SIGNER),,$(error Name how to sign: KEY=FILE, or KEYLESS=1, which records your identity in Sigstore's public log))
	@$(call need,cosign,version 3 or later of the package cosign from conda-forge)
	@test -s '$(DIST)/digests.txt' || { echo "$(DIST)/digests.txt is missing: run make publish first" >&2; exit 1; }
	cosign sign $(SIGNER) $$(cat '$(DIST)/digests.txt')
	cosign sign-blob $(SIGNER) --bundle '$(DIST)/SHA256SUMS.sigstore.json' '$(DIST)/SHA256SUMS'

# A release exists already if GitHub's web page made the tag, or if this target runs again. Its text is kept then.
ON_GITHUB = '$(VERSION)' --repo 'github.com/$(REPOSITORY)'
PRERELEASE = $(if $(findstring -,$(VERSION)),--prerelease)

.PHONY: attach
attach: ## Attach the files of dist/ to the GitHub release of the tag (REPOSITORY=OWNER/NAME)
	$(if $(call named,REPOSITORY),,$(error Name the repository on GitHub: REPOSITORY=OWNER/NAME))
	@$(call need,gh,the package gh from Debian or conda-forge)
	@test -s '$(DIST)/kick-image_$(VERSION).oci.tar' || { echo "$(DIST) contains no release $(VERSION): run make release first" >&2; exit 1; }
	if gh release view $(ON_GITHUB) >/dev/null 2>&1; then \
	  gh release upload $(ON_GITHUB) --clobber '$(DIST)'/*; \
	  text=$$(gh release view $(ON_GITHUB) --json body --jq .body); \
	  grep -qF 'helm install' <<<"$$text" || text=$$(cat '$(DIST)/release-notes.md' && printf '\n%s' "$$text"); \
	  gh release edit $(ON_GITHUB) --draft=false --notes "$$text" $(PRERELEASE); \
	else \
	  gh release create $(ON_GITHUB) --verify-tag --notes-file '$(DIST)/release-notes.md' --generate-notes $(PRERELEASE) '$(DIST)'/*; \
	fi

.PHONY: docker-build
docker-build: bin/helm ## Build the image of a release for this architecture, and load it into Docker (IMAGE=…, VERSION=…)
	@$(call need,docker,Docker; make release writes the image to a file without it)
	$(TRIAL) -image '$(IMAGE)' -out bin/image
	docker load --input bin/image/kick-image_*_linux_*.tar

.PHONY: lint-workflows
lint-workflows: ## Check the workflows for GitHub with actionlint
	@$(call need,actionlint,the packages actionlint and shellcheck from conda-forge)
	actionlint

# The part of a release that a real node installs.
.PHONY: bin/release
bin/release: bin/helm
	$(TRIAL) -out $@

# A test reads the pushed chart back with Helm.
test-unit: bin/helm

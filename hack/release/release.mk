.PHONY: docker-build
docker-build: ## Build the container image (IMAGE=…, VERSION=…)
	docker build --build-arg VERSION=$(VERSION) --tag $(IMAGE):$(VERSION) .

# docs/releases.md lists what a release holds. Without PLATFORMS it is for all platforms.
PLATFORMS ?=

.PHONY: release
release: $(CYCLONEDX) bin/helm ## Build a release with its container image, into dist/ (VERSION=…, PLATFORMS=linux/amd64,…)
	GOGC=400 go run ./hack/release -version '$(VERSION)' -platforms '$(PLATFORMS)' -helm bin/helm -cyclonedx $(CYCLONEDX) -out dist

# The part of a release that a real node installs.
.PHONY: bin/release
bin/release: bin/helm
	GOGC=400 go run ./hack/release -trial -version '$(VERSION)' -platforms linux/$$(go env GOARCH) -helm bin/helm -out $@

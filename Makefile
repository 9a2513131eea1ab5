# NovaCron. `make help` lists the targets.
.DEFAULT_GOAL := help
SHELL := /bin/bash

.PHONY: help
help: ## Show this list.
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | expand -t 12

.PHONY: build
build: ## Build target/debug/novacron as the tests need it.
	scripts/cargo-all build --bin novacron

.PHONY: dev
dev: ## Build novacron, and run a sample cluster with simulated hosts and its dashboard. Ctrl-C stops it.
	scripts/alone cargo build
	target/debug/novacron dev --sample

.PHONY: demo
demo: ## Run three nodes with real hypervisors on this machine, and boot, stop, start and delete real VMs. YES=1 SIM=1 ONCE=1; DOWN=1 cleans up after a crash.
	$(if $(DOWN),target/debug/novacron-demo --down,lab/demo)

.PHONY: test
test: ## Run the tests that need only a compiler. SEEDS=5 CASES_PERCENT=25
	scripts/test

.PHONY: smoke
smoke: ## Run a handful of tests with real guests and a real browser; needs root.
	scripts/smoke

.PHONY: long
long: ## Run the long tests, for hours; needs root. NAME=… selects a group or a scenario (see `scripts/long --list`), or a part of a test's name. SEED=…
	scripts/long $(NAME)

.PHONY: chaos
chaos: ## Inject every kind of fault into five nodes and check the invariants, then rent 200 machines from five providers (4 to 5 minutes); needs root. About 15 minutes. SEED=…
	scripts/long chaos

.PHONY: bench
bench: ## Compare NovaCron with etcd, Incus and virsh, in 65 minutes after the build. NAME=growth, entries, networks or web runs another benchmark. ROWS=1,2
	scripts/alone scripts/scenario bench-$(or $(NAME),peers)

.PHONY: check
check: ## Check formatting, scripts, links, layers, types and lints; changes nothing.
	scripts/check

.PHONY: fix
fix: ## Format the code.
	cargo fmt --all

.PHONY: snapshots
snapshots: ## Regenerate test snapshots and transcripts; review the diff.
	UPDATE=1 INSTA_UPDATE=always CASES_PERCENT=100 scripts/cargo-all test --test state_machine
	UPDATE=1 scripts/cargo-all test --test api reference

# The built pages are committed, so that `cargo build` does not need Node.
.PHONY: web
web: ## Build the dashboard's pages into web/dist; needs Node 26 and npm.
	web/dev/run build

.PHONY: pictures
pictures: ## Take the README's pictures from the sample cluster; needs `scripts/cargo-all build`, Chromium and pngquant.
	web/dev/run install
	scripts/offline node web/dev/pictures.mjs

.PHONY: score
score: ## Score forecasts and advice on your traces; see docs/testing/scores.md. FILES=…
	@scripts/cargo-all build --quiet --example score
	@target/debug/examples/score $(FILES)

.PHONY: package
package: ## A Debian package and an archive for Debian 12 and 13, in target/package. PROFILE=no halves the build time; PROGRAMS=… VERSION=…
	$(if $(PROGRAMS),,packaging/tools/package --check)
	$(if $(PROGRAMS),,packaging/tools/release-build)
	PROGRAMS=$(or $(PROGRAMS),target/optimised) packaging/tools/package

.PHONY: release
release: ## The packages, the archive, their checksums and a list of their contents, in target/release-files, and an apt repository; needs jq. REPOSITORY=… SIGNING_KEY=… VERSION=… PROFILE=no PROGRAMS=…
	@packaging/tools/release --check
	$(if $(PROGRAMS),,packaging/tools/package --check)
	$(if $(PROGRAMS),,packaging/tools/release-build)
	PROGRAMS=$(or $(PROGRAMS),target/optimised) packaging/tools/release

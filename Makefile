# NovaCron. `make help` lists the targets.
.DEFAULT_GOAL := help
SHELL := /bin/bash

.PHONY: help
help: ## Show this list.
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## /\1\t/' | expand -t 12

.PHONY: build
build: ## Build the binary `novacron` (debug).
	cargo build

.PHONY: package
package: ## A Debian package and an archive for Debian 12 and 13, of release binaries, in target/package. PROGRAMS=… VERSION=…
	$(if $(PROGRAMS),,scripts/package --check)
	$(if $(PROGRAMS),,cargo build --release -p novacron -p novacron-driver-libvirt -p novacron-guard)
	scripts/package

.PHONY: package-test
package-test: ## Install the package on fresh Debian 12 and 13 roots, reboot, upgrade and remove it with a VM running; needs root. PROGRAMS=… RELEASES=…
	scripts/packages dpkg-dev mmdebstrap
	$(if $(PROGRAMS),,cargo build --release -p novacron -p novacron-driver-libvirt -p novacron-guard)
	scripts/cargo-all build --bin novacron-lab-watchdog
	scripts/package-test

.PHONY: upgrade-test
upgrade-test: ## Upgrade three machines with the previous release, installed by hand, to the package, with a VM running; needs root. PROGRAMS=…
	scripts/packages dpkg-dev mmdebstrap
	$(if $(PROGRAMS),,cargo build --release -p novacron -p novacron-driver-libvirt -p novacron-guard)
	scripts/previous
	scripts/upgrade-test

.PHONY: demo
demo: ## Three nodes with a real hypervisor each, on this machine: real VMs boot, stop, start, go. YES=1 SIM=1 ONCE=1
	scripts/demo

.PHONY: demo-down
demo-down: ## Ends what a demo that crashed left behind.
	target/debug/novacron-demo --down

.PHONY: dev
dev: ## A three-node cluster in one process, with simulated hosts. Ctrl-C ends it.
	cargo run --quiet -- dev

.PHONY: test
test: ## The tests that need only a compiler, in at most 15 minutes on 2 cores. Lists what it leaves out. SEEDS=5
	scripts/test

.PHONY: test-all
test-all: ## All tests, real VMs included; needs root, and installs Debian packages. LINTS=1 SEEDS=100
	scripts/test-all

# Fault runs start with nodes of the previous release, if scripts/previous has built it earlier in the same recipe.
PREVIOUS = $$(test ! -x target/previous/novacron || echo --previous target/previous/novacron)

# Tests of planned admin actions: an upgrade with fencing agents enabled, and recreating a cluster over its old disks.
PLANNED = a_planned_upgrade_costs_no_guest guests_outlive_their_cluster

.PHONY: chaos
chaos: ## Five nodes under faults of every kind, and what must hold; then 200 machines rented from five providers (4 to 5 minutes); needs root. About 15 minutes. SEED=…
	scripts/packages
	scripts/cargo-all build
	scripts/previous
	target/debug/chaos-tests run --seconds 240 $(PREVIOUS) $(if $(SEED),--seed $(SEED))
	target/debug/chaos-tests rent --vms 200 $(if $(SEED),--seed $(SEED))
	cargo test -p novacron-lab --test lab -- --test-threads=1 $(PLANNED)

.PHONY: upgrade-next
upgrade-next: ## Upgrade five nodes of the last release under faults to a program with one more field and resource than this one; needs root. SEED=…
	scripts/packages
	scripts/cargo-all build
	scripts/previous
	scripts/previous next
	cp target/debug/{chaos-tests,novacron-driver-simulator,novacron-lab-{power,reaper,rpc-proxy,watchdog}} target/next/
	target/next/chaos-tests run --seconds 240 --previous target/previous/novacron $(if $(SEED),--seed $(SEED))

.PHONY: planted
planted: ## The same with bugs on purpose, one after the other, each until it is noticed. 15 minutes and more.
	scripts/packages
	scripts/cargo-all build
	target/debug/chaos-tests planted

.PHONY: soak
soak: ## The same for HOURS=2, in runs of half an hour that are summed; it goes on where it was left.
	scripts/packages
	scripts/cargo-all build
	scripts/previous
	target/debug/chaos-tests soak --hours $(or $(HOURS),2) $(PREVIOUS)

# Exit code 69 means that the servers cannot be installed here; a SKIPPED line gives the reason.
STAND_INS = aws azure google hetzner proxmox
.PHONY: clouds
clouds: ## The drivers for clouds against the real services of OpenStack, and against what stands in for other clouds; needs PyPI the first time.
	scripts/cargo-all test --no-run --test=openstack $(patsubst %,--test=%,$(STAND_INS))
	scripts/clouds scripts/cargo-all test --test=openstack || [ $$? = 69 ]
	set -e; for cloud in $(STAND_INS); do scripts/clouds --$$cloud scripts/cargo-all test --test=$$cloud || [ $$? = 69 ]; done
	$(MAKE) five-clouds

.PHONY: five-clouds
five-clouds: ## 200 VMs rented through the drivers for five clouds at once, while each has every fault; what is billed must be what is wanted. About 10 minutes.
	scripts/cargo-all build
	scripts/cargo-all test --no-run --test=clouds
	scripts/clouds $(STAND_INS:%=--%) scripts/cargo-all test --test=clouds -- --nocapture || [ $$? = 69 ]

.PHONY: machine
machine: ## An emulated Debian machine, installed by hand as docs/install.md says, runs a guest under AppArmor; needs root. PROGRAMS=…
	scripts/packages
	$(if $(PROGRAMS),,scripts/cargo-all build)
	scripts/machine

.PHONY: debian
debian: ## An ordinary Debian 12 disk image, built from packages, boots as a VM and is reached over SSH; needs root.
	scripts/packages openssh-client
	scripts/cargo-all build
	lab/debian/build target/machine
	DEBIAN_IMAGE=$(CURDIR)/target/machine/debian.qcow2 cargo test -p novacron-lab --test lab -- --ignored --nocapture an_ordinary_debian

.PHONY: bench
bench: ## How fast it is, beside etcd, Incus, virsh and the disk: writes docs/benchmarks.md. About 40 minutes, or some rows with ROWS=1,2; real guests need root.
	scripts/packages
	scripts/peers
	cargo build --release -p novacron -p novacron-benchmarks -p novacron-lab -p novacron-driver-libvirt
	PATH="$(CURDIR)/target/peers/usr/bin:$$PATH" target/release/benchmarks $(if $(ROWS),--row $(ROWS)) --page docs/benchmarks.md --json docs/benchmarks.json

.PHONY: bench-growth
bench-growth: ## How it grows, with nodes, with VMs and over late links: writes docs/growth.md. About 15 minutes, or some rows with ROWS=2; late links need root.
	scripts/packages
	cargo build --release -p novacron -p novacron-benchmarks
	target/release/benchmarks --growth $(if $(ROWS),--row $(ROWS)) --page docs/growth.md --json docs/growth.json

.PHONY: bench-entries
bench-entries: ## Whether the cost of any command grows with the cluster: one of each at 2,500 and at 20,000 VMs. About 5 minutes.
	cargo bench -p novacron-domain --bench entries

# The built pages are committed, so that `cargo build` does not need Node.
.PHONY: web
web: ## Build the dashboard's pages into web/dist; needs Node 18 and npm.
	scripts/web build

.PHONY: web-check
web-check: ## Check the types of the pages, and that web/dist is what they build to.
	scripts/web check

.PHONY: web-test
web-test: ## Walk through the pages in a browser against a cluster with simulated hosts; needs `make build` and Chromium. CHROMIUM=…
	scripts/web test

.PHONY: web-guests
web-guests: ## Use a real VM in a browser: type at it, see its screen, migrate it, roll it back; needs root, Node 18, npm and Chromium. CHROMIUM=…
	scripts/packages
	scripts/cargo-all build
	cargo test -p novacron-lab --test lab -- --nocapture a_real_guest_is_used_in_the_dashboard

.PHONY: bench-web
bench-web: ## How fast the dashboard is, in Chromium: writes docs/dashboard-benchmarks.md. About 5 minutes, or some rows with ROWS=1,2; PROGRAM=…
	$(if $(PROGRAM),,cargo build --release -p novacron)
	NOVACRON=$(abspath $(or $(PROGRAM),target/release/novacron)) ROWS=$(ROWS) scripts/web bench

.PHONY: web-types
web-types: ## Write the types of the API's messages for the pages anew; needs `make build`.
	scripts/web types

.PHONY: check
check: ## Formatting, systemd units and lints; changes nothing.
	cargo fmt --all --check
	scripts/units
	scripts/cargo-all clippy --all-targets -- -D warnings

.PHONY: deny
deny: ## Licences, duplicate crates and sources of all dependencies; needs cargo-deny (cargo install --locked cargo-deny).
	cargo deny check licenses bans sources

.PHONY: fuzz
fuzz: ## Walk the whole API with made-up requests (schemathesis); needs `make build`. EXAMPLES=150 SEED=…
	scripts/fuzz

.PHONY: fuzz-parsers
fuzz-parsers: ## Feed our parsers of files and texts what a fuzzer makes of valid samples, guided by coverage (libFuzzer). MINUTES=5 each; TARGET=log
	scripts/fuzz-parsers $(TARGET)

.PHONY: fix
fix: ## Format the code.
	cargo fmt --all

.PHONY: snapshots
snapshots: ## Write test snapshots and transcripts anew; review the difference.
	UPDATE=1 INSTA_UPDATE=always cargo test -p novacron-domain
	UPDATE=1 cargo test -p novacron --test api reference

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
package: ## A Debian package and an archive for Debian 12 and 13, in target/package. PROFILE=no halves the build time; PROGRAMS=… VERSION=…
	$(if $(PROGRAMS),,scripts/package --check)
	$(if $(PROGRAMS),,scripts/release-build)
	PROGRAMS=$(or $(PROGRAMS),target/optimised) scripts/package

.PHONY: release
release: ## The packages, the archive, their checksums and a list of their contents, in target/release-files; needs jq. PROFILE=no PROGRAMS=…
	@command -v jq >/dev/null || { echo "jq is missing; as root: apt-get install jq" >&2; exit 1; }
	$(if $(PROGRAMS),,scripts/package --check)
	$(if $(PROGRAMS),,scripts/release-build)
	PROGRAMS=$(or $(PROGRAMS),target/optimised) scripts/release

QUICK_BUILD = cargo build --profile quick -p novacron -p novacron-driver-libvirt -p novacron-guard -p novacron-backup -p novacron-net -p novacron-disk-agent
QUICK = PROGRAMS=$(or $(PROGRAMS),target/quick)

.PHONY: package-test
package-test: ## Install the package on fresh Debian 12 and 13 roots, reboot, upgrade and remove it with a VM running; needs root. PROGRAMS=… RELEASES=…
	scripts/packages dpkg-dev mmdebstrap
	$(if $(PROGRAMS),,$(QUICK_BUILD))
	scripts/cargo-all build --bin novacron-lab-watchdog
	$(QUICK) scripts/package-test

.PHONY: upgrade-test
upgrade-test: ## Upgrade three machines with the previous release, installed by hand, to the package, with a VM running; needs root. PROGRAMS=…
	scripts/packages dpkg-dev mmdebstrap
	$(if $(PROGRAMS),,$(QUICK_BUILD))
	scripts/previous
	$(QUICK) scripts/upgrade-test

.PHONY: quickstart-test
quickstart-test: ## Follow the quickstart on two fresh Debian roots, up to a live migration; needs root. PROGRAMS=…
	scripts/packages dpkg-dev mmdebstrap
	$(if $(PROGRAMS),,$(QUICK_BUILD))
	$(QUICK) scripts/quickstart-test

.PHONY: demo
demo: ## Run three nodes with real hypervisors on this machine, and boot, stop, start and delete real VMs. YES=1 SIM=1 ONCE=1
	scripts/demo

.PHONY: demo-down
demo-down: ## Clean up after demos and tests that crashed.
	target/debug/novacron-demo --down

.PHONY: dev
dev: ## Build novacron, and run a sample cluster with simulated hosts and its dashboard. Ctrl-C stops it.
	cargo run -- dev --sample

.PHONY: score
score: ## Score forecasts and advice on your traces; see docs/scores.md. FILES=…
	@scripts/cargo-all build --quiet --example score
	@target/debug/examples/score $(FILES)

.PHONY: test
test: ## Run the tests that need only a compiler, and list the skipped ones. SEEDS=5 CASES_PERCENT=25
	scripts/test

.PHONY: long
long: ## Run the long suites whose files have changed since their last pass, and record the passes; needs root. SUITES="…"
	suites="$(or $(SUITES),$$(scripts/plan --due))" || exit; failed=; \
	for suite in $$suites; do scripts/suite $$suite || failed="$$failed $$suite"; done; \
	if [ -n "$$failed" ]; then echo "failed:$$failed" >&2; exit 1; fi

.PHONY: test-all
test-all: ## Run all tests, including those with real VMs; needs root, and installs Debian packages. LINTS=1 SEEDS=100
	scripts/test-all

# Fault runs start with nodes of the previous release, if scripts/previous has built it earlier in the same recipe.
PREVIOUS = $$(test ! -x target/previous/novacron || echo --previous target/previous/novacron)

# Tests of planned admin actions: an upgrade with fencing agents enabled, and recreating a cluster over its old disks.
PLANNED = a_planned_upgrade_costs_no_guest guests_outlive_their_cluster

.PHONY: chaos
chaos: ## Inject every kind of fault into five nodes and check the invariants, then rent 200 machines from five providers (4 to 5 minutes); needs root. About 15 minutes. SEED=…
	scripts/packages
	scripts/cargo-all build
	scripts/previous
	target/debug/chaos-tests run --seconds 240 $(PREVIOUS) $(if $(SEED),--seed $(SEED))
	target/debug/chaos-tests rent --vms 200 $(if $(SEED),--seed $(SEED))
	scripts/cargo-all test --test lab -- --test-threads=1 $(PLANNED)

.PHONY: upgrade-next
upgrade-next: ## Upgrade five nodes under faults from the last release to a build with one more field and resource than this one; needs root. SEED=…
	scripts/packages
	scripts/cargo-all build
	scripts/previous
	scripts/previous next
	cp target/debug/{chaos-tests,novacron-driver-simulator,novacron-lab-{power,reaper,rpc-proxy,watchdog}} target/next/
	target/next/chaos-tests run --seconds 240 --previous target/previous/novacron $(if $(SEED),--seed $(SEED))

.PHONY: months
months: ## Run three projects for two months on a moved clock, under faults, and compare every bill with the simulated clouds' own; needs PyPI the first time. SEED=…
	scripts/packages
	scripts/cargo-all build
	scripts/focus-check --install
	target/debug/chaos-tests months $(if $(SEED),--seed $(SEED))

.PHONY: week
week: ## Scale three VM groups for a week of real loads on a moved clock, while nodes die and a provider is sold out. DAYS=7 SEED=…
	scripts/packages
	scripts/cargo-all build
	target/debug/chaos-tests week --days $(or $(DAYS),7) $(if $(SEED),--seed $(SEED))

.PHONY: advice-week
advice-week: ## Apply advice to a fleet for a week on a moved clock, under faults, and compare its bill with an untouched copy's. DAYS=7 VMS=100 SEED=1
	scripts/packages
	scripts/cargo-all build
	target/debug/chaos-tests advice --days $(or $(DAYS),7) --vms $(or $(VMS),100) --seed $(or $(SEED),1)

.PHONY: group-traffic
group-traffic: ## Scale a group of real web servers for six hours of an hourly load on a moved clock, and count lost requests; needs root
	scripts/packages
	scripts/cargo-all build
	scripts/cargo-all test --test lab -- --ignored --nocapture an_hourly_load

.PHONY: budget-race
budget-race: ## Let 64 clients compete for the last machine of a budget while the leader is killed. ROUNDS=100 SEED=…
	scripts/packages
	scripts/cargo-all build
	target/debug/chaos-tests budget-race --rounds $(or $(ROUNDS),100) $(if $(SEED),--seed $(SEED))

.PHONY: planted
planted: ## Run the fault tests with one injected bug at a time, until each is detected. 15 minutes or more.
	scripts/packages
	scripts/cargo-all build
	target/debug/chaos-tests planted

.PHONY: soak
soak: ## Run the fault tests for HOURS=2, in half-hour runs that add up; an interrupted soak resumes.
	scripts/packages
	scripts/cargo-all build
	scripts/previous
	target/debug/chaos-tests soak --hours $(or $(HOURS),2) $(PREVIOUS)

# Exit code 69 means that the servers cannot be installed here; a SKIPPED line gives the reason.
STAND_INS = aws azure google hetzner proxmox
.PHONY: clouds
clouds: ## Test the cloud drivers against real OpenStack services and mocks of the other clouds; needs PyPI the first time.
	scripts/cargo-all test --no-run --test=openstack $(patsubst %,--test=%,$(STAND_INS))
	scripts/clouds scripts/cargo-all test --test=openstack || [ $$? = 69 ]
	set -e; for cloud in $(STAND_INS); do scripts/clouds --$$cloud scripts/cargo-all test --test=$$cloud || [ $$? = 69 ]; done
	$(MAKE) five-clouds

.PHONY: five-clouds
five-clouds: ## Rent 200 VMs through five cloud drivers at once, inject every fault into each, and check that the billed machines match the desired state. About 10 minutes.
	scripts/cargo-all build
	scripts/cargo-all test --no-run --test=clouds
	scripts/clouds $(STAND_INS:%=--%) scripts/cargo-all test --test=clouds -- --nocapture || [ $$? = 69 ]

.PHONY: stores
stores: ## Test the backup program against a mock of S3, with restic as second reader; needs PyPI the first time, and openssh-server for SFTP.
	scripts/stores || [ $$? = 69 ]

.PHONY: backup-faults
backup-faults: ## Back up a real VM hourly for a day on a moved clock, with a fault in each hour, and check the store with restic; needs root. SEED=…
	scripts/packages
	scripts/cargo-all build
	SEED=$(SEED) scripts/cargo-all test --test lab -- --ignored --nocapture a_day_of_faults

.PHONY: sites
sites: ## Migrate real VMs between clusters under faults, fail over with and without a witness, and measure a live migration's pause; needs root.
	scripts/packages
	scripts/cargo-all build
	scripts/cargo-all test --test lab -- --include-ignored --nocapture --test-threads=1 backups::remote --skip remote::clouds

.PHONY: cloud-migration
cloud-migration: ## Migrate a Debian guest to two simulated clouds with real machines and home again, and measure its downtime; needs root.
	scripts/packages openssh-client dosfstools mtools
	scripts/cargo-all build
	lab/debian/build target/machine small
	DEBIAN_IMAGE=$(CURDIR)/target/machine/small.qcow2 scripts/cargo-all test --test lab -- --ignored --nocapture remote::clouds

.PHONY: machine
machine: ## Run a guest under AppArmor, and back it up to NFS, on an emulated Debian machine, installed by hand as in docs/install.md; needs root. PROGRAMS=…
	scripts/packages
	$(if $(PROGRAMS),,scripts/cargo-all build)
	scripts/machine

.PHONY: machine-networks
machine-networks: ## Test tunnels with the kernel's WireGuard, and a guest on a VLAN, on an emulated Debian machine; needs root. PROGRAMS=…
	scripts/packages
	$(if $(PROGRAMS),,scripts/cargo-all build --bin 'novacron*' --test packets)
	scripts/machine-networks

.PHONY: machine-power
machine-power: ## Empty a libvirt host, power it off and wake it as in docs/power.md, on two emulated Debian machines; needs root. PROGRAMS=…
	scripts/packages
	$(if $(PROGRAMS),,scripts/cargo-all build)
	scripts/machine-power

.PHONY: debian
debian: ## Build a standard Debian 12 disk image from packages, boot it as a VM and connect over SSH; needs root.
	scripts/packages openssh-client
	scripts/cargo-all build
	lab/debian/build target/machine
	DEBIAN_IMAGE=$(CURDIR)/target/machine/debian.qcow2 scripts/cargo-all test --test lab -- --ignored --nocapture an_ordinary_debian

.PHONY: bench
bench: ## Compare the package's programs with etcd, Incus, virsh and the disk; writes docs/benchmarks.md. About 40 minutes after the build; real guests need root. ROWS=1,2 PROFILE=no
	scripts/packages
	scripts/peers
	scripts/release-build
	cargo build --profile quick --config profile.quick.opt-level=3 --config profile.quick.lto=false -p novacron-benchmarks -p novacron-lab
	cp target/quick/{benchmarks,novacron-driver-simulator,novacron-lab-{power,reaper,rpc-proxy,watchdog}} target/optimised/
	PATH="$(CURDIR)/target/peers/usr/bin:$$PATH" target/optimised/benchmarks $(if $(ROWS),--row $(ROWS)) --page docs/benchmarks.md --json docs/benchmarks.json

.PHONY: bench-growth
bench-growth: ## Measure scaling with nodes, VMs and network latency, and write docs/growth.md; the latency row needs root. About 15 minutes; ROWS=2 selects rows.
	scripts/packages
	cargo build --release -p novacron -p novacron-benchmarks
	target/release/benchmarks --growth $(if $(ROWS),--row $(ROWS)) --page docs/growth.md --json docs/growth.json

.PHONY: bench-entries
bench-entries: ## Check that no command's cost grows with the cluster, by applying each at 2,500 and at 20,000 VMs. About 5 minutes.
	cargo bench -p novacron-domain --bench entries

.PHONY: bench-networks
bench-networks: ## Measure networks across hosts beside a plain bridge, and a changed label among 10,000 VMs; needs root.
	scripts/packages
	cargo bench -p novacron-net --bench networks

# The built pages are committed, so that `cargo build` does not need Node.
.PHONY: web
web: ## Build the dashboard's pages into web/dist; needs Node 18 and npm.
	scripts/web build

.PHONY: web-check
web-check: ## Type-check the dashboard, and check that web/dist is up to date.
	scripts/web check

.PHONY: web-test
web-test: ## Test the dashboard in a browser against a cluster with simulated hosts; needs `scripts/cargo-all build` and Chromium. CHROMIUM=…
	scripts/web test

.PHONY: pictures
pictures: ## Take the README's pictures from the sample cluster; needs `scripts/cargo-all build`, Chromium and pngquant.
	scripts/web install
	scripts/offline node web/dev/pictures.mjs

.PHONY: web-guests
web-guests: ## Test a real VM in the dashboard: keyboard, screen, migration and rollback; needs root, Node 18, npm and Chromium. CHROMIUM=…
	scripts/packages
	scripts/web install
	scripts/cargo-all build
	scripts/cargo-all test --test lab -- --nocapture a_real_guest_is_used_in_the_dashboard

.PHONY: bench-web
bench-web: ## Measure the dashboard in Chromium, and write docs/dashboard-benchmarks.md. About 5 minutes; ROWS=1,2 selects rows. PROGRAM=…
	$(if $(PROGRAM),,cargo build --release -p novacron)
	NOVACRON=$(abspath $(or $(PROGRAM),target/release/novacron)) ROWS=$(ROWS) scripts/web bench

.PHONY: web-types
web-types: ## Regenerate the dashboard's types for the API's messages; needs `make build`.
	scripts/web types

.PHONY: check
check: ## Check formatting, systemd units and lints; changes nothing.
	cargo fmt --all --check
	scripts/units
	! command -v shellcheck >/dev/null || shellcheck -x .ci/run scripts/{build-costs,cargo-all,offline,plan,suite,suite-table,test,test-all,timed-rustc}
	scripts/cargo-all clippy --all-targets -- -D warnings

.PHONY: deny
deny: ## Check the licences, duplicates and sources of all dependencies; needs cargo-deny (cargo install --locked cargo-deny).
	cargo deny check licenses bans sources

.PHONY: fuzz
fuzz: ## Fuzz the whole API with generated requests (schemathesis); needs `make build`. EXAMPLES=150 SEED=…
	scripts/fuzz

.PHONY: fuzz-parsers
fuzz-parsers: ## Fuzz the file and text parsers from valid samples, guided by coverage (libFuzzer). MINUTES=5 each; TARGET=log
	scripts/fuzz-parsers $(TARGET)

.PHONY: fix
fix: ## Format the code.
	cargo fmt --all

.PHONY: snapshots
snapshots: ## Regenerate test snapshots and transcripts; review the diff.
	UPDATE=1 INSTA_UPDATE=always CASES_PERCENT=100 scripts/cargo-all test --test state_machine
	UPDATE=1 scripts/cargo-all test --test api reference

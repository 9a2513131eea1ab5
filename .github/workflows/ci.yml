# Runs .ci/run for each pull request, and for main.
name: ci
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  ci:
    runs-on: ubuntu-latest
    container:
      image: rust:bookworm
      # The labs need namespaces, loop devices and cgroups.
      options: --privileged --init --cgroupns=host --volume /dev:/dev
    timeout-minutes: 90
    # A new release of Rust brings new lints, which must not fail an unrelated change.
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@v4
        with:
          # Clippy checks the upgrade tests, which include the previous release's state machine.
          fetch-depth: 0
          persist-credentials: false
      - run: |
          git config --global --add safe.directory "$PWD"
          apt-get update && apt-get install -y --no-install-recommends python3-venv systemd
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: taiki-e/install-action@nextest
      - run: .ci/run

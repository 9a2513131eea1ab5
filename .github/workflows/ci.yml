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
    steps:
      - uses: actions/checkout@v4
        with:
          # Clippy checks the upgrade tests, which include the previous release's state machine.
          fetch-depth: 0
          persist-credentials: false
      - run: |
          git config --global --add safe.directory "$PWD"
          apt-get update && apt-get install -y --no-install-recommends nodejs npm python3-venv
      - uses: taiki-e/install-action@nextest
      - run: .ci/run

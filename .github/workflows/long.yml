# Runs the groups of `make long` side by side: each night, on request, and before a release.
name: long
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:
permissions:
  contents: read
jobs:
  groups:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - id: list
        run: echo "names=$(scripts/long --groups | jq --raw-input . | jq --slurp --compact-output .)" >>"$GITHUB_OUTPUT"
  long:
    needs: groups
    strategy:
      fail-fast: false
      matrix:
        group: ${{ fromJSON(needs.groups.outputs.names) }}
    runs-on: ubuntu-latest
    container:
      image: rust:bookworm
      # The labs need namespaces, loop devices and cgroups.
      options: --privileged --init --cgroupns=host --volume /dev:/dev
    timeout-minutes: 180
    env:
      CARGO_INCREMENTAL: 0
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build the previous release.
          fetch-depth: 0
          persist-credentials: false
      - run: |
          git config --global --add safe.directory "$PWD"
          apt-get update && apt-get install -y --no-install-recommends python3-venv
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: taiki-e/install-action@nextest
      - if: matrix.group == 'clients'
        uses: opentofu/setup-opentofu@v1
        with:
          tofu_wrapper: false
      - run: make long NAME=${{ matrix.group }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs-${{ matrix.group }}
          path: |
            target/nextest/
            target/failed-labs/

# Publishes a draft release for each tag such as v0.1.0. `make release` does all the work, so that it runs anywhere.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  long:
    uses: ./.github/workflows/long.yml
  release:
    needs: long
    runs-on: ubuntu-latest
    # Programs that are built on a newer Debian do not start on an older one.
    container: rust:bookworm
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: |
          git config --global --add safe.directory "$PWD"
          apt-get update && apt-get install -y --no-install-recommends libvirt-dev dpkg-dev jq gh
          rustup component add llvm-tools
      - run: make release
        env:
          TAG: ${{ github.ref_name }}
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --notes-file CHANGELOG.md target/release-files/*
        env:
          GH_TOKEN: ${{ github.token }}

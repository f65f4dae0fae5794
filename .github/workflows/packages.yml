# This workflow has not run on GitHub yet. Only actionlint has checked it.
# It keeps the release's folder with the run, and publishes nothing.
name: Packages

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The clients are also installed from git.
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: .ci/release --folder-only "${GITHUB_REF_NAME#v}" target/release
      - uses: actions/upload-artifact@v7
        with:
          name: tideline-${{ github.ref_name }}
          path: target/release
          if-no-files-found: error

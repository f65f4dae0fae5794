# This workflow has not run on GitHub yet. Only actionlint has checked it.
name: Gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: node:26-bookworm
      # Tests mount file systems, make network namespaces, and use IPv6 on loopback.
      options: --init --privileged --sysctl net.ipv6.conf.lo.disable_ipv6=0
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # Tests build earlier releases.
          persist-credentials: false
      - uses: ./.github/actions/tools
      - run: .ci/run

# This workflow has not run on GitHub yet. Only actionlint has checked it.
name: Long tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: .ci/long --list | jq -Rrn '"shards=\([inputs | split(":")[0]])"' >>"$GITHUB_OUTPUT"

  shard:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list.outputs.shards) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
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
      - run: .ci/long "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}

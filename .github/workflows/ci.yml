name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * 0'

permissions:
  contents: read

jobs:
  # Every change runs ".ci/run" without a tier. The other tiers run weekly.
  tiers:
    runs-on: ubuntu-24.04
    # The tests need Debian's packages, and create namespaces.
    container:
      image: debian:${{ matrix.debian }}
      options: --privileged --init --shm-size 2g
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
        tier: ${{ fromJSON(github.event_name == 'schedule' && '["slow", "system", "browser", "release", "extended", "kubernetes"]' || '[""]') }}
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates curl procps python3
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The upgrade tests build the earlier releases.
      - run: git config --global --add safe.directory "$PWD"
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - run: .ci/run ${{ matrix.tier }}
      - if: matrix.tier == 'release'
        uses: anchore/scan-action@v6
        with: {sbom: deploy/target/trestle.cdx.json, output-format: table}

  platforms:
    runs-on: ${{ matrix.host }}
    strategy:
      fail-fast: false
      matrix:
        host: [ubuntu-24.04, ubuntu-24.04-arm]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25, cache: maven}
      - run: .ci/run default

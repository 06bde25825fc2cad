name: Long tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        # The minutes apply to each random test. Eight of the other tests run one after the other.
        include:
          - filter: FullyQualifiedName~LedgerTests
            minutes: 60
          - filter: FullyQualifiedName!~LedgerTests
            minutes: 15
    runs-on: ubuntu-latest
    timeout-minutes: 300
    # The tests make network namespaces, mounts, containers and machines of their own.
    container:
      image: debian:trixie
      options: --privileged
    steps:
      - name: Install git
        run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates curl libicu76 bzip2
      # tests/run gets SeaweedFS from conda-forge.
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/checkout@v5
        with:
          # The tests of upgrades build the last release.
          fetch-depth: 0
      - name: Trust the checkout, which belongs to another user than the container's
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - run: tests/run -long '${{ matrix.filter }}'
        env:
          ACTORS_MINUTES: ${{ matrix.minutes }}

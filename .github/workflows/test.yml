name: Tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The tests make network namespaces, mounts and containers of their own.
    container:
      image: debian:trixie
      options: --privileged
    steps:
      - name: Install git
        run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates curl libicu76 bzip2
      - uses: actions/checkout@v5
        with:
          # The version of the package is the count of commits.
          fetch-depth: 0
      - uses: ./.github/actions/prepare-container
      - name: Look for packages with known vulnerabilities
        run: dotnet restore Actors.sln -p:NuGetAudit=true
      - run: bash .ci/run

  # README's command, for an ordinary user on a machine that has nothing else.
  newcomer:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    container:
      image: debian:trixie
      options: --init
    steps:
      - name: Install git
        run: apt-get update && apt-get install -y --no-install-recommends git ca-certificates curl libicu76
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - run: |
          useradd --create-home newcomer
          chown -R newcomer .
          runuser -u newcomer -- env -u CI HOME=/home/newcomer tests/run

  drivers:
    strategy:
      fail-fast: false
      matrix:
        include:
          - system: windows-latest
            absent: ""
          # There, tasks have neither terminals nor limits.
          - system: macos-latest
            absent: A_command_with_a_terminal_sees_its_size_and_every_change_of_it A_task_gets_no_more_memory_than_it_has_reserved
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - run: dotnet run --project tests/Actors.DriverRun -c Release -- ${{ matrix.absent }}
      - run: dotnet publish src/Actors.Cli -c Release -o artifacts/pbm
      - name: Let a client join an encrypted region
        shell: bash
        run: tests/Actors.Windows.Tests/join-encrypted-region "$PWD/artifacts/pbm/pbm" "$PWD/artifacts/pbm/pbm"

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
      # tests/run gets Nomad, actionlint and SeaweedFS from conda-forge. With CI=true, a test that lacks its program fails.
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/checkout@v5
        with:
          # The test of upgrades builds the last release.
          fetch-depth: 0
      - name: Trust the checkout, which belongs to another user than the container's
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      # With cgroup v2, a group that has processes cannot give its controllers to the containers below it.
      - name: Move the processes of this container out of its root control group
        run: |
          cd /sys/fs/cgroup
          [ -e cgroup.controllers ] || exit 0
          mkdir -p init
          for attempt in 1 2 3 4 5; do
            for process in $(cat cgroup.procs); do echo "$process" >init/cgroup.procs 2>/dev/null || true; done
            sed 's/[^ ]*/+&/g' cgroup.controllers >cgroup.subtree_control && exit 0
            echo "Attempt $attempt failed"
          done
          exit 1
      - name: Look for packages with known vulnerabilities
        run: dotnet restore Actors.sln -p:NuGetAudit=true
      - run: tests/run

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

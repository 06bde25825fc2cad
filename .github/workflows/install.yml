name: Installation

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  install:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest, ubuntu-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 40
    defaults:
      run:
        shell: pwsh
    steps:
      - uses: actions/checkout@v5
        with:
          # The version is the count of commits.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - run: dotnet run src/install.cs
      - name: Install over the first installation
        run: dotnet run src/install.cs
      - run: Join-Path $HOME .dotnet tools >> $env:GITHUB_PATH
      - run: pbm version
      - name: Complete a command
        run: |
          pbm completion powershell | Out-String | Invoke-Expression
          if ((TabExpansion2 'pbm quick' 9).CompletionMatches[0].CompletionText -ne 'quickstart') { exit 1 }
      - name: Detect the settings of a new application
        working-directory: ${{ runner.temp }}
        run: |
          $PSNativeCommandUseErrorActionPreference = $true
          dotnet new web -o visits
          pbm init -url https://visits.example.com visits
          pbm validate visits/deploy.hcl
      - run: ./build.ps1 -Target pack

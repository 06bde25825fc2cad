name: Release

# This tag makes a release with all packages and their checksums: git tag "v$(src/packaging/build version)"
on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-latest
    # The native pbm needs a C library that is as new as that of its build.
    container: ubuntu:22.04
    steps:
      - name: Install the tools of the build
        run: apt-get update && apt-get install -y --no-install-recommends git gh ca-certificates curl libicu70 gcc libc6-dev xz-utils zip
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - name: Trust the checkout, which belongs to another user than the container's
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 10.0.x
      - name: Compare the tag with the version
        run: test "$GITHUB_REF_NAME" = "v$(src/packaging/build version)"
      - name: Build the packages
        env:
          # From there, "pbm machine init" takes the Debian package of its own version.
          ACTORS_RELEASE_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
        run: |
          src/packaging/build native
          tar -C "$RUNNER_TEMP" -xf artifacts/pbm_*_linux-x64.tar.xz
          NativeProgram=$RUNNER_TEMP/pbm src/packaging/build deb artifacts amd64
          src/packaging/build deb artifacts arm64
          NativeProgram=$RUNNER_TEMP/pbm src/packaging/build image
          src/packaging/build zip
          NativeProgram=$RUNNER_TEMP/pbm src/packaging/build nuget
          for runtime in win-x64 osx-arm64 linux-x64 linux-arm64; do
            dotnet publish src/Actors.Cli -c Release -r "$runtime" --self-contained true -o "artifacts/pbm-$runtime"
            tar -C artifacts -czf "artifacts/pbm-$runtime.tar.gz" "pbm-$runtime"
            rm -r "artifacts/pbm-$runtime"
          done
      - name: Attach them to a release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          mv artifacts/packages/* artifacts/
          rmdir artifacts/packages
          cd artifacts
          sha256sum -- * > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --generate-notes -- *

# Part of tests/run: builds the projects, and the packages and releases that their tests use.

# The tests of upgrades begin with this release.
release=29e8d244
export ACTORS_WINDOWS=$work/windows ACTORS_RELEASED_PBM=$cache/pbm-$release/pbm.dll ACTORS_RELEASED_DEB=$cache/actors-$release.deb

# With these settings of its runtime, the compiler needs a third less processor time.
mapfile -t compiler_settings <src/packaging/compiler.env
compiling=(env "${compiler_settings[@]}")
packing=("${compiling[@]}" MSBUILDDISABLENODEREUSE=1 ${editing:+RunAnalyzers=false})

# Starts the build in the background.
start_build() {
  local target=Actors.sln options=(-nodeReuse:false)
  if [ -n "$editing" ]; then
    target=${projects[0]} options=()
    assets=$(dirname "$target")/obj/project.assets.json
    [ -e "$assets" ] && [ -z "$(find ./*.props src/*/*.csproj tests/*/*.csproj -newer "$assets")" ] && options+=(--no-restore)
  elif [ "$tier" != system ] || [ -n "$name_part" ]; then
    local list
    list=$(printf '"%s",' "${projects[@]}")
    target=artifacts/chosen.slnf
    echo "{ \"solution\": { \"path\": \"../Actors.sln\", \"projects\": [${list%,}] } }" >"$target"
  fi

  # The analyzers take minutes. In CI they run in the first tier, so that the second one need not compile again.
  if [ -n "$editing" ] || [[ $tier == sdk && ${CI:-} != true ]]; then options+=(-p:RunAnalyzers=false); fi

  # A person who waits for minutes sees each project when it is compiled.
  if [ -n "$editing" ] || [ "${CI:-}" = true ]; then options+=(-v quiet); fi
  "${compiling[@]}" dotnet build "$target" -c Release --nologo "${options[@]}" &
  workers=$!
}

needs_history() { [ "$tier" = long ] && is_chosen Cluster && [ ! -e "$ACTORS_RELEASED_PBM" ]; }

# The native pbm costs more to compile than it saves in the system tests, so only the long tests get it.
if [[ $tier == @(long|all) ]]; then package_kind=native; else package_kind=managed; fi

# The package is kept until its sources change, so that the parts of the long tests can run one by one.
name_package() {
  local digest
  digest=$(git ls-files -z --cached --others --exclude-standard src hocon samples '*.props' ':!*.md' | xargs -0 sha256sum 2>&1 | sha256sum)
  echo "$root/artifacts/test-package/$package_kind/${digest:0:12}/actors.deb"
}

build_package() {
  if [ -e "$ACTORS_DEB" ] && [ -e .git ]; then
    dpkg-deb -x "$ACTORS_DEB" "$work/package"
    return
  fi
  rm -rf "artifacts/test-package/$package_kind"
  mkdir -p "$(dirname "$ACTORS_DEB")"
  say "building the Debian package"
  local built=src/Actors.Cli/bin/Release/net10.0 libraries
  libraries=$cache/libraries-$({ dotnet --version; cat $built/pbm.deps.json src/Actors.Cli/*.{csproj,props}; } | sha256sum | cut -c1-12)
  "${packing[@]}" DPKG_DEB_COMPRESSOR_TYPE=none CompiledLibraries="$libraries" PackageKind=$package_kind src/packaging/build deb "$work/deb" &&
    mv "$work"/deb/*.deb "$ACTORS_DEB.new" && mv "$ACTORS_DEB.new" "$ACTORS_DEB" && dpkg-deb -x "$ACTORS_DEB" "$work/package" || return
  [ ! -d "$libraries" ] || return 0
  mkdir -p "$libraries.new" &&
    find $built -maxdepth 1 -name '*.dll' ! -name 'Actors.*' ! -name pbm.dll -printf '%f\n' |
    (cd "$work/package/usr/lib/actors" && while read -r file; do [ ! -e "$file" ] || cp "$file" "$libraries.new" || exit; done) &&
    mv -T "$libraries.new" "$libraries"
}

build_for_windows() {
  say "building for Windows"
  "${packing[@]}" PublishReadyToRun=false ZIPOPT=-0 src/packaging/build zip "$ACTORS_WINDOWS" &&
    "${packing[@]}" dotnet publish tests/Actors.DriverRun -c Release -r win-x64 --self-contained -o "$ACTORS_WINDOWS/run" --nologo -v quiet
}

build_release() {
  say "building release $release"
  mkdir "$work/release" && git archive "$release" | tar -x -C "$work/release" &&
    "${packing[@]}" dotnet publish "$work/release/src/Actors.Cli" -c Release -o "$work/release/out" --nologo -v quiet -maxCpuCount:1 -p:RunAnalyzers=false &&
    mv -T "$work/release/out" "$cache/pbm-$release"
}

# The script of the release reads its changelog from git.
build_released_package() {
  say "building the Debian package of release $release"
  mkdir "$work/released" && git archive "$release" | tar -x -C "$work/released" &&
    "${packing[@]}" GIT_DIR="$(git rev-parse --absolute-git-dir)" RunAnalyzers=false DPKG_DEB_COMPRESSOR_LEVEL=1 \
      "$work/released/src/packaging/build" deb "$work/released/out" &&
    mv "$work"/released/out/*.deb "$ACTORS_RELEASED_DEB.new" && mv "$ACTORS_RELEASED_DEB.new" "$ACTORS_RELEASED_DEB"
}

# Builds the package if the chosen tests need it, and tells them where it is.
provide_package() {
  if is_chosen Machines || has_long_test Machines || [ "$tier" = long ] || { is_chosen Cli && [ -z "$editing" ]; }; then
    ACTORS_DEB=$(name_package)
    export ACTORS_DEB
    build_package || give_up "Cannot build the Debian package."

    # The tests start hundreds of agents. Those of the package are compiled ahead of time, and start with half of the processor time.
    # Commands use its native pbm, if it has one.
    export ACTORS_PBM=$work/package/usr/lib/actors/pbm.dll
  fi
}

provide_other_builds() {
  local no_release="Cannot build release $release, which needs the history of the repository."
  if [ ! -e "$ACTORS_RELEASED_PBM" ] && [ "$tier" = long ] && { is_chosen Cluster || has_long_test Upgrades || has_long_test Databases.DatabaseLedgerTests; }; then
    build_release || give_up "$no_release"
  fi
  if has_long_test Machines.MachineUpgradeTests && [ ! -e "$ACTORS_RELEASED_DEB" ]; then build_released_package || give_up "$no_release"; fi
  if is_chosen Windows; then build_for_windows || give_up "Cannot build the programs for Windows."; fi
}

#!/usr/bin/env bash
# record-api.sh CHECKOUT: writes what a release promises to programs (PublicAPI.Shipped.txt). CHECKOUT is a built copy of the release's source.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cd "$1/src"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The analyzer reports the members that its lists lack. So with empty lists, it reports all.
for list in */PublicAPI.Shipped.txt; do
  project=$(dirname "$list")
  echo '#nullable enable' >"$list"
  : >"$project/PublicAPI.Unshipped.txt"
  dotnet build "$project" -c Release --nologo -v quiet -p:BuildProjectReferences=false \
    -p:RunAnalyzers=true -p:RecordPublicApi=true "-p:ErrorLog=$work/$project.sarif%2Cversion=2.1" >"$work/log" || { grep error "$work/log"; exit 1; }
done
python3 "$here/freeze-api.py" "$work" .. "$here/../../src"

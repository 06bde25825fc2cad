#!/usr/bin/env bash
# record-api.sh [PROJECT ...]: adds the public members of the published libraries to what releases have promised (PublicAPI.Shipped.txt).
set -euo pipefail
cd "$(dirname "$0")/../../src"
[ $# -gt 0 ] || set -- $(grep -l '<IsPackable>true' */*.csproj | xargs grep -L '<PackAsTool>true' | xargs dirname)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for project; do
  # The analyzer reports only members that neither list has, so the unshipped ones move first.
  python3 - "$project" <<'PYTHON'
import pathlib, sys
shipped, unshipped = (pathlib.Path(sys.argv[1], f'PublicAPI.{name}.txt') for name in ('Shipped', 'Unshipped'))
lines = {line for file in (shipped, unshipped) if file.exists() for line in file.read_text().splitlines() if line}
members = [line for line in lines if not line.startswith(('#', '*REMOVED*')) and '*REMOVED*' + line not in lines]
shipped.write_text('\n'.join(['#nullable enable', *sorted(members)]) + '\n')
unshipped.write_text('')
PYTHON
  dotnet build "$project" -c Release --nologo -v quiet -p:BuildProjectReferences=false \
    -p:RunAnalyzers=true -p:RecordPublicApi=true "-p:ErrorLog=$work/$project.sarif%2Cversion=2.1" >"$work/log" || { grep error "$work/log"; exit 1; }
  python3 - "$project" "$work/$project.sarif" <<'PYTHON'
import json, os, re, sys
project, log = sys.argv[1:]
file = project + '/PublicAPI.Shipped.txt'
members = set(open(file).read().splitlines()[1:])
for result in json.load(open(log, encoding='utf-8-sig'))['runs'][0]['results']:
    if result['ruleId'] != 'RS0016' or '/obj/' in result['locations'][0]['physicalLocation']['artifactLocation']['uri']:
        continue  # Generated code follows from the rest.
    member = result['properties']['customProperties']['APIName']
    folder = re.search(re.escape(project) + r'\.(\w+)', member)
    if re.search(r'operator [!=]=\(|\.Equals\(|\.GetHashCode\(\)|\.ToString\(\) -> string!$', member):
        continue  # Every record has them.
    if project == 'Actors.Drivers' and folder[1] != 'Config' and os.path.isdir(f'{project}/{folder[1]}'):
        continue  # The drivers themselves; plugins need the interfaces.
    members.add(member)
open(file, 'w').write('\n'.join(['#nullable enable', *sorted(members)]) + '\n')
print(file, len(members))
PYTHON
done

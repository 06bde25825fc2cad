"""freeze-api.py REPORTS RELEASE TARGET: lists the public members that users of a release can reach. record-api.sh calls it.

The packages that users refer to are frozen whole. Of the libraries below them, only the types are frozen that these packages,
the messages of services, the manual or the samples lead to.
"""
import json
import pathlib
import re
import sys

PACKAGES = {'Actors.Sdk', 'Actors.Akka', 'Actors.Aspire', 'Actors.Plugins'}
# Programs use these, although no signature names them.
IMPLIED = {'DriverException', 'ICommandReply', 'IQueryAnswer'}
QUALIFIED_NAME = re.compile(r'\w+(?:\.\w+)+')
MEMBER_OF_EVERY_RECORD = re.compile(r'operator [!=]=\(|\.Equals\(|\.GetHashCode\(\)|\.ToString\(\) -> string!$')
reports, release, target = map(pathlib.Path, sys.argv[1:])


def read_members(report):
    for result in json.loads(report.read_text(encoding='utf-8-sig'))['runs'][0]['results']:
        if result['ruleId'] != 'RS0016':
            continue
        is_generated = '/obj/' in result['locations'][0]['physicalLocation']['artifactLocation']['uri']
        member = result['properties']['customProperties']['APIName']
        if not is_generated and not MEMBER_OF_EVERY_RECORD.search(member):
            yield member


def read_files(pattern):
    files = [file for file in release.glob(pattern) if not {'bin', 'obj'} & set(file.parts)]
    return '\n'.join(file.read_text() for file in files)


def find_shown_words():
    """The words in the C# code of the manual and the samples, and the names of the messages that services exchange."""
    pages = read_files('src/docs/*.md') + read_files('samples/**/README.md')
    package_pages = ''.join(read_files(f'src/{package}/README.md') for package in PACKAGES)
    gateway = read_files('src/Actors.Server/Gateway/RegionGateway.cs')
    contracts = read_files('src/Actors.Contracts/**/*.cs')
    texts = [
        read_files('samples/**/*.cs'),
        *re.findall(r'```csharp(.*?)```', pages + package_pages, re.S),
        *re.findall(r'`([^`\n]+)`', package_pages),
        re.search(r'bool IsForServices\(.*?\};', gateway, re.S)[0],
        *re.findall(r'record (\w+)[^;{]*?: (?:RegionQuery|IQueryAnswer|ICommandReply)', contracts),
    ]
    return set(re.findall(r'\w+', ' '.join(texts)))


def find_type(name):
    """The type that a qualified name means or is a member of, or None if it is in no published library."""
    while name and name not in types:
        name = name.rpartition('.')[0]
    return name or None


def find_owner(member):
    return find_type(QUALIFIED_NAME.search(member)[0])


members = {report.stem: set(read_members(report)) for report in reports.glob('*.sarif')}
everything = set().union(*members.values())
types = {QUALIFIED_NAME.search(member)[0] for member in everything if re.fullmatch(r'~?[\w.]+(<[\w, ]+>)?', member)}
mentions = {name: set() for name in types}
for member in everything:
    mentions.setdefault(find_owner(member), set()).update(map(find_type, QUALIFIED_NAME.findall(member)))

shown = find_shown_words() | IMPLIED
pending = {name for name in types if name.rpartition('.')[2] in shown}
pending |= {find_owner(member) for package in PACKAGES for member in members[package]}
reached = set()
while pending:
    reached |= pending
    pending = set().union(*(mentions[name] for name in pending)) - reached - {None}

for project, found in sorted(members.items()):
    frozen = sorted(member for member in found if find_owner(member) in reached)
    (target / project / 'PublicAPI.Shipped.txt').write_text('\n'.join(['#nullable enable', *frozen]) + '\n')
    (target / project / 'PublicAPI.Unshipped.txt').write_text('')
    print(f'{project}: {len(frozen)} of {len(found)} members')

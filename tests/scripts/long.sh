# Part of tests/run: divides the long tests into parts, and remembers which have passed.
# shellcheck shell=bash disable=SC2034,SC2154 # It shares its variables with tests/run.

long_project=Actors.Long.Tests
passed_parts=$root/artifacts/test-results/long/passed

# The names of the chosen tests of the long project.
long_tests=

read_parts_file() { grep -v '^#' tests/long-parts; }

# The long tests of every other project are one part, such as "cluster".
part_of_project() { basename "$1" .Tests.csproj | sed 's/^Actors\.//' | tr '[:upper:]' '[:lower:]'; }

list_parts() {
  local project
  read_parts_file | cut -d ' ' -f 1
  for project in tests/*.Tests/*.csproj; do
    [[ $project != *"$long_project"* ]] && declares "$project" 'Need\.Night' && part_of_project "$project"
  done
}

find_pass() { grep "^$1 " "$passed_parts" 2>/dev/null; }

print_parts() {
  local part duration commit result
  for part in $(list_parts); do
    read -r _ duration commit < <(find_pass "$part")
    result=${duration:+passed in $duration at $commit}
    printf '%-18s%s\n' "$part" "${result:-not passed yet}"
  done
}

# Sets parts and test_filter from the arguments of -long.
choose_parts() {
  local all part
  all=$(list_parts)
  if [ $# = 0 ]; then
    rm -f "$passed_parts"
    parts=$all
  elif [ "$*" = -resume ]; then
    parts=$(for part in $all; do find_pass "$part" >/dev/null || echo "$part"; done)
    [ -n "$parts" ] || { printf 'All parts have passed. To begin again: tests/run -long\n0 passed, 0 failed\n'; exit; }
  elif [ $# = 1 ] && ! grep -qxF -e "$1" <<<"$all"; then
    parts=$all test_filter=$1
  else
    for part; do grep -qxF -e "$part" <<<"$all" || give_up "There is no part \"$part\". To see them: tests/run -long -list"; done
    parts=$(printf '%s\n' "$@")
  fi
}
is_chosen_part() { grep -qxF -e "$1" <<<"$parts"; }

has_chosen_part() {
  if [[ $1 == *"$long_project"* ]]; then
    is_chosen_part "$(read_parts_file | cut -d ' ' -f 1)"
  else
    is_chosen_part "$(part_of_project "$1")"
  fi
}

list_tests() { dotnet test "tests/$1/bin/Release/net10.0/$1.dll" --list-tests "${selection[@]}"; }

# Adds a run for each chosen part that has one of these tests.
add_parts_of_long_project() {
  local remaining=$1 not_earlier='' part words texts matched filter
  while read -r part words; do
    read -ra texts <<<"$words"
    matched=$(grep -F "${texts[@]/#/-e}" <<<"$remaining")
    remaining=$(grep -vF "${texts[@]/#/-e}" <<<"$remaining")
    if [ -n "$matched" ] && is_chosen_part "$part"; then
      filter=$(printf '|FullyQualifiedName~%s' "${texts[@]}")
      add_run "$part" $long_project "(${filter:1})$not_earlier"
      long_tests+=$matched
    fi
    not_earlier+=$(printf '&FullyQualifiedName!~%s' "${texts[@]}")
  done < <(read_parts_file)
  [ -z "$remaining" ] || give_up "These tests belong to no part of tests/long-parts:$remaining"
}

# Also drops the projects without a chosen test, so that nothing is built for them.
list_long_runs() {
  local project name listed tests kept=()
  for project in "${projects[@]}"; do
    name=$(basename "$project" .csproj)
    listed=$(list_tests "$name") || give_up "$listed"
    tests=$(grep '^    Actors\.' <<<"$listed") || continue
    kept+=("$project")
    if [ "$name" = $long_project ]; then add_parts_of_long_project "$tests"; else add_run "$(part_of_project "$project")" "$name"; fi
  done
  [ ${#runs[@]} -gt 0 ] || give_up "No part or long test matches \"$test_filter\". To see the parts: tests/run -long -list"
  projects=("${kept[@]}")
}
has_long_test() { [[ $long_tests == *"$long_project.$1."* ]]; }

# A part counts as passed when all of its tests have run and passed.
record_part() {
  local part=$1
  [ -z "$test_filter" ] || return 0
  (
    flock 9
    touch "$passed_parts"
    sed -i "/^$part /d" "$passed_parts"
    [ "$(<"$work/$part.code")" = 0 ] && [ "$(count "$part" passed)" = "$(count "$part" total)" ] || exit 0
    echo "$part $(clock "$(<"$work/$part.seconds")") $(git describe --always --dirty)" >>"$passed_parts"
  ) 9<"$results"
}

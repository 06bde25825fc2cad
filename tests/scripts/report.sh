# Part of tests/run: adds up and prints the results.

passed=0 failed=0 skipped=0
other_failures=()
ticks_at_start=$(head -n 1 /proc/stat 2>/dev/null)

# A number from the results of a run: count RUN passed|failed|total|executed.
count() { grep -o '<Counters [^>]*' "$results/$1.trx" 2>/dev/null | head -n 1 | sed -n "s/.* $2=\"\([0-9]*\)\".*/\1/p"; }

print_results() {
  say "times"
  files=() logs=()
  for name in "${runs[@]}"; do
    code=$(cat "$work/$name.code")
    p=$(count "$name" passed) f=$(count "$name" failed) t=$(count "$name" total) e=$(count "$name" executed)
    p=${p:-0} f=${f:-0} s=$((${t:-0} - ${e:-0}))
    # A run that broke off, or ran nothing, is a failure even where no test says so.
    if [ "$code" -ne 0 ] && [ "$f" -eq 0 ]; then
      f=1
      other_failures+=("$name ran no test, or broke off with exit code $code.")
    fi
    printf '%8s  %-24s %4d passed, %d failed\n' "$(clock "$(cat "$work/$name.seconds")")" "$name" "$p" "$f"
    passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
    logs+=("$work/$name.log")
    [ ! -e "$results/$name.trx" ] || files+=("$results/$name.trx")
  done

  if [ -z "$editing" ] && [ ${#files[@]} -gt 0 ]; then
    printf '\nThe slowest tests:\n'
    sed -n 's/.*<UnitTestResult .* testName="Actors\.\([^"]*\)".* duration="\([0-9:]*\).*/\2  \1/p' "${files[@]}" | sort -r | sed -n 's/&quot;/"/g; 1,10p' | cut -c1-180
  fi

  # Each project printed its failures when it ended, which may be half an hour ago.
  if [ "$failed" -gt 0 ] && [ -z "$editing" ]; then
    printf '\nFailed:\n'
    grep -h -A $((failed > 4 ? 8 : 72 / failed)) '^  Failed ' "${logs[@]}" | cut -c1-300
  fi

  if [ "$skipped" -gt 0 ]; then
    printf '\nSkipped:\n'
    sed -n '/<UnitTestResult .*outcome="NotExecuted"/,/<\/UnitTestResult>/ { s/.* testName="\([^"]*\)".*/\1/p; s/.*<Message>\([^<]*\).*/    \1/p }' "${files[@]}"
    if [ "${CI:-}" = true ]; then
      echo "With CI=true, a skipped test counts as failed."
      failed=$((failed + skipped)) skipped=0
    fi
  fi

  # Few lines, because a CI service may show only the end.
  if [ "$failed" -gt 0 ] && [ -z "$editing" ]; then
    printf '\nIn short:\n'
    awk -v most=$((failed > 6 ? 1 : 18 / failed - 2)) '
      /^  Failed / { print; lines = 0; part = "message"; next }
      /^  Stack Trace:/ { part = "stack"; next }
      part == "message" && !/Error Message:/ && lines++ < most
      part == "stack" && /\.Tests\/.*:line / { sub(/.* in /, "   at "); print; part = "" }' "${logs[@]}" | cut -c1-300
    [ ${#other_failures[@]} = 0 ] || printf '  %s\n' "${other_failures[@]}"
  fi
}

print_costliest_classes() {
  [ "$tier" = system ] || return 0
  cat "$work"/meter/*.times 2>/dev/null | sort -rn >"$results/processor-times.txt"
  printf '\nThe classes that cost most, without their containers (all are in %s):\n' "${results#"$root/"}/processor-times.txt"
  awk 'NR <= 10 { printf "%5d CPU seconds in %4d s  %s\n", $1, $2, $3 }' "$results/processor-times.txt"
}

# A virtual machine whose host is busy, or whose disk is slow, makes servers miss their deadlines.
print_machine_load() {
  [ -n "$ticks_at_start" ] && [ -z "$editing" ] || return 0
  local model
  model=$(sed -n '/^model name/ { s/.*: //p; q }' /proc/cpuinfo)
  printf '\nTime of the %d cores%s: ' "$(nproc)" "${model:+ ($model)}"
  awk -v start="$ticks_at_start" '/^cpu / {
    split(start, before)
    for (field = 2; field <= 9; field++) { ticks[field] = $field - before[field]; percent += ticks[field] / 100 }
    printf "%d%% idle, %d%% waiting for disks, %d%% taken by the host\n", ticks[5] / percent, ticks[6] / percent, ticks[9] / percent
  }' /proc/stat
}

print_what_was_left_out() {
  [[ $tier == @(sdk|system) ]] || return 0
  printf '\nLeft out:\n'
  [ "$tier" = system ] || cat <<'TEXT'
  tests/run -system   The tests that need root, containers, other programs or more time, with the analyzers and the check of the layout.
                      It needs root, and installs Docker, PostgreSQL, Chromium and more with apt.
TEXT
  echo "  tests/run -long     Variants of the journeys, random faults, upgrades, the native pbm and Windows, which take hours. It needs the same as -system."
}

# Shell functions that every script here shares. Source it; it changes to the top of the repository.

TOP=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$TOP" || exit 1

# Compilers and tests use this many processes at once.
JOBS=${JOBS:-$(nproc 2>/dev/null || echo 1)}

say() { printf '%s\n' "$*" >&2; }

die() {
  say "$(basename "$0"): $*"
  exit 1
}

# build_folder PRESET: prints the folder of a preset's build.
build_folder() {
  case $1 in
    release | quick) echo build ;;
    *) echo "build-$1" ;;
  esac
}

# present_preset: prints the preset for work that doesn't depend on speed. That is quick, unless the folder build is
# optimised already: it would take long to replace that, and a benchmark would then find slower programs.
present_preset() {
  if grep -qsx 'CMAKE_BUILD_TYPE:.*=Release' build/CMakeCache.txt; then echo release; else echo quick; fi
}

# shipped_preset: prints the preset for programs that go into a package or an image. They must run with Debian's C++
# library, and those of a newer compiler need a newer one.
shipped_preset() {
  if [ "$(command -v "${CXX:-c++}")" -ef /usr/bin/g++ ]; then echo release; else echo debian; fi
}

# configure_and_build PRESET [TARGET...]: builds the targets, or all if none is named. CMAKE_FLAGS are passed to cmake.
# With NINJA_FLAGS=--quiet it prints the progress and the time left in place of each step.
configure_and_build() {
  local preset=$1 folder
  shift
  folder=$(build_folder "$preset")
  [[ -f $folder/build.ninja && -z ${CMAKE_FLAGS-} && ($folder != build || $preset == "$(present_preset)") ]] ||
    cmake --preset "$preset" ${CMAKE_FLAGS-} >"$folder.configure.log" 2>&1 || {
    cat "$folder.configure.log" >&2
    die "cmake could not configure; scripts/setup installs what the build needs"
  }
  grep -s '^Henge: ' "$folder.configure.log" >&2 || true
  rm -f "$folder.configure.log"
  if [ "${NINJA_FLAGS-}" = --quiet ]; then
    python3 -B scripts/lib/build_progress.py "$folder" "$JOBS" "$@"
  else
    ninja -C "$folder" -j "$JOBS" ${NINJA_FLAGS-} "$@"
  fi
}

# stage NAME COMMAND...: runs a command, keeps its time and result for stage_summary, and returns even if it failed.
STAGE_ROWS=()
STAGE_FAILED=0
stage() {
  local name=$1 begun=$SECONDS verdict=ok
  shift
  say "=== $name"
  # A subshell with its own errexit: a command that fails in the middle of a stage fails the stage.
  set +e
  (set -e; "$@")
  local status=$?
  set -e
  if [ $status -ne 0 ]; then
    verdict="FAILED ($status)"
    STAGE_FAILED=1
  fi
  STAGE_ROWS+=("$(printf '%-28s %6d s  %s' "$name" $((SECONDS - begun)) "$verdict")")
  say "=== $name: $verdict after $((SECONDS - begun)) s"
}

stage_summary() {
  say ""
  say "stages:"
  printf '  %s\n' "${STAGE_ROWS[@]}" >&2
  printf '  %-28s %6d s\n' total "$SECONDS" >&2
}

# failed_tests LOG: repeats the output of each failed test of a ctest log, so that it stands at the end.
failed_tests() {
  awk '/^ *[0-9]+\/[0-9]+ Test +#|^ +Start +[0-9]+:|^[0-9]+% tests passed/ { shown = 0 }
       /\*\*\*/ && !/\*\*\*Skipped/ { shown = 120 }
       shown-- > 0 { print "    " substr($0, 1, 300) }' "$1"
}

# test_summary LOG: the counts and the time of a ctest log, and the tests that failed or did not run.
test_summary() {
  grep -E '^[0-9]+% tests passed|^Total Test time|^No tests|^The following tests|^\s+[0-9]+ - ' "$1" || tail -n 5 "$1"
}

# failed_seeds LOG: repeats what the simulator found in each seed, and the hazards that a sweep did not reach.
failed_seeds() {
  awk -v max=40 '
    function show(line) { if (++lines <= max) print "    " substr(line, 1, 300) }
    /^seed [0-9]+: [0-9]+ violation/ { found = 1 }
    (found && !/^  options: /) || /^seed [0-9]+: not deterministic/ { show($0) }
    /^  reproduce: / { found = 0 }
    $1 ~ /^H[0-9]+$/ && $3 == "0" { missed[++marks] = $0 }
    /^[0-9]+ hazards were not reached/ { for (i = 1; i <= marks; ++i) show(missed[i]) }
    END { if (lines > max) print "    and " lines - max " more lines, in the output of the stage" }' "$1"
}

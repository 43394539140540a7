#!/usr/bin/env bash
# Installs what is missing, builds everything and runs the tests. Ends with the time of each phase, the slowest tests
# and all that was skipped. The exit code is ctest's.
#
#   scripts/test.sh                          the unit, simulation, integration and interop tests
#   scripts/test.sh --all                    also those with builds of their own (label `full`): clang-tidy, fuzz
#                                            targets, sanitizers, earlier releases, Go's clients, a project that
#                                            fetches the library
#   scripts/test.sh --preset asan|tsan       unit, simulation and integration tests under sanitizers
#   scripts/test.sh [...] CTEST_ARGUMENT...  such as -R unit-tree, or -j2; a test that is named runs without --all too
#
# With CI=true, a skip fails the run unless test/allowed_skips.txt gives its reason.
set -euo pipefail

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
preset=test
runs_all=false
has_selection=false
for_ctest=()
while [ $# -gt 0 ]; do
    case $1 in
    --all) runs_all=true ;;
    --preset)
        preset=${2:-}
        [ $# -lt 2 ] || shift
        ;;
    -h | --help)
        sed -n '2,/^set /s/^# \?//p' "${BASH_SOURCE[0]}"
        exit
        ;;
    -R* | -L | --tests-regex* | --label-regex*)
        has_selection=true
        for_ctest+=("$1")
        ;;
    *) for_ctest+=("$1") ;;
    esac
    shift
done

options=(--no-tests=error)
case $preset in
test | dev) ;;
asan | tsan) options+=(--label-regex '^(unit|simulation|integration)$') ;;
*)
    echo "$0: unknown preset '$preset', expected test, dev, asan or tsan" >&2
    exit 2
    ;;
esac
if ! $runs_all && ! $has_selection; then
    options+=(--label-exclude '^full$')
fi
if $runs_all; then
    options+=(--parallel 4) # fewer than the preset's six, because the further builds use the cores too
fi

report=(/usr/bin/python3 -B "$root/scripts/test_report.py")
if [ "${CI:-}" = true ]; then
    report+=(--allowed "$root/test/allowed_skips.txt")
fi
# All that is drawn at random is drawn from this, so that a failure can be repeated.
export CONCLAVE_TEST_SEED=${CONCLAVE_TEST_SEED:-$((RANDOM + 1))}
echo "CONCLAVE_TEST_SEED=$CONCLAVE_TEST_SEED"

# phase NAME COMMAND...
phase() {
    local began=$EPOCHSECONDS code=0
    "${@:2}" || code=$?
    report+=(--phase "$1" $((EPOCHSECONDS - began)))
    return $code
}

cd "$root" # presets are looked up in the working directory
phase packages scripts/install-dependencies.sh
# Debian's Go is too old for etcd's client. Without Go and micromamba, the tests that need Go report a skip.
own_go=${XDG_CACHE_HOME:-$HOME/.cache}/conclave/go-toolchain
PATH=$PATH:/usr/local/go/bin:$own_go/bin
if $runs_all && ! command -v go >/dev/null && command -v micromamba >/dev/null; then
    phase go micromamba create --yes --quiet --prefix "$own_go" --channel conda-forge 'go-nocgo>=1.26'
fi
phase configuration cmake --preset "$preset"
phase build cmake --build --preset "$preset"

results=$root/build/$preset/results
rm -f "$results.xml"
code=0
phase tests ctest --preset "$preset" "${options[@]}" --output-junit "$results.xml" \
    --test-output-size-passed 10000000 "${for_ctest[@]}" || code=$?
if [ -f "$results.xml" ]; then # ctest -N writes none
    "${report[@]}" "$results.xml" || [ $code -ne 0 ] || code=1
fi
exit $code

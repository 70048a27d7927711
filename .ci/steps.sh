# shellcheck shell=bash
# The steps of .ci/run and .ci/long. A script lists its steps in its header, as `#   NAME  description`, defines a function
# `step_NAME` for each, and ends with `run_steps "$@"`.

header=$(sed -n '2,/^[^#]/s/^# \?//p' "$0")
cd "$(dirname "$0")/.." || exit
export CI=true CARGO_TERM_COLOR=never

# Runs the named steps, or all in the order of the header, and stops at the first that fails. Each has a shell of its own, and
# an empty directory in $out.
run_steps() {
  local steps step scratch TIMEFORMAT
  mapfile -t steps < <(sed -n 's/^  \([a-z_]\+\)  .*/\1/p' <<< "$header")
  for step; do
    if [[ $step == --help || $step == -h ]]; then
      echo "$header"
      return
    elif ! printf '%s\n' "${steps[@]}" | grep -xF -- "$step" > /dev/null; then
      printf 'unknown step "%s"\n\n%s\n' "$step" "$header" >&2
      exit 2
    fi
  done
  [ $# != 0 ] || set -- "${steps[@]}"

  scratch=$(mktemp -d)
  # shellcheck disable=SC2064 # the variable is local
  trap "rm -rf '$scratch'" EXIT
  for step; do
    printf '\n== %s (after %d s)\n' "$step" $SECONDS
    # shellcheck disable=SC2034 # steps use it
    out=$(mktemp -d -p "$scratch")
    TIMEFORMAT="== $step took %0R s, and %0U + %0S s of CPU time"
    time ("step_$step")
  done
  printf '\n== passed after %d s\n' $SECONDS
}

# Prints a command and runs it.
show() {
  printf '+ %s\n' "$*"
  "$@"
}

# shellcheck shell=bash
# The steps of .ci/run and .ci/long. A script lists its steps in its header, as `#   NAME  description`, defines a function
# `step_NAME` for each, and ends with `run_steps "$@"`. `--help` prints the header, and `--list` the names.

header=$(sed -n '2,/^[^#]/s/^# \?//p' "$0")
cd "$(dirname "$0")/.." || exit
export CI=true CARGO_TERM_COLOR=never

# Runs the named steps, or all in the order of the header, and stops at the first that fails. Each has a shell of its own, and
# an empty directory in $out. When all steps run, those in $BESIDE take the CPU time that the others leave, and report last.
run_steps() {
  local steps step scratch beside=
  mapfile -t steps < <(sed -n 's/^  \([a-z_]\+\)  .*/\1/p' <<< "$header")
  for step; do
    if [[ $step == --help || $step == -h ]]; then
      echo "$header"
      return
    elif [ "$step" = --list ]; then
      printf '%s\n' "${steps[@]}"
      return
    elif ! printf '%s\n' "${steps[@]}" | grep -xF -- "$step" > /dev/null; then
      printf 'unknown step "%s"\n\n%s\n' "$step" "$header" >&2
      exit 2
    fi
  done

  scratch=$(mktemp -d)
  # shellcheck disable=SC2064 # the variable is local
  trap "rm -rf '$scratch'" EXIT
  if [ $# = 0 ]; then
    for step in "${steps[@]}"; do
      [[ " ${BESIDE:-} " == *" $step "* ]] || set -- "$@" "$step"
    done
    [ -z "${BESIDE:-}" ] || start_beside
  fi

  for step; do run_step "$step"; done
  [ -z "$beside" ] || finish_beside
  printf '\n== passed after %d s\n' $SECONDS
}

run_step() {
  local TIMEFORMAT="== $1 took %0R s, and %0U + %0S s of CPU time"
  printf '\n== %s (after %d s)\n' "$1" $SECONDS
  # shellcheck disable=SC2034 # steps use it
  out=$(mktemp -d -p "$scratch")
  time ("step_$1")
}

# Job control gives these steps a process group, so that all their processes end if another step fails.
start_beside() {
  set -m
  (
    renice 19 $BASHPID > /dev/null
    for step in $BESIDE; do run_step "$step"; done
  ) < /dev/null > "$scratch/beside" 2>&1 &
  beside=$!
  set +m
  # shellcheck disable=SC2064 # the variables are local
  trap "kill -- -$beside 2> /dev/null || true; rm -rf '$scratch'" EXIT
}

finish_beside() {
  local status=0
  wait "$beside" || status=$?
  cat "$scratch/beside"
  return $status
}

# Prints a command and runs it.
show() {
  printf '+ %s\n' "$*"
  "$@"
}

# Packages the crates that can be published, and unpacks each into $out/packages/NAME-VERSION.
unpack_packages() {
  show .ci/package "$out"
  mkdir "$out/packages"
  for archive in "$out"/target/package/*.crate; do tar -xzf "$archive" -C "$out/packages"; done
}

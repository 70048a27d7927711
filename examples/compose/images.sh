# shellcheck shell=sh
# The part that the `build` scripts share. It makes images from Debian's packages, without a registry, as root and with buildah.
set -eu
here=$(dirname "$(realpath "$0")")
example=$(basename "$here")
mkdir -p "${1:?"usage: $0 DIRECTORY"}"
out=$(realpath "$1")
work=$(mktemp -d "$out/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

builder() { buildah --root "$work/storage" --runroot "$work/run" "$@"; }

# NAME PACKAGE...: builds the directory NAME, in which `root` has these packages and their dependencies, as EXAMPLE-NAME.
image() {
  name=$1
  shift
  cp -r "$here/$name" .
  mkdir -p "$name/root" "$name/debs/partial"
  apt-get -qq install --download-only --no-install-recommends -o Debug::NoLocking=1 -o APT::Sandbox::User=root \
    -o Dir::State::status=/dev/null -o Dir::Cache::archives="$work/$name/debs" dash "$@"
  # Most of the size would be PostgreSQL's JIT compiler, and Perl.
  rm -f "$name"/debs/libllvm* "$name"/debs/libz3* "$name"/debs/*perl* "$name"/debs/locales*
  for deb in "$name"/debs/*.deb; do dpkg-deb -x "$deb" "$name/root"; done
  rm -rf "$name/debs" "$name/root/usr/share/doc" "$name/root/usr/share/man" "$name/root/usr/share/locale"
  mkdir -p "$name/root/run" "$name/root/tmp"
  chmod 1777 "$name/root/tmp"
  printf '%s\n' root:x:0:0::/root:/bin/sh "$name:x:999:999::/:/bin/sh" > "$name/root/etc/passwd"
  printf '%s\n' root:x:0: "$name:x:999:" > "$name/root/etc/group"
  builder build --quiet --format docker --isolation chroot --pull-never --timestamp 0 --tag "$example-$name" "$name"
  rm -f "$out/$name.tar"
  builder push --quiet "$example-$name" "docker-archive:$out/$name.tar:localhost/$example-$name:latest"
}

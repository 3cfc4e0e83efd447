# shellcheck shell=bash
# Judges the system for scripts/setup, before anything is installed. OS_RELEASE names another file than /etc/os-release.

# release_field NAME: prints that field, or nothing.
release_field() (
  file=${OS_RELEASE:-/etc/os-release}
  unset "$1"
  # shellcheck source=/dev/null
  [ ! -r "$file" ] || . "$file"
  echo "${!1-}"
)

is_tested_system() { [[ $(release_field ID):$(release_field VERSION_ID) = debian:1[23] ]]; }

# Earlier releases have no CMake 3.25, GCC 12 or gRPC 1.51.
may_have_packages() {
  case $(release_field ID):$(release_field VERSION_ID):$(release_field UBUNTU_CODENAME) in
    *bian:?:* | *bian:1[01]:* | ubuntu:1?.* | ubuntu:2[0-3].* | *:bionic | *:focal | *:jammy) return 1 ;;
  esac
  [[ "$(release_field ID) $(release_field ID_LIKE)" =~ debian|ubuntu ]]
}

suggest_container() {
  cat >&2 <<'TEXT'
A container can build and run it. Type this at the top of the sources, with docker or podman:
  docker run --rm -it -v "$PWD":/henge:z -w /henge debian:12 ./scripts/demo
TEXT
}

check_system() {
  local name
  ! is_tested_system || return 0
  name=$(release_field PRETTY_NAME)
  if may_have_packages; then
    echo "setup: Henge is tested on Debian 12 and 13; ${name:-this system} probably has its packages, too" >&2
    return 0
  fi
  echo "setup: ${name:-$(uname -s)} can't build Henge, which needs the packages of Debian 12 or later." >&2
  suggest_container
  return 1
}

# shellcheck shell=bash
# Which Compose project, image and ports belong to this clone. deploy/cluster sources this file, and sets these first:
#   DEPLOY    the directory deploy/
#   SETTINGS  the file that keeps the choices, in the form of Compose's .env
#   NODES     the services of the first nodes
#   FORMER    the name that the project had in every clone up to release 0.6
#   STEM      the beginning of a new project's name

PROJECT_LABEL=com.docker.compose.project
SERVICE_LABEL=com.docker.compose.service
# How far a series of ports moves if one of them is taken.
PORT_SHIFT=100
PORT_MAX=65535

say() { printf '%s\n' "$*" >&2; }

die() {
  say "deploy/cluster: $1"
  shift
  [ $# -eq 0 ] || printf '%s\n' "$@" >&2
  exit 1
}

stored() { # NAME
  [ ! -f "$SETTINGS" ] || tr -d '\r' <"$SETTINGS" | sed -n "s/^\(export \)\{0,1\}$1=//p" | tail -n 1 |
    sed "s/ #.*//; s/^[\"']\(.*\)[\"']\$/\1/"
}

# The environment goes before the file, as in Compose.
setting() { # NAME
  if [ -n "${!1-}" ]; then printf '%s\n' "${!1}"; else stored "$1"; fi
}

store() { # NAME VALUE
  [ "$(stored "$1")" != "$2" ] || return 0
  {
    [ ! -f "$SETTINGS" ] || grep -v "^\(export \)\{0,1\}$1=" "$SETTINGS" || true
    printf '%s=%s\n' "$1" "$2"
  } >"$SETTINGS.new"
  mv "$SETTINGS.new" "$SETTINGS"
}

# Prints the ids of a service's containers, without those of `run`.
containers() { # SERVICE [OPTION...]
  docker ps --all --quiet --filter "label=$PROJECT_LABEL=$PROJECT" --filter "label=$SERVICE_LABEL=$1" \
    --filter label=com.docker.compose.oneoff=False "${@:2}"
}

label_of() { docker inspect --format "{{index .Config.Labels \"$2\"}}" "$1"; }

# Prints the directory from which a project's newest container was made, or nothing if it has no containers.
home_of() { # PROJECT
  docker ps --all --filter "label=$PROJECT_LABEL=$1" --format "{{.Label \"$PROJECT_LABEL.working_dir\"}}" | sed -n 1p
}

has_data() { docker volume inspect "${1}_${NODES[0]}" >/dev/null 2>&1; }

# Whether another clone, whose directory deploy/ is $2, has written down the project $1 as its own.
is_claimed() {
  [ -n "$2" ] && ! [ "$2" -ef "$DEPLOY" ] && [ "$(SETTINGS=$2/${SETTINGS##*/} stored COMPOSE_PROJECT_NAME)" = "$1" ]
}

# Prints a number that a move of the clone keeps, and that a copy doesn't have.
# shellcheck disable=SC2012  # The options of stat differ between systems.
inode() { ls -di "$DEPLOY" | awk '{ print $1; exit }'; }

# Ends the script, since a guess could give this clone the cluster of another one.
ask_whose() { # PROJECT REASON
  die "the project '$1' has a cluster, which may belong to this clone or to another one: $2." \
    "To go on with that cluster here, repeat the command with COMPOSE_PROJECT_NAME=$1 before it." \
    "To leave it alone and start a new one, repeat it with COMPOSE_PROJECT_NAME=$STEM-$RANDOM."
}

# Prints the project that Compose alone has started from this directory, or else a name that nobody uses.
find_project() {
  local name image base found=() number=1
  while read -r name image; do
    [ "$(home_of "$name")" -ef "$DEPLOY" ] || continue
    [[ $image != "henge:$name" && $name != "$STEM"-* ]] ||
      ask_whose "$name" "it was started from this path, but ${SETTINGS##*/} is gone"
    found+=("$name")
  done < <(docker ps --all --filter "label=$SERVICE_LABEL=${NODES[0]}" \
    --format "{{.Label \"$PROJECT_LABEL\"}} {{.Image}}")
  [ ${#found[@]} -le 1 ] ||
    die "several projects were started from this clone: ${found[*]}." "Name one of them in COMPOSE_PROJECT_NAME."
  if [ ${#found[@]} -eq 1 ]; then
    echo "${found[0]}"
    return
  fi
  base=$STEM-$(printf %s "$DEPLOY" | cksum | cut -d ' ' -f 1)
  name=$base
  while [ -n "$(home_of "$name")" ]; do name=$base-$((++number)); done
  for base in "$name" "$FORMER"; do
    if has_data "$base" && [ -z "$(home_of "$base")" ]; then ask_whose "$base" "only its volumes are left"; fi
  done
  echo "$name"
}

# Sets PROJECT and IMAGE. It changes nothing, but for settings that came with a copy of another clone.
choose_project() {
  local kept home is_copy=
  kept=$(stored COMPOSE_PROJECT_NAME)
  if [ -n "$kept" ] && is_claimed "$kept" "$(stored HENGE_CLONE)"; then
    is_copy=yes
  elif [ -n "$(stored HENGE_INODE)" ] && [ "$(stored HENGE_INODE)" != "$(inode)" ] &&
    ! [ "$(stored HENGE_CLONE)" -ef "$DEPLOY" ] && has_data "$kept"; then
    # The original may have moved too, or this is the original on another disk.
    [ -n "${COMPOSE_PROJECT_NAME-}" ] || ask_whose "$kept" "this clone is a copy, and its original is not where it was"
    [ "$COMPOSE_PROJECT_NAME" = "$kept" ] || is_copy=yes
  fi
  if [ -n "$is_copy" ]; then
    say "This clone is a copy of $(dirname "$(stored HENGE_CLONE)"), and gets a cluster of its own."
    mv "$SETTINGS" "$SETTINGS.copied"
    kept=
  fi
  PROJECT=${COMPOSE_PROJECT_NAME:-$kept}
  [ -z "$kept" ] || [ "$PROJECT" = "$kept" ] ||
    die "the project of this clone is '$kept', but COMPOSE_PROJECT_NAME says '$PROJECT'." \
      "Unset that variable, or use another clone for another cluster."
  [ -n "$PROJECT" ] || PROJECT=$(find_project)
  [[ $PROJECT =~ ^[a-z0-9][a-z0-9_-]*$ ]] ||
    die "'$PROJECT' can't be the name of a project: use small letters, digits, - and _ in COMPOSE_PROJECT_NAME."
  home=$(home_of "$PROJECT")
  if is_claimed "$PROJECT" "$home" || { [ -z "$kept" ] && [ -d "$home" ] && ! [ "$home" -ef "$DEPLOY" ]; }; then
    die "the project '$PROJECT' belongs to $home." "Run the command there, or give this clone another name."
  fi
  IMAGE=$(setting HENGE_IMAGE)
  IMAGE=${IMAGE:-henge:$PROJECT}
}

# Prints the ports that the given containers publish, also while they are stopped.
ports_of() {
  [ $# -eq 0 ] ||
    docker inspect --format '{{range .HostConfig.PortBindings}}{{range .}}{{println .HostPort}}{{end}}{{end}}
{{range .NetworkSettings.Ports}}{{range .}}{{println .HostPort}}{{end}}{{end}}' "$@" 2>/dev/null || true
}

listening_ports() {
  if [ -r /proc/net/tcp ]; then
    { cat /proc/net/tcp /proc/net/tcp6 2>/dev/null || true; } | awk '$4 == "0A" { sub(/.*:/, "", $2); print $2 }' |
      while read -r port; do echo $((16#$port)); done
  else
    netstat -an | awk '/LISTEN/ { port = $4 ~ /LISTEN/ ? $2 : $4; sub(/.*[.:]/, "", port); print port }'
  fi
}

# Sets BUSY to the ports at which other programs listen, and RESERVED to those that other containers have or will have
# at their next start. Each port has a space on both sides.
# shellcheck disable=SC2046  # Ids of containers have no spaces.
survey_ports() {
  local own
  own=$(ports_of $(docker ps --quiet --filter "label=$PROJECT_LABEL=$PROJECT"))
  BUSY=" $(listening_ports | { grep -vxF "${own:-none}" || true; } | tr '\n' ' ')"
  RESERVED=" $(ports_of $(docker ps --all --format "{{.ID}} {{.Label \"$PROJECT_LABEL\"}}" |
    awk -v own="$PROJECT" '$2 != own { print $1 }') | tr '\n' ' ')"
}

# The variables of a series are NAME, NAME_2, NAME_3 and so on.
port_variable() { if [ "$2" -eq 1 ]; then echo "$1"; else echo "$1_$2"; fi; }

is_free() { # FIRST STEP COUNT
  local i
  for ((i = 0; i < $3; ++i)); do
    [[ "$BUSY$RESERVED" != *" $(($1 + i * $2)) "* ]] || return 1
  done
}

# Adds a port for each of COUNT services to CHOSEN. Stored ports stay, unless the environment names another first one.
choose_ports() { # NAME DEFAULT STEP COUNT
  local name=$1 first step=$3 count=$4 i variable port is_moved=
  first=$(setting "$name")
  [[ $first =~ ^([1-9][0-9]{0,4})?$ ]] || die "$name must be the number of a port, and not '$first'."
  [ "$first" = "$(stored "$name")" ] || is_moved=yes
  if [ -z "$first" ]; then
    first=$2 is_moved=yes
    until is_free "$first" "$step" "$count"; do first=$((first + PORT_SHIFT)); done
  fi
  for ((i = 0; i < count; ++i)); do
    variable=$(port_variable "$name" $((i + 1)))
    if [ -n "$is_moved" ]; then port=${!variable-}; else port=$(setting "$variable"); fi
    port=${port:-$((first + i * step))}
    if ! [[ $port =~ ^[1-9][0-9]{0,4}$ ]] || [ "$port" -gt $PORT_MAX ]; then die "$variable can't be '$port'."; fi
    [[ $BUSY != *" $port "* ]] ||
      die "the port $port of $variable is taken." "Stop what listens there, or repeat the command with another $name."
    BUSY+="$port "
    CHOSEN+=("$variable=$port")
  done
}

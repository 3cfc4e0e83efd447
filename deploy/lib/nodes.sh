# shellcheck shell=bash
# Starts, replaces, adds and removes the nodes of a project, so that clients always find a majority. deploy/cluster sources
# this file.

start() { quietly compose up --detach --no-build --no-deps "$@"; }

runs() { [ -n "$(containers "$1" --filter status=running --filter status=paused)" ]; }

# Ends the script if a node keeps failing, which no wait would mend.
check_starts() {
  local failing
  failing=$(docker ps --filter "label=$PROJECT_LABEL=$PROJECT" --filter status=restarting --filter volume=/certificates \
    --format "{{.Names}} {{.Label \"$SERVICE_LABEL\"}}" | awk '$2 != "link" && $2 != "autoscale" { print $1 }' | sed -n 1p)
  [ -n "$failing" ] || return 0
  docker logs --tail 5 "$failing" >&2
  die "$failing doesn't start, see above. No further node was touched. Mend the cause, and repeat the command."
}

# Waits until all members are ready, and each has the writes that it has missed. An attempt is short at first, so that a
# node that fails shows soon.
await_members() {
  local service said deadline=$((SECONDS + READY_S)) attempt_s
  for service in "${CLIENTS[@]}"; do
    attempt_s=4
    until said=$(client "$service" wait-converged --timeout "${attempt_s}s" 2>&1 </dev/null); do
      check_starts
      if [ $SECONDS -gt $deadline ]; then
        client "$service" status </dev/null >&2 || true
        die "the members are not all ready after $READY_S s, so no further node was touched." "$said"
      fi
      if [ $attempt_s -eq 32 ]; then say "Still waiting. $said"; fi
      attempt_s=$((attempt_s < 128 ? attempt_s * 2 : attempt_s))
      sleep 1
    done
  done
}

await() { # WHAT COMMAND...
  local deadline=$((SECONDS + READY_S))
  until "${@:2}"; do
    check_starts
    [ $SECONDS -lt $deadline ] || die "$1 has not come about within $READY_S s. '$SELF logs' may say why."
    sleep 1
  done
}

is_linked() { [ -n "$(containers link --filter exited=0)" ]; }

run_to_end() { # SERVICE
  start "$1"
  [ "$(docker wait "$(containers "$1")")" != 0 ] || return 0
  docker logs --tail 10 "$(containers "$1")" >&2
  die "the service $1 has failed, see above."
}

# Replaces the containers of a service if their image or settings have changed.
renew() { # SERVICE
  local before
  before=$(containers "$1")
  start "$1"
  [ "$(containers "$1")" != "$before" ] || return 0
  say "Replaced $1. Waiting until it has caught up."
  await_members
}

more_count() {
  local count
  count=$(stored HENGE_MORE)
  echo "${count:-0}"
}

in_members() { docker run --rm --network none --volume "${PROJECT}_members:/members" "$IMAGE" "$@"; }

read_ring() { RING=$(henge ring 2>/dev/null); }

# Stores how many containers `more` needs: those that it has, or one for each member with a directory in its volume.
count_more() {
  local name count=0 present
  for name in $(in_members ls /members); do
    [ -n "${RING-}" ] || await "an answer of the cluster" read_ring
    if grep -q "^$name " <<<"$RING"; then count=$((count + 1)); fi
  done
  present=$(($(containers more | wc -l)))
  store HENGE_MORE $((count > present ? count : present))
  unset HENGE_MORE
}

# Prints the names of the nodes that the autoscaler has added. Compose knows neither their containers nor their volumes.
scaled_nodes() {
  docker volume ls --quiet | sed -n "s/^${PROJECT}_\(n[0-9][0-9]*\)-keys\$/\1/p" | { grep -vx 'n[1-5]' || true; }
}

state_of() { docker container inspect --format '{{.State.Status}} {{.Image}} {{.Config.Env}}' "$1" 2>/dev/null || true; }

remove_container() {
  [ -n "$(state_of "$1")" ] || return 0
  quietly docker stop "$1"
  quietly docker rm --volumes "$1"
}

# A container of `more` has an empty anonymous volume. Once Compose has handed that on to the next container, the engine no
# longer removes it with that one.
remove_more() { # CONTAINER
  local volume
  volume=$(docker inspect --format '{{range .Mounts}}{{if eq .Destination "/var/lib/henge"}}{{.Name}}{{end}}{{end}}' "$1")
  remove_container "$1"
  [ -z "$volume" ] || quietly docker volume rm --force "$volume"
}

scale_container() {
  quietly env PROJECT="$PROJECT" IMAGE="$IMAGE" HENGE_MEMORY="$(stored HENGE_MEMORY)" \
    sh -c "$(tr -d '\r' <"$DEPLOY/autoscale/scale-container")" "$DEPLOY/autoscale/scale-container" "$@"
}

start_scaled() { # NAME
  remove_container "$PROJECT-$1"
  scale_container add "$1" n1:7401,n2:7401,n3:7401,n4:7401,n5:7401
}

# Starts all nodes that don't run, at once.
start_missing() {
  local node id missing=()
  for id in $(docker ps --quiet --filter "label=$PROJECT_LABEL=$PROJECT" --filter status=paused); do
    quietly docker unpause "$id"
  done
  for node in "${NODES[@]}"; do runs "$node" || missing+=("$node"); done
  if [ ${#missing[@]} -gt 0 ]; then
    say "Starting ${missing[*]}."
    start "${missing[@]}"
  fi
  [ -z "$SITES" ] || return 0
  count_more
  if ! runs more; then
    [ "$(more_count)" -eq 0 ] || start more
  elif [ "$(containers more --filter status=running | wc -l)" -lt "$(more_count)" ]; then
    start --no-recreate more
  fi
  for node in $(scaled_nodes); do
    [[ $(state_of "$PROJECT-$node") == running* ]] || start_scaled "$node"
  done
}

start_parts() {
  local part id
  for part in prometheus grafana autoscale chaos; do
    if has_part "$part"; then
      say "Starting $part."
      start "$part"
    else
      for id in $(containers "$part"); do remove_container "$id"; done
    fi
  done
}

# Makes the project as its files and its image say. Nodes that run are replaced one after the other.
bring_up() {
  local service node id before
  # These two would change the cluster meanwhile.
  for id in $(containers chaos) $(containers autoscale); do quietly docker stop "$id"; done
  for service in "${PREPARERS[@]}"; do run_to_end "$service"; done
  before=$(docker ps --quiet --filter "label=$PROJECT_LABEL=$PROJECT" --filter status=running)
  start_missing
  await_members
  for service in ${before:+"${NODES[@]}"}; do renew "$service"; done
  store HENGE_UPGRADING ""
  if [ -n "$SITES" ]; then
    start link
    await "the link of the sites" is_linked
    return
  fi
  # They share a zone, and so hold at most one copy of each key.
  [ "$(more_count)" -eq 0 ] || renew more
  for node in $(scaled_nodes); do
    # The containers of release 0.6 have no backup directory.
    [[ $(state_of "$PROJECT-$node") != *" $(image_id "$IMAGE") "*HENGE_BACKUP_DIR* ]] || continue
    start_scaled "$node"
    say "Replaced $node. Waiting until it has caught up."
    await_members
  done
  [ -z "$(scaled_nodes)" ] || scale_container renew
  start_parts
}

# Compose's `down` would leave the autoscaler's nodes running, and an anonymous volume of each container of `more`.
remove_added_nodes() { # DELETES
  local id node
  if [ -z "$1" ]; then
    for id in $(containers more); do
      [[ $(docker inspect --format '{{range .Mounts}}{{.Destination}} {{end}}' "$id") == */members* ]] ||
        die "a further node has its data in an anonymous volume, which would be lost. Run $SELF up first, which moves it."
    done
  fi
  for id in $(containers chaos) $(containers autoscale); do remove_container "$id"; done
  for id in $(containers more); do
    # A node that doesn't run may not have moved its data yet.
    if [ -n "$1" ] || docker exec "$id" test ! -e /var/lib/henge/name 2>/dev/null; then remove_more "$id"; fi
  done
  for node in $(scaled_nodes); do
    remove_container "$PROJECT-$node"
    [ -z "$1" ] || quietly docker volume rm --force "${PROJECT}_$node" "${PROJECT}_$node-keys"
  done
}

# Prints the name of the member in a container of `more`, once it has one.
member_in() { # CONTAINER
  docker exec "$1" sh -c 'grep -slx "$(hostname)" /members/*/container' 2>/dev/null | cut -d / -f 3
}

# Prints how many partitions a member owns, or nothing if there is no such member.
partitions_of() { henge ring | awk -v name="$1" '$1 == name { print $4 }'; }

has_share() { # CONTAINER
  local name count
  name=$(member_in "$1") && count=$(partitions_of "$name") && [ "${count:-0}" != 0 ]
}

has_left() { # NAME
  local count
  count=$(partitions_of "$1") && [ -z "$count" ]
}

grow() {
  local newest
  start_missing
  await_members
  store HENGE_MORE $(($(more_count) + 1))
  start --no-recreate more
  newest=$(containers more | sed -n 1p)
  await "the join of the new node" has_share "$newest"
  henge cluster wait --timeout "$MOVE_TIME"
  await_members
  say "$(member_in "$newest") is a member, and has its share of the data."
}

# Each step may be repeated, so the command can go on after an interruption.
shrink() {
  local newest name plan
  start_missing
  [ "$(more_count)" -gt 0 ] || die "there is no node that 'deploy/cluster grow' has added."
  await_members
  newest=$(containers more | sed -n 1p)
  name=$(member_in "$newest")
  henge cluster wait --timeout "$MOVE_TIME"
  if has_share "$newest"; then
    quietly henge cluster leave "$name"
    plan=$(henge -o json cluster plan | sed -n 's/^  "plan": \([0-9]*\).*/\1/p')
    henge cluster commit "$plan" --wait --timeout "$MOVE_TIME"
  fi
  await "the leave of $name" has_left "$name"
  remove_more "$newest"
  store HENGE_MORE $(($(more_count) - 1))
  in_members rm -rf "/members/${name:?}"
  say "$name has left the cluster, and is removed."
}

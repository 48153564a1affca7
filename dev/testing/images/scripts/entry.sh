# Functions for the entry scripts.
set -e

# Usage: leave_root USER FOLDERS ARGUMENT...
# If the script runs as root, this gives the folders to the user and restarts the script as that user.
leave_root() {
  [ "$(id -u)" = 0 ] || return 0
  account=$1
  mkdir -p $2
  chown -R "$account:$account" $2
  shift 2
  # The path is needed because BusyBox's shell prefers its built-in setpriv, which cannot change the user.
  exec /usr/bin/setpriv --reuid "$account" --regid "$account" --init-groups "$0" "$@"
}

# Prints the first of the named variables that has a value, either directly or in the file NAME_FILE.
setting() {
  for name; do
    eval "value=\$$name file=\$${name}_FILE"
    [ -z "$file" ] || value=$(cat "$file")
    [ -z "$value" ] || break
  done
  printf %s "$value"
}

# Runs the files of /docker-entrypoint-initdb.d. The arguments are a client that reads SQL from its input.
load_seeds() {
  for seed in /docker-entrypoint-initdb.d/*; do
    case $seed in
      *.sql) "$@" <"$seed" ;;
      *.sql.gz) zcat "$seed" | "$@" ;;
      *.sh) if [ -x "$seed" ]; then "$seed"; else . "$seed"; fi ;;
    esac
  done
}

fail() {
  echo "$1" >&2
  exit 1
}

#!/bin/sh
# Brings a project's settings into a volume to which tasks write too. project-mounts.ts runs it in a helper container.
#
# The file .skep-settings in the volume lists each setting as it was last shipped. So it follows the volume through
# moves, backups and takeovers. A file with another digest was changed by a task, and stays.
# A line is "DIGEST PATH". With "keep:DIGEST", the file also stays when it is no longer shipped.
# So it does with "found:DIGEST", for good: the volume had that file before the project did, so it may be a task's work.
#
# Arguments: the volume, the directory of the shipped files, "directory" or "file", the wanted list or "-" to change no
# setting, and for each line of that list the name of its shipped file.
# Output: "kept PATH" for each file whose new version has not arrived.
set -eu
cd "$1"
shipped=$2 shape=$3 wanted=$4
shift 4
list=.skep-settings
new=.skep-new
newline='
'

is_file() { [ -f "./$1" ] && [ ! -L "./$1" ]; }
is_absent() { [ ! -e "./$1" ] && [ ! -L "./$1" ]; }
has_digest() { is_file "$1" && [ "$(sha256sum <"./$1")" = "${2#*:}  -" ]; }

# Prints the first word of a path's line in a list.
version_in() {
  printf '%s\n' "$1" | while IFS= read -r line; do
    [ "${line#* }" != "$2" ] || echo "${line%% *}"
  done
}

# Fails if a task has put something else in the place of a directory.
make_directory() {
  [ ! -L "$1" ] || return 1
  [ "$1" = . ] || make_directory "${1%/*}" || return 1
  [ ! -d "$1" ] || return 0
  [ ! -e "$1" ] || return 1
  mkdir "$1" || exit
  chown --reference="${1%/*}" "$1" || exit
}

# A file keeps its owner and mode, which a task may have chosen. A new one belongs to the owner of its directory.
install_file() {
  rm -rf $new
  cp "$1" $new
  if is_file "$2"; then
    chown --reference="$2" $new
    chmod --reference="$2" $new
  else
    chown --reference="${2%/*}" $new
    chmod --reference="$1" $new
    chmod u+w $new
  fi
  case $(stat -c %A "$1") in ???x*) chmod +x $new ;; esac
  sync $new
  # A running task may have mounted the inode of a single file.
  if [ "$shape" = file ] && is_file "$2"; then
    rm $new
    cat "$1" >"$2"
  else
    mv -T $new "$2"
  fi
}

remove_former() {
  while IFS= read -r entry && [ -n "$entry" ]; do
    version=${entry%% *} path=${entry#* }
    [ -z "$(version_in "$wanted" "$path")" ] || continue
    if [ "$version" != "${version#*:}" ]; then
      result="$result$entry$newline"
    # A project without any setting has lost its directory, and not each file.
    elif [ -z "$wanted" ]; then
      result="${result}keep:$entry$newline"
    elif has_digest "$path" "$version"; then
      rm "./$path"
    fi
  done <<END
$former
END
}

install_wanted() {
  while IFS= read -r entry && [ -n "$entry" ]; do
    version=${entry%% *} path=${entry#* } source=$shipped/$1
    shift
    target=./$path
    before=$(version_in "$former" "$path")
    case $before in found:*) version=found:${version#*:} ;; esac
    if [ "${before#*:}" = "${version#*:}" ]; then
      :
    elif has_digest "$path" "$version"; then
      version=found:${version#*:}
    elif { is_absent "$path" || has_digest "$path" "$before"; } && make_directory "${target%/*}"; then
      install_file "$source" "$target"
    else
      echo "kept $path"
      version=${before:--}
    fi
    result="$result$version $path$newline"
  done <<END
$wanted
END
}

former=
if is_file $list; then former=$(cat $list); fi
if [ "$wanted" != - ] && [ "$wanted" != "$former" ]; then
  result=
  remove_former
  install_wanted "$@"
  if [ "$result" != "$former$newline" ]; then
    sync -f .
    rm -rf $new
    printf %s "$result" >$new
    sync $new
    mv -T $new $list
  fi
fi

if [ "$shape" = file ]; then
  if is_absent file; then (umask 0 && : >file); fi
  is_file file || {
    echo "its file is no regular file" >&2
    exit 1
  }
fi

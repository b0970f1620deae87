/**
 * The script that brings a project's settings into a volume to which tasks write too.
 *
 * The file `.skep-settings` in the volume has the digest of each setting as it was last shipped. So it follows the
 * volume through moves, backups and takeovers. A file with another digest was changed by a task, and stays.
 */

export const MERGE_PATHS = { volume: "/volume", shipped: "/shipped" } as const;

export interface Setting {
  /** Its path in the volume. */
  readonly path: string;
  /** Its name in the directory of the shipped files. */
  readonly source: string;
  readonly sha256: string;
}

/** `file`: the volume has one file, whose inode running tasks may have mounted. */
export type VolumeShape = "directory" | "file";

/** The script prints this before the path of each file whose new version has not arrived. */
export const KEPT = "kept ";

const SCRIPT = `set -eu
cd "$1"
shipped=$2 shape=$3 wanted=$4
shift 4
list=.skep-settings
new=.skep-new

is_file() { [ -f "./$1" ] && [ ! -L "./$1" ]; }
is_absent() { [ ! -e "./$1" ] && [ ! -L "./$1" ]; }
has_digest() { is_file "$1" && [ "$(sha256sum <"./$1")" = "$2  -" ]; }

# Prints the digest that a list has for a path.
digest_in() {
  printf '%s\\n' "$1" | while IFS= read -r line; do
    [ "\${line#* }" != "$2" ] || echo "\${line%% *}"
  done
}

make_directory() {
  [ ! -d "$1" ] || return 0
  make_directory "\${1%/*}"
  mkdir "$1"
  chown --reference="\${1%/*}" "$1"
}

# A file keeps its owner and mode, which a task may have chosen. A new one belongs to the owner of its directory.
install_file() {
  target=./$2
  make_directory "\${target%/*}"
  rm -rf $new
  cp "$1" $new
  if is_file "$2"; then
    chown --reference="$target" $new
    chmod --reference="$target" $new
  else
    chown --reference="\${target%/*}" $new
    chmod --reference="$1" $new
    chmod u+w $new
  fi
  case $(stat -c %A "$1") in ???x*) chmod +x $new ;; esac
  sync $new
  if [ "$shape" = file ] && is_file "$2"; then
    rm $new
    cat "$1" >"$target"
  else
    mv -T $new "$target"
  fi
}

former=
if is_file $list; then former=$(cat $list); fi
if [ "$former" != "$wanted" ]; then
  result=
  while IFS= read -r entry && [ -n "$entry" ]; do
    digest=\${entry%% *} path=\${entry#* } source=$shipped/$1
    shift
    before=$(digest_in "$former" "$path")
    if [ "$before" = "$digest" ] || has_digest "$path" "$digest"; then
      :
    elif is_absent "$path" || has_digest "$path" "$before"; then
      install_file "$source" "$path"
    else
      echo "${KEPT}$path"
      digest=\${before:--}
    fi
    result="$result$digest $path
"
  done <<END
$wanted
END
  # A project without any setting has lost its directory, and not each file.
  [ -z "$wanted" ] || while IFS= read -r entry && [ -n "$entry" ]; do
    path=\${entry#* }
    if [ -z "$(digest_in "$wanted" "$path")" ] && has_digest "$path" "\${entry%% *}"; then rm "./$path"; fi
  done <<END
$former
END
  if [ "$result" != "$former
" ]; then
    sync -f .
    rm -rf $new
    printf %s "$result" >$new
    sync $new
    mv -T $new $list
  fi
fi
if [ "$shape" = file ]; then
  if is_absent file; then (umask 0 && : >file); fi
  is_file file || { echo "its file is no regular file" >&2; exit 1; }
fi`;

export function mergeScript(
  shape: VolumeShape,
  settings: readonly Setting[],
  { shipped, volume }: Readonly<Record<keyof typeof MERGE_PATHS, string>> = MERGE_PATHS,
): { readonly text: string; readonly args: readonly string[] } {
  const wanted = settings.map(({ path, sha256 }) => `${sha256} ${path}`).join("\n");
  const sources = settings.map(({ source }) => source);
  return { text: SCRIPT, args: [volume, shipped, shape, wanted, ...sources] };
}

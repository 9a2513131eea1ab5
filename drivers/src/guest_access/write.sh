# One step of an upload, run in the guest. The data is on standard input.
#
# Other users may replace any name in the target's directory. So the partial file is in a private directory, and the
# script works from inside it.
set -eu
target=$1 name=$2 upload=$3 offset=$4 end=$5 mode=$6 step=$7
fail() { echo "$1" >&2; exit 1; }
if [ -d "$target" ]; then target=$target/$name; fi
file=./${target##*/} private=.novacron-$upload
[ -d "${target%/*}/" ] || [ "$step" != discard ] || exit 0
[ -d "${target%/*}/" ] || fail "there is no directory ${target%/*}"
CDPATH='' cd -P -- "${target%/*}/"
parent=$PWD
umask 077
if [ "$step" = discard ]; then
    [ -e "$private" ] || exit 0
elif [ "$offset" = 0 ]; then
    mkdir "$private"
fi
[ -d "$private" ] || fail "the earlier part of the upload is missing"
cd -P "./$private"
[ "$PWD" = "${parent%/}/$private" ] || fail "the temporary directory was replaced by a symbolic link"
trap 'cd -P .. && rmdir "$private"' EXIT
[ "$(stat -c %u .)" = "$(id -u)" ] || fail "new files there belong to another user; copy as that user, or to another directory"
# A default ACL overrides the umask.
chmod go-rwx .
trap 'rm -f "$file"; cd -P .. && rmdir "$private"' EXIT
trap 'exit 1' HUP PIPE TERM
[ "$step" != discard ] || exit 0
[ ! -L "../$file" ] || fail "it is a symbolic link; name the file that it points to"
[ ! -e "../$file" ] || [ -f "../$file" ] || fail "it is not a regular file"
if [ "$offset" = 0 ]; then
    rm -f "$file"
else
    [ -f "$file" ] && [ ! -L "$file" ] || fail "the earlier part of the upload is missing"
fi
cat >>"$file"
[ "$(stat -c %s "$file")" = "$end" ] || fail "the upload does not have the expected size"
if [ "$step" = append ]; then
    trap - EXIT
    exit 0
fi
if [ -f "../$file" ]; then
    # One call, so that owner and mode are those of the same file.
    old=$(stat -c '%A %u:%g %a' "../$file")
    case $old in -*) ;; *) fail "it is not a regular file" ;; esac
    old=${old#* }
    chown "${old% *}" "$file"
    mode=${old#* }
fi
chmod "$mode" "$file"
sync "$file"
# With the file's name as destination, mv would follow a link to a directory.
mv -f "$file" ..
sync ..

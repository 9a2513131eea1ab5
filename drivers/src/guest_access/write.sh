# One step of an upload, run in the guest. The data is on standard input.
set -eu
target=$1 name=$2 upload=$3 offset=$4 end=$5 mode=$6 step=$7
fail() { echo "$1" >&2; exit 1; }
if [ -d "$target" ]; then target=$target/$name; fi
partial=${target%/*}/.novacron-$upload
trap 'rm -f "$partial"' EXIT
trap 'exit 1' HUP PIPE TERM
[ "$step" != discard ] || exit 0
[ -d "${target%/*}/" ] || fail "there is no directory ${target%/*}"
[ ! -L "$target" ] || fail "it is a symbolic link; name the file that it points to"
[ ! -e "$target" ] || [ -f "$target" ] || fail "it is not a regular file"
# Whoever can write to the directory can replace the partial file between steps.
refuse_link() { [ ! -L "$partial" ] || fail "the partial file was replaced by a symbolic link"; }
refuse_link
umask 077
if [ "$offset" = 0 ]; then
    set -C
    cat >"$partial"
else
    [ -f "$partial" ] || fail "the earlier part of the upload is missing"
    cat >>"$partial"
fi
[ "$(stat -c %s "$partial")" = "$end" ] || fail "the upload does not have the expected size"
if [ "$step" = append ]; then
    trap - EXIT
    exit 0
fi
if [ -f "$target" ]; then
    chown -h "$(stat -c %u:%g "$target")" "$partial"
    mode=$(stat -c %a "$target")
fi
refuse_link
chmod "$mode" "$partial"
sync "$partial"
mv -f "$partial" "$target"
sync "${target%/*}/"

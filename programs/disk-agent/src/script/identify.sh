# In another machine, this script would copy that one over the VM, and shut it down.
[ -z "$marks" ] || ip address | grep -qiwF "$(printf '%s\n' $marks)" ||
    fail "this is not the VM's guest, which has one of the addresses $marks"


# The names of VMs, hosts, images, stores, backup policies, territories and locations, as the cluster has them now.
_novacron_names() {
    local noun='' before=$words[CURRENT-1]
    local -a names
    case "$before $words[2] $words[3]" in
        (--image\ *) noun=image ;;
        (--host\ *|--to\ *) noun=host ;;
        (--where\ *) noun=territory ;;
        (--store\ *|--copy-to\ *|--from\ backup\ *) noun=store ;;
        (--attach-to\ *|create\ backup\ *|list\ backup\ *|get\ backup\ *|restore\ backup\ *|test\ backup\ *) noun=vm ;;
        (-*|*\ create|*\ list|*\ ls|*\ top|*\ undelete|*\ purge) ;;
        (*\ price\ host) (( CURRENT > 3 )) && noun=host ;;
        (*\ vm\ *|*\ host\ *|*\ image\ *|*\ store\ *|*\ backup-policy\ *|*\ territory\ *|*\ location\ *) (( CURRENT > 3 )) && noun=$words[2] ;;
    esac
    if [[ -n $noun && $words[CURRENT] != -* ]]; then
        names=(${(f)"$(novacron $noun list -o name --stale --timeout 2 2>/dev/null)"})
        compadd -a names && return
    fi
    _novacron "$@"
}
compdef _novacron_names novacron


# The names of VMs, hosts, images, stores, backup policies, territories and locations, as the cluster has them now.
_novacron_names() {
    local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]} noun='' names
    case "$before ${COMP_WORDS[1]} ${COMP_WORDS[2]}" in
        --image\ *) noun=image ;;
        --host\ * | --to\ *) noun=host ;;
        --where\ *) noun=territory ;;
        --store\ * | --copy-to\ * | --from\ backup\ *) noun=store ;;
        --attach-to\ * | create\ backup\ * | list\ backup\ * | get\ backup\ * | restore\ backup\ * | test\ backup\ *) noun=vm ;;
        -* | *\ create | *\ list | *\ ls | *\ top | *\ undelete | *\ purge) ;;
        *\ price\ host) ((COMP_CWORD > 2)) && noun=host ;;
        *\ vm\ * | *\ host\ * | *\ image\ * | *\ store\ * | *\ backup-policy\ * | *\ territory\ * | *\ location\ *) ((COMP_CWORD > 2)) && noun=${COMP_WORDS[1]} ;;
    esac
    if [[ -n $noun && $word != -* ]]; then
        names=$(novacron "$noun" list -o name --stale --timeout 2 2>/dev/null | tr -cd 'a-z0-9\n-')
        COMPREPLY=($(compgen -W "$names" -- "$word"))
        [[ ${#COMPREPLY[@]} -gt 0 ]] && return
    fi
    _novacron "$@"
}
complete -F _novacron_names -o bashdefault -o default novacron

// Texts of the overview and its problems.
import { listed, n, vms } from "./count";

const abbreviate = (names: string[]) => (names.length > 3 ? `${names.slice(0, 3).join(", ")} and ${names.length - 3} more` : names.join(", "));

const hosts = (count: number) => (count === 1 ? "1 host" : `${n(count)} hosts`);

export const overview = {
  overview: {
    loading: "Looking…",
    healthy: "All is well.",
    unknown: "Not known.",
    frozen: "Nothing can be changed.",
    unreachable: (unreachable: number, all: number) => (unreachable ? `${unreachable} of ${all} nodes are unreachable` : "No majority of the nodes responds"),
    guests: "guests keep running",
    from: (time: string, ago: string) => (time ? `this page is from ${time}, ${ago}` : "this page may be outdated"),
    problemCount: (count: number) => (count === 1 ? "One thing needs attention." : `${n(count)} things need attention.`),
    problems: "What needs attention",
    sum: (leader: string, tolerance: number | undefined, ready: number, all: number, asleep = 0) =>
      [
        all ? `${ready} of ${all} hosts ready${asleep ? `, ${asleep} asleep` : ""}` : "no hosts yet",
        leader ? `${leader} leads` : "no leader",
        tolerance === undefined ? "" : tolerance ? `survives the loss of ${tolerance === 1 ? "1 node" : `${tolerance} nodes`}` : "no further node may fail",
      ]
        .filter(Boolean)
        .join(" · "),
    handled: (count: number) => (count === 1 ? "1 more alert is acknowledged or silenced" : `${n(count)} more alerts are acknowledged or silenced`),
    vms,
    hosts,
    hostTitle: (name: string, count: number, load: string) => `${name}: ${vms(count)}, ${load} allocated`,
    nodes: (count: number) => (count === 1 ? "1 node" : `${n(count)} nodes`),
    capacity: "Allocated of bookable",
    physical: (cpus: string, memory: string, disk: string) => `The hosts have ${cpus} CPUs, ${memory} of memory and ${disk} of disk.`,
    bookable: (closed: number, reserved: number) => {
      const without = [reserved && `a failover reserve of ${hosts(reserved)}`, closed && `the free capacity of ${hosts(closed)} that ${closed === 1 ? "takes" : "take"} no new VMs`].filter(Boolean);
      return `Bookable is what VMs can get, with overcommit${without.length ? `, and without ${without.join(" and ")}` : ""}.`;
    },
    cpus: "CPUs",
    memory: "Memory",
    disk: "Disk",
    answers: "responds",
    since: (time: string) => `since ${time}`,
    of: (part: string, whole: string) => `${part} of ${whole}`,
    rented: (count: number) => (!count ? "No rented machines" : count === 1 ? "1 rented machine" : `${n(count)} rented machines`),
    month: (price: string) => `about ${price} a month`,
    expected: (amount: string, month: string) => `${amount} expected in ${month}`,
    recent: "Latest operations",
    nothing: "Nothing has happened yet.",
  },
  majority: {
    start: (names: string[]) => `Start ${listed(names, "or")}`,
    enough: (needed: number, of: number) => (needed === of ? (of === 1 ? "" : "All of them are needed.") : needed === 1 ? "One of them is enough." : `${needed} of them are enough.`),
    about: (name: string, address: string, since: string) => `${name}: ${[address, since && `last seen at ${since}`].filter(Boolean).join(", ")}.`,
    then: "Then everything continues by itself.",
    copy: "Copy addresses",
    never: (count: number) => (count === 1 ? "If it can never start again" : count === 2 ? "If neither can ever start again" : "If they can never start again"),
    alone: (node: string) => `${node || "The last node"} can continue alone. Changes that it never received are lost.`,
    how: "How",
    noQuorum: "No majority of the nodes responds",
    noQuorumAdvice: "Check that the nodes run and reach each other. Then everything continues by itself.",
  },
  problems: {
    show: "Show",
    open: "Open",
    why: "Show why",
    noReason: "No reason is known.",
    node: (name: string) => `Node ${name} is unreachable`,
    nodeAdvice: (hosts: number, guests: number, last: boolean) =>
      [
        hosts ? `${hosts === 1 ? "Its host is" : `Its ${hosts} hosts are`} lost${guests ? `; the state of ${vms(guests)} is unknown` : ", without VMs"}.` : "Its hosts still hold their leases.",
        "Check the machine and its network.",
        last ? "If one more node fails, nothing can be changed." : "",
      ].join(" "),
    leaderless: "The cluster has no leader",
    leaderlessAdvice: "VMs keep running. The other nodes elect the next leader within seconds; until then, changes wait.",
    quorum: "No further node may fail",
    quorumAdvice: "If one more node is lost, nothing can be changed. Bring the missing nodes back, or add one.",
    host: (name: string) => `Host ${name} is lost`,
    hostAdvice: (guests: number) => `The state of ${vms(guests)} is unknown. If the machine is off, confirm it: VMs that may fail over then start elsewhere.`,
    hostEmpty: "It has no VMs. Check the machine and its network, or remove the host.",
    hostEnded: (guests: number) => `Its guests have ended. ${vms(guests)} wait for the host or for capacity elsewhere.`,
    pending: (count: number, name: string) => (count === 1 ? `${name} has no host` : `${n(count)} VMs have no host`),
    failed: (count: number, name: string) => (count === 1 ? `${name} has failed` : `${n(count)} VMs have failed`),
    unsafe: (count: number, name: string) => (count === 1 ? `${name} has no recent backup` : `${n(count)} VMs have no recent backup`),
    unsafeAdvice: (names: string[], count: number) => `A disk failure would lose data of ${names.join(", ")}${count > names.length ? ` and ${n(count - names.length)} more` : ""}.`,
    failedTests: (count: number) => `The backup of ${vms(count)} did not boot`,
    failedTestsAdvice: "A restore might not work.",
    full: (resource: string, pool: string, days: number) =>
      `${pool ? `Pool ${pool}` : resource === "cpus" ? "CPU capacity" : resource === "disk" ? "Disk space" : "Memory"} ${days ? `will be fully allocated in about ${days === 1 ? "a day" : `${days} days`}` : "is fully allocated"}`,
    fullAdvice: "New VMs then wait, or are rented.",
    standby: (project: string) => `The standby of project ${project} needs attention`,
    unproven: "Its recovery was never rehearsed.",
    stuck: (kind: string, name: string) => `${kind} ${name} is stuck`,
    provider: (name: string, state: string) => `Provider ${name} is ${state}`,
    receiver: (name: string) => `Alerts do not reach the receiver ${name}`,
    auditReceiver: (name: string, nodes: string[]) => `The audit trail of ${abbreviate(nodes)} does not reach the receiver ${name}`,
    task: (name: string, nodes: string[]) => `The task ${name} keeps failing on ${abbreviate(nodes)}`,
    shutdown: "A shutdown of the cluster has not ended",
    rotation: "The cluster's CA is being replaced",
    alert: (summary: string, names: string[]) => `${summary.charAt(0).toUpperCase()}${summary.slice(1)}: ${abbreviate(names)}`,
    alertAdvice: (rule: string, details?: string) => (details ? `Alert ${rule}, ${details}` : `Alert ${rule}`),
  },
};

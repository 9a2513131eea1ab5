// Reads networks, firewalls and external addresses, and relates them to the cached VMs.
import type { Address, AddressPool, Firewall, FirewallSpec, Network, NetworkName, Project, Vm } from "../../api/schema";
import { hasGrant } from "../../api/session";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { listPath, useList } from "../backups/data";
import { toPairs } from "../create/pairs";

// The lists name VMs, which change without an event of the network, firewall or address.
export const useNetworks = (project = "-") => useList<Network>(hasGrant() ? undefined : listPath(project, "networks"), "networks", ["network", "vm"]);
export const useFirewalls = (project = "-") => useList<Firewall>(listPath(project, "firewalls"), "firewalls", ["firewall", "vm"]);
export const useAddresses = (project = "-") => useList<Address>(listPath(project, "addresses"), "addresses", ["address", "vm"]);
export const usePools = () => useList<AddressPool>("/v1/address-pools?page.pageSize=1000", "pools", ["address pool", "address"]);
export const useProjects = () => useList<Project>("/v1/projects?page.pageSize=1000", "projects", ["project"]);

export const networkPage = (project?: string, name?: string) => urlPath`/networks/${project}/${name}`;

/** The list of firewalls or addresses, filtered to one of them. */
export const namedIn = (tab: "firewalls" | "addresses", project = "", name = "") => urlPath`/networks/${tab}?q=${`project:${project} name:${name}`}`;

/** A network's name as it is written in `project`: with its own project only if that is another one. */
export const nameIn = (project: string, other: NetworkName) => (other.project === project ? other.name : `${other.project}/${other.name}`);

/** Whether the labels select this VM for a firewall of the project. Only VMs on networks that span hosts count. */
export const selects = (project: string | undefined, labels: Record<string, string> = {}, vm: Vm) =>
  vm.project === project && Boolean(vm.nicAddresses) && Object.entries(labels).every(([key, value]) => vm.spec.labels?.[key] === value);

export const ruleText = ({ to, ports = [], from, fromPrefixes = [] }: FirewallSpec) => text.firewalls.rule(toPairs(to), ports, from && toPairs(from.labels), fromPrefixes);

/** The names of the VMs on networks that span hosts, in one project or in all. */
export const connectedNames = (vms: Vm[], project?: string) => [...new Set(vms.filter((vm) => vm.nicAddresses && (!project || vm.project === project)).map(({ name }) => name))].sort();

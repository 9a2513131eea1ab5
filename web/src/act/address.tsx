// Actions on external addresses and their pools.
import { change } from "../api/call";
import type { Address, AddressPool } from "../api/schema";
import { edit } from "../edit/dialog";
import { vms } from "../live/cluster";
import { urlPath } from "../nav/route";
import { connectedNames } from "../pages/networks/data";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";

const t = text.addresses;
const path = ({ project, name }: Address) => urlPath`/v1/projects/${project}/addresses/${name}`;
const poolPath = (name?: string) => urlPath`/v1/address-pools/${name}`;
const vmField = (project?: string) => ({ vm: { suggestions: connectedNames(vms.list(), project) } });

export const createAddress = () => edit({ kind: "address", title: t.add, verb: t.add, adjust: vmField() });

export const moveAddress = (address: Address) =>
  edit({ kind: "address", object: address, title: t.moveTitle(address.name), verb: t.move, adjust: vmField(address.project), children: <p>{t.moveEffect(address.ip)}</p> });

export function deleteAddress(address: Address): void {
  const { name, project, ip } = address;
  openDialog(
    <ActionDialog title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("address delete", [name], { project: inProject(project) })} run={() => change("DELETE", path(address))}>
      <p>{t.deleteEffect(ip)}</p>
    </ActionDialog>,
  );
}

/** Opens the dialog to change a pool, or without one to create one. */
export const setPool = (pool?: AddressPool) => edit({ kind: "address-pool", object: pool, title: pool ? t.changePool(pool.name) : t.addPool, children: <p>{t.poolEffect}</p> });

export function deletePool({ name, first, last }: AddressPool): void {
  openDialog(
    <ActionDialog title={t.deletePool(name)} verb={text.form.delete} danger command={() => novacron("address pool delete", [name])} run={() => change("DELETE", poolPath(name))}>
      <p>{t.rangeOf(first, last)}</p>
    </ActionDialog>,
  );
}

// Actions on external addresses and their pools.
import { ApiError, change, get } from "../api/call";
import type { Address, AddressPool, Project } from "../api/schema";
import { vms } from "../live/cluster";
import { urlPath } from "../nav/route";
import { NUMBER_PAIRS, fromNumberPairs, toLines, words } from "../pages/create/pairs";
import { connectedNames } from "../pages/networks/data";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { inProject, novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";
import type { FieldSpec } from "../ui/field";
import { saveWithMerge } from "../ui/merge";
import { nameField, projectField } from "./network";

const t = text.addresses;
const path = ({ project, name }: Address) => urlPath`/v1/projects/${project}/addresses/${name}`;
const poolPath = (name?: string) => urlPath`/v1/address-pools/${name}`;
const vmField = (project?: string, value?: string): FieldSpec => ({ name: "vm", label: t.vm, hint: t.vmHint, value, suggestions: connectedNames(vms.list(), project) });

export function createAddress(projects: Project[], pools: AddressPool[]): void {
  const pool: FieldSpec = { name: "pool", label: t.pool, kind: "select", options: pools.map(({ name }) => [name, name]), value: pools[0]?.name };
  openDialog(
    <ActionDialog
      title={t.add}
      verb={t.add}
      fields={[nameField, projectField(projects), pool, vmField(), { name: "ip", label: t.ip, hint: t.ipHint }]}
      command={({ name, project, pool, vm, ip }) => novacron("address create", [name], { project: inProject(project), pool, vm, ip })}
      run={({ name, project, pool, vm, ip }) => change("POST", urlPath`/v1/projects/${project}/addresses`, { name, pool, vm: vm?.trim(), ip: ip?.trim() })}
    />,
  );
}

export function moveAddress(address: Address): void {
  const { name, project, ip } = address;
  const fields = ({ vm }: Address) => [vmField(project, vm)];
  openDialog(
    <ActionDialog
      title={t.moveTitle(name)}
      verb={t.move}
      fields={fields(address)}
      command={({ vm }) => novacron("address update", [name], { project: inProject(project), vm, "no-vm": !vm })}
      run={saveWithMerge({ shown: address, read: () => get<Address>(path(address)), fields, send: ({ etag }, { vm }) => change("PATCH", path(address), { vm: vm?.trim(), etag }) })}
    >
      <p>{t.moveEffect(ip)}</p>
    </ActionDialog>,
  );
}

export function deleteAddress(address: Address): void {
  const { name, project, ip } = address;
  openDialog(
    <ActionDialog title={t.deleteTitle(name)} verb={text.form.delete} danger confirm={name} command={() => novacron("address delete", [name], { project: inProject(project) })} run={() => change("DELETE", path(address))}>
      <p>{t.deleteEffect(ip)}</p>
    </ActionDialog>,
  );
}

/** The CLI keeps a quota unless it is named as `PROJECT-`. */
const withdrawn = (pool?: AddressPool, typed?: string) => Object.keys(pool?.quotas ?? {}).flatMap((project) => (Object.hasOwn(fromNumberPairs(typed), project) ? [] : `${project}-`));

/** Opens the dialog to change a pool, or without one to create one. */
export function setPool(pools: AddressPool[], pool?: AddressPool): void {
  openDialog(
    <ActionDialog
      title={pool ? t.changePool(pool.name) : t.addPool}
      verb={text.form.save}
      fields={[
        ...(pool ? [] : [nameField]),
        { name: "first", label: t.first, required: true, value: pool?.first },
        { name: "last", label: t.last, required: true, value: pool?.last },
        { name: "quotas", label: t.quotas, hint: t.quotasHint, kind: "area", value: toLines(pool?.quotas), format: [NUMBER_PAIRS, t.noQuotas] },
      ]}
      command={({ name = pool?.name, first, last, quotas }) => novacron("address pool set", [name], { range: `${first || "FIRST"}-${last || "LAST"}`, quota: [...words(quotas), ...withdrawn(pool, quotas)] })}
      run={async ({ name = pool?.name, first, last, quotas }) => {
        // The call would replace the other pool.
        if (!pool && pools.some((other) => other.name === name)) throw ApiError.invalid("name", t.poolExists);
        await change("PUT", poolPath(name), { first: first?.trim(), last: last?.trim(), quotas: fromNumberPairs(quotas) });
      }}
    >
      <p>{t.poolEffect}</p>
    </ActionDialog>,
  );
}

export function deletePool({ name, first, last }: AddressPool): void {
  openDialog(
    <ActionDialog title={t.deletePool(name)} verb={text.form.delete} danger command={() => novacron("address pool delete", [name])} run={() => change("DELETE", poolPath(name))}>
      <p>{t.rangeOf(first, last)}</p>
    </ActionDialog>,
  );
}

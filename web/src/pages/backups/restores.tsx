// The operations that restore backups, those of boot tests included.
import type { ListOperationsResponse } from "../../api/schema";
import { text } from "../../text/more";
import { Command, novacron } from "../../ui/command";
import { useFetch } from "../../ui/fetch";
import { Table } from "../../ui/table";
import { operationName } from "../operations/line";
import { COLUMNS } from "../operations/page";

const t = text.backups;
const SELECTOR = "kind=restore_backup";

export function Restores() {
  const { value } = useFetch<ListOperationsResponse>(`/v1/operations?page.pageSize=1000&page.orderBy=created_at%20desc&page.filter=${encodeURIComponent(SELECTOR)}`, { kinds: ["operation"] });
  return (
    <>
      <Table name={t.parts.restores} columns={COLUMNS} rows={value?.operations ?? []} id={({ id = "" }) => id} order="-created" rowLabel={operationName} empty={<p>{value ? t.noRestores : text.vms.loading}</p>} />
      <Command line={novacron("operation list", [], { selector: SELECTOR })} />
    </>
  );
}

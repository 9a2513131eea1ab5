// The images that VMs boot from.
import { change } from "../../api/call";
import type { Image, ListImagesResponse } from "../../api/schema";
import { hasRole } from "../../api/session";
import { urlPath, useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { useFetch } from "../../ui/fetch";
import { Command, novacron } from "../../ui/command";
import { openDialog } from "../../ui/dialog";
import { Filter } from "../../ui/filter";
import { Heading } from "../../ui/heading";
import { type Column, Table } from "../../ui/table";
import { mib } from "../../ui/units";
import { parse, matchesFilter } from "../vms/filter";
import { AddImage } from "./add";

const t = text.images;
const c = text.columns;

/** Deletes an image by id, because a project's image and a shared one may have the same name. */
function remove({ id, name, project }: Image): void {
  openDialog(
    <ActionDialog
      title={t.deleteTitle(name)}
      verb={text.form.delete}
      danger
      confirm={name}
      command={() => novacron("image delete", [name], { project })}
      run={() => change("DELETE", urlPath`/v1/images/${id}`)}
    >
      <p>{t.deleteEffect}</p>
    </ActionDialog>,
  );
}

function retire({ id, name, project }: Image): void {
  openDialog(
    <ActionDialog title={t.retireTitle(name)} verb={t.retire} danger confirm={name} command={() => novacron("image retire", [name], { project })} run={() => change("DELETE", urlPath`/v1/images/${id}?retire=true`)}>
      <p>{t.retireEffect}</p>
    </ActionDialog>,
  );
}

const COLUMNS: Column<Image>[] = [
  { id: "name", name: c.name, share: 1.6, sortKey: ({ name = "" }) => name, cell: ({ name, retired }) => <>{name} {retired && <small>{t.retired}</small>}</> },
  { id: "project", name: c.project, share: 1, wide: true, sortKey: ({ project = "" }) => project, cell: ({ project }) => project || t.all },
  { id: "size", name: t.size, number: true, share: 0.8, sortKey: ({ diskMib = 0 }) => diskMib, cell: ({ diskMib }) => (diskMib ? mib(diskMib) : "–") },
  { id: "vms", name: text.pages.vms ?? "", number: true, share: 0.6, sortKey: ({ vms = 0 }) => vms, cell: ({ vms = 0, name }) => <a href={`/vms?q=${encodeURIComponent(`image:${name}`)}`}>{vms}</a> },
  { id: "copies", name: t.copies, share: 1.2, wide: true, cell: ({ holders }) => holders?.join(", ") },
  { id: "origin", name: t.origin, share: 2.4, wide: true, cell: ({ origin }) => <span class="reason" title={origin}>{origin}</span> },
  {
    id: "actions",
    name: text.operations.actions,
    share: 0.9,
    cell: (image) =>
      hasRole("operator", image.project ? "anywhere" : "cluster") &&
      !(image.retired && image.vms) && (
        <button type="button" class="small danger-text" onClick={() => (image.vms ? retire(image) : remove(image))}>
          {image.vms ? t.retire : text.form.delete}
        </button>
      ),
  },
];

export function Images() {
  const { value } = useFetch<ListImagesResponse>("/v1/images?page.pageSize=1000", { kinds: ["image", "vm"] });
  const parts = parse(useQuery("q"));
  const rows = (value?.images ?? []).filter((image) => matchesFilter(parts, { words: [image.name, image.project || t.all, image.holders?.join(" "), image.origin, image.id].join(" ").toLowerCase(), fields: { project: image.project } }));
  return (
    <>
      <Heading
        title={text.pages.images ?? ""}
        actions={
          hasRole("operator") && (
            <button type="button" class="main" data-key="c" onClick={() => openDialog(<AddImage />)}>
              {t.add}
            </button>
          )
        }
      />
      <div class="toolbar">
        <Filter label={t.filter} />
        {rows.length === value?.images?.length && <Command line={novacron("image list")} />}
      </div>
      <Table name={text.pages.images ?? ""} columns={COLUMNS} rows={rows} id={({ id = "" }) => id} order="name" empty={value && <p>{value.images?.length ? text.vms.none : t.none}</p>} />
    </>
  );
}

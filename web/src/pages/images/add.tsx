// Adds an image by uploading a local disk or ISO file. Only the CLI can also download, unpack and convert disks.
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { change, dryRun } from "../../api/call";
import { isIsoFile, uploadDisk } from "../../api/upload";
import { text } from "../../text/more";
import { ActionDialog } from "../../ui/action-dialog";
import { novacron } from "../../ui/command";
import { Meter } from "../../ui/meter";
import { bytes } from "../../ui/units";

const t = text.images;

export function AddImage() {
  const id = useId();
  const [disk, setDisk] = useState<File>();
  const [sent, setSent] = useState<number>();
  const end = useRef(new AbortController());
  // Closing the dialog cancels the upload.
  useEffect(() => () => end.current.abort(), []);
  return (
    <ActionDialog
      title={t.add}
      verb={disk ? t.upload : t.addEmpty}
      fields={[
        { name: "name", label: text.columns.name, required: true, placeholder: "debian" },
        { name: "project", label: text.columns.project, hint: t.projectHint },
        { name: "os", label: text.devices.os, kind: "select", options: text.devices.systems, value: "linux" },
      ]}
      command={({ name, project, os }) => novacron("image create", [name], { ...(disk && { [isIsoFile(disk) ? "iso" : "disk"]: disk.name }), os: os === "windows" && os, project })}
      run={async ({ name, project, os }) => {
        // Validate the name before uploading.
        await dryRun({ method: "POST", path: "/v1/images", body: { name, project } });
        const uploaded = disk && (await uploadDisk(disk, setSent, end.current.signal));
        await change("POST", "/v1/images", { name, project, os: os === "windows" ? os : undefined, origin: disk?.name ?? t.empty, ...uploaded });
      }}
    >
      <p>{t.addHint}</p>
      <div class="field">
        <label for={id}>{t.disk}</label>
        <input id={id} type="file" aria-describedby={`${id}-hint`} onChange={(event) => setDisk(event.currentTarget.files?.[0])} />
        <p class="hint" id={`${id}-hint`}>
          {t.diskHint}
        </p>
      </div>
      {disk && sent !== undefined && <Meter label={t.sent} part={sent} whole={disk.size} caption={text.overview.of(bytes(sent), bytes(disk.size))} />}
    </ActionDialog>
  );
}

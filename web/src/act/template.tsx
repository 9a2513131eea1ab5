// Makes an image from a VM's root disk, and shows the progress.
import type { CaptureImageResponse, Vm } from "../api/schema";
import { streamed } from "../api/streamed";
import { Cell, useCell } from "../live/cell";
import { navigate, urlPath } from "../nav/route";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { Dialog, closeDialog, openDialog } from "../ui/dialog";
import { errorMessage } from "../ui/errors";
import { withLinks } from "../ui/manual-link";
import { Bar } from "../ui/meter";
import { State, vmState } from "../ui/state";
import { bytes, percent } from "../ui/units";
import { Task } from "./task";
import { vmPath } from "./vm";

const t = text.templates;

type Capture = CaptureImageResponse & { failure?: string };

function Progress({ name, capture, createVm }: { name: string; capture: Cell<Capture>; createVm: () => void }) {
  const { doneBytes = "0", totalBytes, image, failure } = useCell(capture);
  return (
    <Dialog title={t.task(name)} onClose={closeDialog}>
      {failure ? (
        <p class="wrong" role="alert">
          {withLinks(failure)}
        </p>
      ) : image ? (
        <p role="status">{t.ready(name)}</p>
      ) : (
        <>
          <p>
            <State state="underway" word={totalBytes ? t.copied(bytes(doneBytes), bytes(totalBytes)) : t.snapshot} />
          </p>
          <Bar neutral share={totalBytes ? Number(doneBytes) / Number(totalBytes) : 0} />
          <p class="hint">{t.continues}</p>
        </>
      )}
      <div class="buttons">
        <button type="button" onClick={closeDialog}>
          {text.form.close}
        </button>
        {image && (
          <button type="button" class="main" onClick={createVm}>
            {t.create}
          </button>
        )}
      </div>
    </Dialog>
  );
}

/** The losses that the dialog shows, by the API's word. */
function lossesOf({ spec: { encrypt, placement } }: Vm): Record<string, string> {
  const hasRules = placement?.countries?.length || placement?.attested?.length;
  return { ...(encrypt && { encryption: t.unencrypted }), ...(hasRules && { place: t.anywhere }) };
}

/** Begins the capture, and returns the dialog with its progress. The footer follows it too, since that dialog may be closed. */
async function begin(vm: Vm, name: string) {
  const reports = streamed<CaptureImageResponse>({ method: "POST", path: `${vmPath(vm)}:captureImage`, body: { name, acceptLosses: Object.keys(lossesOf(vm)) } });
  // A refusal belongs in the form.
  let report = await reports.next();
  const [capture, task] = [new Cell<Capture>({}), new Task(t.task(name))];
  const createVm = () => {
    closeDialog();
    navigate(urlPath`/vms/new?project=${vm.project}&image=${name}`);
  };
  const follow = async () => {
    for (; !report.done; report = await reports.next()) {
      const { doneBytes = "0", totalBytes, image } = report.value;
      capture.set(report.value);
      if (image) task.succeed(undefined, { buttons: [[t.create, createVm]] });
      else task.progress(totalBytes && percent(Number(doneBytes), Number(totalBytes)));
    }
    if (!capture.get().image) throw new Error(t.broken);
  };
  follow().catch((error: unknown) => {
    capture.set({ failure: errorMessage(error) });
    task.failWith(error, { address: "/images" });
  });
  return <Progress name={name} capture={capture} createVm={createVm} />;
}

export function makeTemplate(vm: Vm): void {
  openDialog(
    <ActionDialog
      title={t.title(vm.name)}
      verb={t.verb}
      fields={[{ name: "name", label: t.name, required: true, value: `${vm.name}-template` }]}
      command={({ name }) => novacron("image create", [name], { "from-vm": vm.name, project: vm.project, "accept-loss": Object.keys(lossesOf(vm)) })}
      run={({ name = "" }) => begin(vm, name)}
    >
      <p>{t.effect(vm.project)}</p>
      <p>{vm.spec.os === "windows" ? t.prepareWindows : t.prepare}</p>
      {vmState(vm) !== "stopped" && <p class="message">{t.notStopped(vm.name)}</p>}
      {Object.values(lossesOf(vm)).map((loss) => <p class="message">{loss}</p>)}
    </ActionDialog>,
  );
}

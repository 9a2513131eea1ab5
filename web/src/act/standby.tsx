// Sets and deletes standbys, and begins their runs.
import { change } from "../api/call";
import type { Standby } from "../api/schema";
import { edit } from "../edit/dialog";
import { urlPath } from "../nav/route";
import { text } from "../text/more";
import { ActionDialog } from "../ui/action-dialog";
import { novacron } from "../ui/command";
import { openDialog } from "../ui/dialog";

const t = text.recovery;
const path = (project?: string) => urlPath`/v1/projects/${project}/standby`;

/** Opens the dialog to change a standby, or to create one. */
export function setStandby(standby?: Standby): void {
  edit({
    kind: "standby",
    object: standby,
    title: standby ? t.changeTitle(standby.project ?? "") : t.add,
    adjust: { to: { suggestions: [] }, leaseSeconds: { when: ({ witness }) => Boolean(witness?.trim()) } },
    children: <p>{t.setEffect}</p>,
  });
}

/** Opens the dialog in which an operator confirms that the standby site has not taken over. */
export function confirmStandby({ project = "", outbound }: Standby): void {
  const site = outbound?.cluster ?? "";
  const words = text.standbyConfirmation;
  openDialog(
    <ActionDialog title={words.title(site)} verb={words.verb} danger confirm={site} command={() => novacron("standby confirm", [project])} run={() => change("POST", `${path(project)}:confirm`)}>
      <p>{words.effect(site)}</p>
    </ActionDialog>,
  );
}

export function rehearse({ project = "" }: Standby): void {
  openDialog(
    <ActionDialog title={t.rehearseTitle(project)} verb={t.rehearse} command={() => novacron("standby rehearse", [project])} run={() => change("POST", `${path(project)}:rehearse`)}>
      <p>{t.rehearseEffect}</p>
    </ActionDialog>,
  );
}

export function switchOver({ project = "", outbound }: Standby): void {
  const site = outbound?.cluster ?? "";
  openDialog(
    <ActionDialog title={`${t.switchOver(site)}?`} verb={t.switchOver(site)} danger confirm={site} command={() => novacron("standby switchover", [project])} run={() => change("POST", `${path(project)}:switchOver`)}>
      <p>{t.switchOverEffect(outbound?.copies?.length ?? 0, site)}</p>
    </ActionDialog>,
  );
}

export function failOver({ project = "", inbound }: Standby, loss: string): void {
  const site = inbound?.cluster ?? "";
  openDialog(
    <ActionDialog title={t.failOverTitle(site)} verb={t.failOver} danger confirm={site} command={() => novacron("standby failover", [project], { "source-is-off": true })} run={() => change("POST", `${path(project)}:failOver`, { sourceIsOff: true })}>
      <p>{t.failOverEffect(site, loss)}</p>
    </ActionDialog>,
  );
}

export function cancelRun({ project = "" }: Standby): void {
  openDialog(<ActionDialog title={t.cancelTitle(project)} verb={t.cancel} dismiss={t.dismiss} command={() => novacron("standby cancel", [project])} run={() => change("POST", `${path(project)}:cancel`)} />);
}

export function deleteStandby({ project = "" }: Standby): void {
  openDialog(
    <ActionDialog title={t.deleteTitle(project)} verb={text.form.delete} danger confirm={project} command={() => novacron("standby delete", [project])} run={() => change("DELETE", path(project))}>
      <p>{t.deleteEffect}</p>
    </ActionDialog>,
  );
}

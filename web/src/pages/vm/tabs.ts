// The tabs of a VM's page. A new tab needs a line here and a file in this folder.
import type { ComponentType } from "preact";
import { supports } from "../../act/vm";
import type { Vm } from "../../api/schema";
import { may, seesCluster } from "../../api/session";
import { text } from "../../text";
import { VmBackups } from "./backups";
import { Disks } from "./disks";
import { Console, Screen } from "./guest";
import { History } from "./history";
import { VmNetwork } from "./network";
import { Placement } from "./placement";
import { Summary } from "./summary";

export interface Tab {
  id: string;
  name: string;
  view: ComponentType<{ vm: Vm }>;
  /** Whether the credential may see it, and the VM's host supports it. */
  allowed?: (vm: Vm) => boolean;
}

export const TABS: Tab[] = [
  { id: "summary", name: text.vm.summary, view: Summary },
  { id: "console", name: text.vm.console, view: Console, allowed: () => may("console") },
  { id: "screen", name: text.vm.screen, view: Screen, allowed: (vm) => may("console") && supports(vm, "screen") },
  { id: "disks", name: text.vm.disks, view: Disks },
  { id: "network", name: text.vm.network, view: VmNetwork },
  { id: "backups", name: text.pages.backups ?? "", view: VmBackups },
  { id: "placement", name: text.vm.placement, view: Placement, allowed: seesCluster },
  { id: "history", name: text.vm.history, view: History },
];

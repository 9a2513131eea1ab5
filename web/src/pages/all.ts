// All pages by path. The first match is shown. Rarely used pages are loaded on demand.
import type { Page } from "../nav/pages";
import { HostPage } from "./hosts/detail";
import { Hosts } from "./hosts/page";
import { lazy } from "./lazy";
import { OperationPage } from "./operations/detail";
import { Operations } from "./operations/page";
import { Overview } from "./overview/page";
import { VmPage } from "./vm/page";
import { Vms } from "./vms/page";

export const PAGES: Page[] = [
  { path: "/", page: Overview },
  { path: "/vms", page: Vms },
  { path: "/vms/new", page: lazy("CreateVm") },
  { path: "/vms/deleted", page: lazy("DeletedVmsPage") },
  { path: "/vms/*/*", page: VmPage },
  { path: "/vms/*/*/*", page: VmPage },
  { path: "/hosts", page: Hosts },
  { path: "/hosts/*", page: HostPage },
  { path: "/operations", page: Operations },
  { path: "/operations/*", page: OperationPage },
  { path: "/alerts", page: lazy("Alerts") },
  { path: "/events", page: lazy("EventsPage") },
  { path: "/cost", page: lazy("CostPage") },
  { path: "/cost/*", page: lazy("CostPage") },
  { path: "/backups", page: lazy("BackupsPage") },
  { path: "/backups/*", page: lazy("BackupsPage") },
  { path: "/images", page: lazy("Images") },
  { path: "/volumes", page: lazy("Volumes") },
  { path: "/pools", page: lazy("Pools") },
  { path: "/providers", page: lazy("Providers") },
  { path: "/providers/*", page: lazy("ProviderPage") },
  { path: "/policies", page: lazy("Policies") },
  { path: "/projects", page: lazy("Projects") },
  { path: "/projects/*", page: lazy("ProjectPage") },
  { path: "/access", page: lazy("Access") },
  { path: "/settings", page: lazy("Settings") },
  { path: "/settings/*", page: lazy("Settings") },
];

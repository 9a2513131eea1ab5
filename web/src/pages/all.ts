// All pages by path. The first match is shown. Rarely used pages are loaded on demand.
import type { Page } from "../nav/pages";
import { HostPage } from "./hosts/one";
import { Hosts } from "./hosts/page";
import { later } from "./later";
import { OperationPage } from "./operations/one";
import { Operations } from "./operations/page";
import { Overview } from "./overview/page";
import { VmPage } from "./vm/page";
import { Vms } from "./vms/page";

export const PAGES: Page[] = [
  { path: "/", page: Overview },
  { path: "/vms", page: Vms },
  { path: "/vms/new", page: later("CreateVm") },
  { path: "/vms/*/*", page: VmPage },
  { path: "/vms/*/*/*", page: VmPage },
  { path: "/hosts", page: Hosts },
  { path: "/hosts/*", page: HostPage },
  { path: "/operations", page: Operations },
  { path: "/operations/*", page: OperationPage },
  { path: "/alerts", page: later("Alerts") },
  { path: "/events", page: later("EventsPage") },
  { path: "/images", page: later("Images") },
  { path: "/volumes", page: later("Volumes") },
  { path: "/pools", page: later("Pools") },
  { path: "/providers", page: later("Providers") },
  { path: "/providers/*", page: later("ProviderPage") },
  { path: "/policies", page: later("Policies") },
  { path: "/projects", page: later("Projects") },
  { path: "/projects/*", page: later("ProjectPage") },
  { path: "/access", page: later("Access") },
  { path: "/settings", page: later("Settings") },
  { path: "/settings/*", page: later("Settings") },
];

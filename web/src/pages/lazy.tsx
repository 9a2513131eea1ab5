// Loads pages, tabs and large dialogs on demand.
import type { Vm } from "../api/schema";
import { Cell, useCell } from "../live/cell";
import type { PageProps } from "../nav/pages";
import { showNotice } from "../shell/notice";
import { text } from "../text";
import { Heading } from "../ui/heading";

type More = typeof import("./more");
type LazyTab = "Disks" | "VmBackups";
type LazyPage = Exclude<keyof More, LazyTab | "changeVm">;

const loaded = new Cell<More | undefined>(undefined);
const failed = new Cell(false);
let requested = false;

function load(): void {
  if (requested) return;
  requested = true;
  import("./more").then(
    (more) => loaded.set(more),
    () => failed.set(true),
  );
}

/** Opens the dialog to change a VM, which is in the same bundle as the form for a new one. */
export const changeVm = (vm: Vm) =>
  import("./more").then(
    (more) => more.changeVm(vm),
    () => showNotice(`${text.lazy.failed}. ${text.lazy.why}`),
  );

/** Offers a reload. Loading may fail after an upgrade, when the open page's bundle no longer exists. */
const Failed = () => (
  <Heading
    title={text.lazy.failed}
    actions={
      <button type="button" class="main" onClick={() => location.reload()}>
        {text.lazy.reload}
      </button>
    }
  >
    {text.lazy.why}
  </Heading>
);

/** Returns a component that loads the bundle of `more.ts` when first shown, and then renders the named page. */
export const lazy = (name: LazyPage) =>
  function Later(props: PageProps) {
    const Page = useCell(loaded)?.[name];
    const broken = useCell(failed);
    if (Page) return <Page {...props} />;
    load();
    return broken ? <Failed /> : <Heading title={text.footer.connecting} />;
  };

/** Like `lazy`, for a tab of a VM. */
export const lazyTab = (name: LazyTab) =>
  function Later({ vm }: { vm: Vm }) {
    const Tab = useCell(loaded)?.[name];
    const broken = useCell(failed);
    if (Tab) return <Tab vm={vm} />;
    load();
    return <p class="hint">{broken ? `${text.lazy.failed}. ${text.lazy.why}` : text.vms.loading}</p>;
  };

// Loads pages on demand.
import { Cell, useCell } from "../live/cell";
import type { PageProps } from "../nav/pages";
import { text } from "../text";
import { Heading } from "../ui/heading";

type More = typeof import("./more");

const loaded = new Cell<More | undefined>(undefined);
const failed = new Cell(false);
let asked = false;

function load(): void {
  if (asked) return;
  asked = true;
  import("./more").then(
    (more) => loaded.set(more),
    () => failed.set(true),
  );
}

/** Offers a reload. Loading may fail after an upgrade, when the open page's bundle no longer exists. */
const Failed = () => (
  <Heading
    title={text.later.failed}
    actions={
      <button type="button" class="main" onClick={() => location.reload()}>
        {text.later.reload}
      </button>
    }
  >
    {text.later.why}
  </Heading>
);

export const later = (name: keyof More) =>
  function Later(props: PageProps) {
    const Page = useCell(loaded)?.[name];
    const broken = useCell(failed);
    if (Page) return <Page {...props} />;
    load();
    return broken ? <Failed /> : <Heading title={text.foot.connecting} />;
  };

// Loads everything except the overview and the layout, as one bundle.
import { Cell, useCell } from "../live/cell";
import type { PageProps } from "../nav/pages";
import { showNotice } from "../shell/notice";
import { text } from "../text";
import { Heading } from "../ui/heading";

type More = typeof import("./more");

const loaded = new Cell<More | undefined>(undefined);
const failed = new Cell(false);
let request: Promise<void> | undefined;

/** Starts loading the bundle of `more.ts`, once. */
export const loadMore = () =>
  (request ??= import("./more").then(
    (more) => loaded.set(more),
    () => failed.set(true),
  ));

/** Returns the bundle if it is loaded, and rerenders the component when it is. */
export const useMore = () => useCell(loaded);

/** Runs an action from the bundle. If that is loaded, it runs at once, so that the next key press goes to its dialog. */
export function withMore(act: (more: More) => void): void {
  const more = loaded.get();
  if (more) act(more);
  else if (failed.get()) showNotice(`${text.lazy.failed}. ${text.lazy.why}`);
  else void loadMore().then(() => withMore(act));
}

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

/** Returns a component that loads the bundle when first shown, and then renders the named page. */
export const lazy = (name: keyof More["pages"]) =>
  function Later(props: PageProps) {
    const Page = useMore()?.pages[name];
    const broken = useCell(failed);
    if (Page) return <Page {...props} />;
    void loadMore();
    return broken ? <Failed /> : <Heading title={text.footer.connecting} />;
  };

// The dialog that lists the keyboard shortcuts.
import { text } from "../text";
import { Dialog, closeDialog } from "../ui/dialog";
import { navEntries } from "./pages";

export function Help() {
  return (
    <Dialog title={text.keys.title} onClose={closeDialog}>
      <dl class="keys">
        {[...text.keys.all, ...navEntries().flat().flatMap(({ id, key }) => (key ? [[`g ${key}`, text.pages[id] ?? id] as const] : []))].map(([keys, what]) => (
          <div key={keys}>
            <dt>
              {keys.split(" ").map((key) => (
                <kbd key={key}>{key}</kbd>
              ))}
            </dt>
            <dd>{what}</dd>
          </div>
        ))}
      </dl>
      <div class="buttons">
        <button type="button" class="main" onClick={closeDialog}>
          {text.form.close}
        </button>
      </div>
    </Dialog>
  );
}

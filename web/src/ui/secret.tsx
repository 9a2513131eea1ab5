// A secret that is shown once.
import { text } from "../text";
import { Command } from "./command";
import { Dialog, closeDialog } from "./dialog";

interface Props {
  title: string;
  hint: string;
  secret: string;
  /** Whether the secret is shown as a CLI command. */
  command?: boolean;
  /** A file with the secret and everything else that its user needs. */
  file?: { name: string; content: string };
}

export const FileLink = ({ name, content }: NonNullable<Props["file"]>) => (
  <div class="file">
    <a class="button" download={name} href={`data:application/json,${encodeURIComponent(content)}`}>
      {text.form.download(name)}
    </a>
  </div>
);

export const Secret = ({ title, hint, secret, command, file }: Props) => (
  <Dialog title={title} onClose={closeDialog}>
    <p>{hint}</p>
    <Command line={secret} plain={!command} />
    {file && <FileLink {...file} />}
    <div class="buttons">
      <button type="button" class="main" onClick={closeDialog}>
        {text.form.kept}
      </button>
    </div>
  </Dialog>
);

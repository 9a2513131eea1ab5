// The guest's console and screen, each in an iframe.
import type { Vm } from "../../api/schema";
import { text } from "../../text";
import { Command, inProject, novacron } from "../../ui/command";

const t = text.vm;

const Guest = ({ vm: { name = "", project = "" }, to }: { vm: Vm; to: "console" | "screen" }) => {
  const address = `/console?${new URLSearchParams({ project, vm: name, to })}`;
  return (
    <section>
      <iframe class="guest" src={address} title={t[to]} />
      <p>
        <a href={address} target="_blank">
          {t.window}
        </a>
      </p>
      <Command line={novacron(`vm ${to}`, [name], { project: inProject(project) })} />
    </section>
  );
};

export const Console = ({ vm }: { vm: Vm }) => <Guest vm={vm} to="console" />;
export const Screen = ({ vm }: { vm: Vm }) => <Guest vm={vm} to="screen" />;

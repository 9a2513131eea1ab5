// The heading and tabs that the pages of networks, firewalls and external addresses share.
import type { ComponentChildren } from "preact";
import { text } from "../../text/more";
import { Heading } from "../../ui/heading";
import { Tabs } from "../../ui/tabs";

const t = text.networks;
const TITLE = text.pages.networks ?? "";

interface Props {
  tab: keyof typeof t.parts;
  about: string;
  actions?: ComponentChildren;
}

export const Head = ({ tab, about, actions }: Props) => (
  <>
    <Heading title={TITLE} actions={actions}>
      {about}
    </Heading>
    <Tabs label={TITLE} base="/networks" current={tab} tabs={Object.entries(t.parts)} />
  </>
);

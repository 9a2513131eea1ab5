// The tabs of Access, for admins.
import { text } from "../../text/more";
import { Tabs } from "../../ui/tabs";

export const AccessTabs = ({ current }: { current: "access" | "sign-on" | "audit" }) => (
  <Tabs label={text.pages.access ?? ""} base="/access" current={current} tabs={[["access", text.access.credentials], ["sign-on", text.pages["sign-on"] ?? ""], ["audit", text.pages.audit ?? "", "/audit"]]} />
);

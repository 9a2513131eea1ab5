// The usage of many VMs over time: all of them by project, or those that match a selector.
import { session } from "../../api/session";
import { SharedUsage } from "../../chart/usage";
import { useQuery } from "../../nav/route";
import { text } from "../../text/more";
import { Heading } from "../../ui/heading";

export function UsagePage() {
  const filter = useQuery("selector");
  const project = session.get()?.project;
  return (
    <>
      <Heading title={text.charts.ofVms} within={[text.pages.vms ?? "", "/vms"]}>
        {filter && <code>{filter}</code>}
      </Heading>
      <SharedUsage query={{ project: project ?? "-", filter, groupBy: filter || project ? "vm" : "project" }} />
    </>
  );
}

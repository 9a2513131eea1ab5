// A host's name. It links to the host only for cluster-wide credentials.
import { seesCluster } from "../api/session";
import { hostNamed } from "../live/cluster";
import { urlPath } from "../nav/route";

/** The first line of an object's notes, for the tooltip of its name. */
export const firstLine = (notes?: string) => notes?.split("\n", 1)[0];

export const HostName = ({ name }: { name?: string }) =>
  !seesCluster() ? (
    <>{name}</>
  ) : (
    <a href={urlPath`/hosts/${name}`} title={firstLine(hostNamed(name)?.description)}>
      {name}
    </a>
  );

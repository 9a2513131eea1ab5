// A host's name. It links to the host only for cluster-wide credentials.
import { session } from "../api/session";
import { urlPath } from "../nav/route";

export const HostName = ({ name }: { name?: string }) => (session.get()?.project ? <>{name}</> : <a href={urlPath`/hosts/${name}`}>{name}</a>);

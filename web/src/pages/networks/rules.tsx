// Firewalls as sentences, each with the VMs that it protects and lets in.
import { deleteFirewall, setFirewall } from "../../act/firewall";
import type { Firewall, VmSelection } from "../../api/schema";
import { hasRole } from "../../api/session";
import { urlPath } from "../../nav/route";
import { text } from "../../text/more";
import { ActionGroup } from "../../ui/outdated";
import { StateIcon } from "../../ui/state";
import { toPairs } from "../create/pairs";
import { keyOf } from "../vms/matching";
import { ruleText } from "./data";

const t = text.firewalls;
const RULES_MAX = 50;
const NAMES_MAX = 6;

export const Rules = ({ firewalls }: { firewalls: Firewall[] }) => (
  <>
    <ul class="rules" aria-label={text.networks.parts.firewalls}>
      {firewalls.slice(0, RULES_MAX).map((firewall) => (
        <Rule key={keyOf(firewall)} firewall={firewall} />
      ))}
    </ul>
    {firewalls.length > RULES_MAX && <p class="hint">{t.more(firewalls.length - RULES_MAX)}</p>}
  </>
);

function Rule({ firewall }: { firewall: Firewall }) {
  const { project, name, spec, protectedVms, sourceVms, unprotectedVms } = firewall;
  return (
    <li>
      <div>
        <h3>
          {name} <small>{project}</small>
        </h3>
        <p>{ruleText(spec)}</p>
        <p class="hint">
          {t.protects} <Selected project={project} labels={spec.to} vms={protectedVms} />
          {spec.from && (
            <>
              {` · ${t.letsIn} `}
              <Selected project={project} labels={spec.from.labels} vms={sourceVms} />
            </>
          )}
        </p>
        {Boolean(unprotectedVms?.count) && (
          <p class="hint">
            <StateIcon state="warning" /> {t.unprotected} <Selected project={project} labels={spec.to} vms={unprotectedVms} />
          </p>
        )}
      </div>
      {hasRole("operator") && (
        <ActionGroup label={name}>
          <button type="button" class="small" onClick={() => setFirewall(firewall)}>
            {text.vm.change}
          </button>
          <button type="button" class="small danger-text" onClick={() => deleteFirewall(firewall)}>
            {text.form.delete}
          </button>
        </ActionGroup>
      )}
    </li>
  );
}

/** Links to the first VMs, and to the list of all that have the labels. */
function Selected({ project, labels, vms: { count = 0, names = [] } = {} }: { project: string; labels?: Record<string, string>; vms?: VmSelection }) {
  if (!count) return <>{t.noVm}</>;
  return (
    <>
      {names.slice(0, NAMES_MAX).map((name, index) => [index > 0 && ", ", <a href={urlPath`/vms/${project}/${name}/network`}>{name}</a>])}
      {count > NAMES_MAX && [` ${t.and} `, <a href={urlPath`/vms?q=${[`project:${project}`, ...toPairs(labels)].join(" ")}`}>{t.moreVms(count - NAMES_MAX)}</a>]}
    </>
  );
}

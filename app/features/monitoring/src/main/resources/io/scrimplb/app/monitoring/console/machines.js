// The machines of the cluster, and how one is added.
import { drainMachine, enableMachine, revoke } from './actions.js';
import { send } from './api.js';
import { ApplicationTags } from './facts.js';
import { ago, moment, percent } from './format.js';
import { titleOf } from './titles.js';
import {
  Card,
  Copyable,
  Failure,
  Field,
  html,
  lines,
  named,
  Page,
  Pending,
  Select,
  Shared,
  Table,
  useCanChange,
  useContext,
  useEffect,
  useFields,
  useMemo,
  useResource,
  useState,
} from './ui.js';

/** @import { MarkState, RouteProps, SharedState } from './ui.js' */

/** @typedef {Api.Machine & { backend?: string }} MergedMachine with the name of the backend beside a load balancer */

/** @type {Partial<Record<Api.Machine['state'], MarkState>>} */
const MARKS = { up: 'ok', away: 'error' };
const ROLES = [
  ['backend', 'run applications'],
  ['lb', 'be an additional load balancer'],
];
const PATHS = { local: 'This machine', direct: 'Direct', tunnel: 'Tunnel' };

/** @param {Api.Machine} machine */
const isOut = ({ service }) => service === 'draining' || service === 'disabled';

/** @param {Api.Machine} machine */
export const machineMark = machine => (isOut(machine) ? 'paused' : (MARKS[machine.state] ?? 'warning'));

/**
 * The API lists processes. This merges a load balancer and the backend on its machine into one entry.
 *
 * @param {Api.Machine[]} all
 * @returns {MergedMachine[]}
 */
export function byMachine(all) {
  const merged = all.map(one =>
    one.role === 'backend' ? null : all.find(other => one.member && other['shown-with'] === one.member),
  );
  return all
    .map((one, index) => {
      const backend = merged[index];
      /** @param {'application-count' | 'in-flight'} key */
      const sum = key => (one[key] ?? 0) + (backend?.[key] ?? 0);
      return backend
        ? {
            ...one,
            backend: backend.name,
            applications: [...new Set([...(one.applications ?? []), ...(backend.applications ?? [])])],
            'application-count': sum('application-count'),
            'in-flight': sum('in-flight'),
          }
        : one;
    })
    .filter(one => !merged.includes(one));
}

/** @param {Api.Machine} machine */
function stateText(machine) {
  if (machine.state === 'away') return machine['last-seen'] ? `away, last seen ${ago(machine['last-seen'])}` : 'away';
  if (isOut(machine)) return `out of service, ${machine['in-flight'] ? 'still busy' : 'safe to stop'}`;
  return machine.state === 'old-secret' ? 'has an old secret' : machine.state;
}

/**
 * Why the user cannot invite a machine; nothing if they can.
 *
 * @param {SharedState} shared
 */
export function whyNoInvitation({ session, site }) {
  if (!site.secured)
    return `This load balancer has no secret, so it cannot create invitations.
      Start the backend with --join and the address of this load balancer.`;
  return session.owner
    ? null
    : `You are not allowed to add machines.
      Log in with the link from 'scrimp console', or run 'scrimp invite' on the load balancer.`;
}

/**
 * The command with which a machine joins, with what it needs.
 *
 * @param {Api.Invitation & { role?: string }} props
 */
export const Invitation = ({ command, 'docker-command': docker, expires, hosts, role, warnings = [] }) => html`
  <p><strong>1. Install Scrimp LB there</strong>, as you did here. With only the jar,
    write <code>java -jar scrimp-proxy.jar</code> for <code>scrimp</code>.</p>
  ${warnings.map(warning => html`<p><strong>Warning:</strong> ${warning}</p>`)}
  <p><strong>2. Paste this command.</strong></p>
  <${Copyable} id="command" label="the command" text=${command} />
  <p>Or, on a machine with Docker and the image <code>scrimp-lb</code>:</p>
  <${Copyable} id="docker-command" label="the command for Docker" text=${docker} />
  <p class="dim">
    It works once, until ${moment(expires)}, so keep it secret. The machine must be able to reach ${hosts.join(' or ')}.
  </p>
  <p class="dim">${
    role === 'lb'
      ? `The other machines must also be able to reach its cluster port (9999 by default).`
      : 'It needs no open port itself.'
  }</p>`;

const USUAL_WAIT = 60e3; // ms to paste a command on another machine, and for it to act

/**
 * Whether a time has come.
 *
 * @param {number} time in ms since 1970
 */
function useHasPassed(time) {
  const [passed, setPassed] = useState(0);
  useEffect(() => {
    const timer = setTimeout(() => setPassed(time), time - Date.now());
    return () => clearTimeout(timer);
  }, [time]);
  return passed === time;
}

const CHECK_THE_COMMAND = html`
  If you have pasted the command, read its output, and run <code>scrimp status</code> on that machine.`;

/**
 * Something that the page waits for. When that takes longer than usual, it says what to check.
 *
 * @param {{ done?: string, waiting: string, advice?: View }} props
 */
export function Progress({ done, waiting, advice = CHECK_THE_COMMAND }) {
  const isLate = useHasPassed(useMemo(() => Date.now() + USUAL_WAIT, [waiting])) && !done;
  return html`
    <div class="progress" role="status">
      ${named(done ? 'ok' : 'waiting', done || waiting, isLate && html`<small>${advice}</small>`)}
    </div>`;
}

/**
 * The wait for an invited machine, which ends when the invitation expires.
 *
 * @param {{ invitation: Api.Invitation, joined?: Api.Machine }} props
 */
export function Joining({ invitation: { expires, hosts }, joined }) {
  const hasExpired = useHasPassed(Date.parse(expires));
  if (hasExpired && !joined) {
    const again = html`<small><a href="#/machines">Add the machine again</a> for a new command.</small>`;
    return html`<div class="progress" role="status">${named('error', 'The invitation has expired', again)}</div>`;
  }
  const advice = `If you have pasted the command, its output says what is wrong.
    Most often, a firewall keeps the machine from reaching ${hosts.join(' or ')}.`;
  return html`<${Progress} waiting="Waiting for the machine…" advice=${advice}
    done=${joined && `${joined.name} has joined`} />`;
}

/**
 * The address for an invitation, and the field that changes it.
 *
 * @param {string} [fallback] is proposed if the load balancer knows neither its address nor a domain
 */
export function useInvitationHost(fallback = '') {
  const defaults = useResource('invitations/defaults', 60000).data;
  const [typed, setTyped] = useState(/** @type {string | null} */ (null));
  const needed = defaults?.['needs-host'];
  const value = typed ?? defaults?.host ?? (needed ? fallback : '');
  const hint = needed
    ? `A domain or an IP address. Its port 9999 must reach this machine, which it does not through Cloudflare's proxy.`
    : 'Only if the new machine cannot reach the usual address, for example because of NAT.';
  const hostField = html`
    <${Field} name="hosts" label="Address of this load balancer${needed ? '' : ' (optional)'}" required=${needed}
      hint=${hint} value=${value} onChange=${setTyped} />`;
  return { hosts: value.trim() || undefined, needed, hostField: defaults && hostField };
}

/** @param {{ machines: Api.Machine[] }} props */
function AddMachine({ machines }) {
  const [values, field] = useFields({ name: '', role: 'backend' });
  const { hosts, hostField } = useInvitationHost();
  const [{ invitation, before = [], error }, setState] = useState(
    /** @type {{ invitation?: Api.Invitation, before?: string[], error?: Error }} */ ({}),
  );
  const refusal = whyNoInvitation(useContext(Shared));
  const present = machines.filter(one => one.state !== 'away');
  const joined = invitation && present.find(one => !before.includes(one.id ?? one.name));
  /** @param {Event} event */
  function invite(event) {
    event.preventDefault();
    send('POST', 'invitations', { role: values.role, hosts, name: values.name.trim() || undefined }).then(
      made => setState({ invitation: made, before: machines.map(one => one.id ?? one.name) }),
      failure => setState({ error: failure }),
    );
  }
  return html`
    <${Card} id="add-machine" title="Add a machine"
      tools=${html`<a href="#/machines">${joined ? 'Done' : 'Close'}</a>`}>
      ${
        refusal
          ? html`<p>${refusal}</p>`
          : invitation
            ? html`
        <${Invitation} ...${invitation} role=${values.role} />
        <${Joining} invitation=${invitation} joined=${joined} />`
            : html`
        <form onSubmit=${invite}>
          <div class="row">
            <${Field} label="Name (optional)" placeholder="its host name" ...${field('name')} />
            <${Select} label="It will" options=${ROLES} ...${field('role')} />
          </div>
          ${hostField}
          <${Failure} error=${error} />
          <div class="buttons"><button class="main">Show the command</button></div>
        </form>`
      }
    <//>`;
}

/**
 * @param {string} name
 * @param {number | undefined} share
 */
const meter = (name, share) =>
  share != null &&
  html`
  <div class="meter ${share >= 0.9 ? 'warning' : ''}">
    <span>${name}</span><i><b style=${{ width: `${100 * Math.min(1, share)}%` }} /></i><span>${percent(share)}</span>
  </div>`;

/** @param {Api.Machine} machine */
const applicationsOf = ({ state, applications = [], 'application-count': all = 0 }) =>
  html`<${ApplicationTags} names=${applications} all=${all} none=${state === 'away' ? 'Not known' : 'None'} />`;

/** @param {Api.Machine} machine */
function revokeMachine(machine) {
  const { applications = [], 'application-count': all = 0 } = machine;
  const others = all > applications.length ? ' and others' : '';
  const loss = all ? ` It stops serving ${applications.map(titleOf).join(', ')}${others}.` : '';
  revoke(machine, `It is removed from the cluster immediately, and needs a new invitation to rejoin.${loss}`);
}

/** @param {{ machine: Api.Machine, machines: Api.Machine[] }} props */
function MachineButtons({ machine, machines }) {
  const { id, name, host, self, 'application-count': applications = 0 } = machine;
  const [text, action] = isOut(machine) ? ['Put back', enableMachine] : ['Drain', drainMachine];
  const service = html`
    <button type="button" aria-label="${text} ${name}" onClick=${() => action(machine)}>
      ${text}…
    </button>`;
  const revocation = html`
    <button type="button" aria-label="Revoke ${name}" onClick=${() => revokeMachine(machine)}>Revoke…</button>`;
  // Draining goes by the name, and would hit the machine that has taken the place of an absent one.
  const isReplaced = machine.state === 'away' && machines.some(one => one.host === host && one.state !== 'away');
  return html`${host && !isReplaced && (isOut(machine) || applications > 0) && service}${id && !self && revocation}`;
}

/** @param {Api.Machine} machine */
function nameOf(machine) {
  const role = machine.role === 'backend' ? 'Backend' : 'Load balancer';
  return named(machineMark(machine), machine.name, html`<small>${role}, ${stateText(machine)}</small>`);
}

/** @param {Api.Machine} machine */
const loadOf = ({ cpu, memory }) =>
  (cpu ?? memory) != null && html`<div>${meter('CPU', cpu)}${meter('Memory', memory)}</div>`;

/** @param {{ machines: Api.Machine[] }} props */
const MachineTable = ({ machines }) => html`
  <${Table} rows=${byMachine(machines)} rowKey=${one => `${one.name} ${one.id} ${one.member}`}
    none="There are no machines." columns=${[
      ['Machine', nameOf],
      ['Connection', one => one.state !== 'away' && lines(one.path && PATHS[one.path], one['ip-address'])],
      ['Applications', applicationsOf],
      ['Load', loadOf],
      ['Version', one => lines(one.version, one.commands && html`Commands: <code>${one.commands.prefix}</code>`)],
      useCanChange() && ['Actions', one => html`<${MachineButtons} machine=${one} machines=${machines} />`, 'actions'],
    ]} />`;

/** @param {RouteProps} props */
export function MachinesPage({ route }) {
  const { site } = useContext(Shared);
  const canChange = useCanChange();
  const adding = canChange && route.parts[1] === 'add';
  const resource = useResource('machines', adding ? 2000 : 10000, site.changed);
  const machines = resource.data?.machines;
  const tools = canChange && !adding && html`<a class="button main" href="#/machines/add">Add a machine</a>`;
  return html`
    <${Page} title="Machines" tools=${tools}>
      ${machines && adding && html`<${AddMachine} machines=${machines} />`}
      <section class="card" id="machines" aria-label="All machines">
        ${machines ? html`<${MachineTable} machines=${machines} />` : html`<${Pending} of=${resource} />`}
      </section>
    <//>`;
}

// The last step for an application on another machine: the commands, and what has happened since.
import { applicationPath, read, settingsPath } from './api.js';
import { write } from './changes.js';
import { quoted } from './format.js';
import { Invitation, Joining, Progress } from './machines.js';
import { applicationOf, Problems } from './overview.js';
import { addArguments, composeLabels } from './remote-command.js';
import { listOf, machineKey } from './settings.js';
import { titleOf } from './titles.js';
import {
  applicationLink,
  Card,
  Copyable,
  Failure,
  html,
  Shared,
  useContext,
  useEffect,
  useResource,
  useState,
} from './ui.js';

/** @import { Former, OwnDefinition } from './editor-move.js' */
/** @import { Wanted } from './remote-command.js' */

/**
 * An application whose settings are saved, and that its machine has yet to announce.
 *
 * @typedef {object} Prepared
 * @property {Wanted} wanted
 * @property {string} machine see machineKey
 * @property {Api.Invitation} [invitation] if the machine has not joined yet
 * @property {Former} [former] if the application moves
 */

/** @type {Partial<Record<NonNullable<Api.Machine['commands']>['kind'], string>>} */
const DIRECTORIES = { jar: 'the directory of the jar', archive: 'the unpacked archive' };

/**
 * A command for a machine, in the form that fits how Scrimp LB runs there.
 *
 * @param {{ id: string, machine: Api.Machine, text: string }} props
 */
function Pasted({ id, machine: { commands }, text }) {
  const directory = commands && DIRECTORIES[commands.kind];
  const note = html`
    <p class="dim">Run it in ${directory}, as the user that runs Scrimp LB. If you start that
      with <code>-c FILE</code>, add it here too.</p>`;
  return html`
    <${Copyable} id=${id} label="the command" text="${commands?.prefix ?? 'scrimp'} ${text}" />
    ${directory && note}`;
}

/** @param {{ wanted: Wanted, machine: Api.Machine }} props */
function Addition({ wanted, machine }) {
  const text = `add ${addArguments(wanted, machine.commands?.bridged).join(' ')}`;
  const hostNote = html`
    <p class="dim">The container of Scrimp LB cannot reach the host's 127.0.0.1, so let the application listen on
      172.17.0.1. That container needs <code>extra_hosts: ["host.docker.internal:host-gateway"]</code>.</p>`;
  const labels = html`
    <p>Or give the container these labels in its Compose file, and re-create it.</p>
    <${Copyable} id="labels" label="the labels" text=${composeLabels(wanted)} />`;
  return html`
    <p>Paste this command on ${machine.name}.</p>
    <${Pasted} id="command" machine=${machine} text=${text} />
    ${text.includes('=host.docker.internal:') && hostNote}
    ${wanted.container && labels}`;
}

/**
 * Says how to remove a definition that the console cannot remove.
 *
 * @param {{ name: string, former: Former, machines: Api.Machine[] }} props
 */
function Removal({ name, former: { kind, member, place }, machines }) {
  const machine = machines.find(one => one.member === member);
  if (machine && kind === 'file')
    return html`
      <p>Paste this command on ${machine.name}, which otherwise keeps getting some of the requests.</p>
      <${Pasted} id="removal" machine=${machine} text="remove ${quoted(name)}" />`;
  const what = kind === 'container' ? 'the old container or its labels' : 'the old definition';
  return html`<p id="removal">Remove ${what} on ${place}, which otherwise gets some of the requests while it runs.</p>`;
}

/**
 * Removes the old definition once the new one serves, unless it has been edited since the command was made from it.
 *
 * @param {string} name
 * @param {OwnDefinition | undefined} own
 * @param {boolean} hasArrived
 */
function useRemoval(name, own, hasArrived) {
  const [state, setState] = useState(/** @type {{ isDone?: boolean, error?: Error }} */ ({}));
  const path = settingsPath(name);
  const present = useResource(own && !state.isDone ? path : null, 2000).data;
  async function remove() {
    if ((await read(path)).text !== own?.text) return;
    await write({ method: 'DELETE', path, comment: 'only the old entry, after the move to another machine' });
    setState({ isDone: true });
  }
  useEffect(() => {
    if (own && hasArrived && !state.isDone) remove().catch(error => setState({ error }));
  }, [hasArrived]);
  return { ...state, isOutdated: !state.isDone && Boolean(present) && present?.text !== own?.text };
}

/** @param {{ name: string, machine?: Api.Machine, isPasted: boolean }} props */
const Outdated = ({ name, machine, isPasted }) => html`
  <p class="caution" role="status">${titleOf(name)} has been changed since the command was made, so the move has
    stopped. ${isPasted && 'The new entry has the old settings. Remove it with this command.'}
    ${' '}Then <a href=${applicationLink(name)}>open the site</a>, and move it again.</p>
  ${isPasted && machine && html`<${Pasted} id="removal" machine=${machine} text="remove ${quoted(name)}" />`}`;

/** @param {Prepared & { machines: Api.Machine[] }} props the machines are those that were there before */
export function Command({ wanted, machine: key, invitation, former, machines: before }) {
  const { site } = useContext(Shared);
  const { name } = wanted;
  const [domain] = listOf(wanted.keys.domains);
  const title = domain ?? name;
  const application = useResource(applicationPath(name), 2000).data;
  const machines = (useResource('machines', 2000).data?.machines ?? before).filter(one => one.state !== 'away');
  const machine = machines.find(one =>
    invitation ? !before.some(known => known.id === one.id) : machineKey(one) === key,
  );
  const endpoints = application?.endpoints ?? [];
  const arrived = endpoints.filter(one => machine?.member && one.member === machine.member);
  // A definition that was there before says nothing about whether the command has been run.
  const [isConfirmed, setConfirmed] = useState(!former?.own?.hasTwin || !addArguments(wanted).includes('--settings'));
  const answers = arrived.some(one => one.state === 'fit');
  const hasArrived = answers && isConfirmed;
  const removal = useRemoval(name, former?.own, hasArrived);
  const hasMoved = hasArrived && arrived.length === endpoints.length && (removal.isDone || !former?.own);
  const problems = application
    ? (application.problems ?? [])
    : site.problems.filter(problem => applicationOf(problem) === name);

  const joining =
    invitation &&
    html`
      <${Invitation} ...${invitation} command=${invitation.command + (wanted.container ? ' --docker' : '')} />
      <p>When the machine has joined, this page shows the command that adds ${title}.</p>
      <${Joining} invitation=${invitation} />`;
  const adding = machine && !machine.self && !hasArrived;
  const where = machine?.self ? 'this machine' : (machine?.name ?? 'the new machine');
  if (removal.isOutdated)
    return html`
      <${Card} id="paste" title="On ${where}">
        <${Outdated} name=${name} machine=${machine} isPasted=${arrived.length > 0} />
      <//>`;
  const confirmation = html`
    <p>The site already has an entry on ${where}, which may lack the settings above. Give them to it first.</p>
    <div class="buttons">
      <button type="button" onClick=${() => setConfirmed(true)}>I have done that; finish the move</button>
    </div>`;
  const moving =
    former &&
    html`
      ${!isConfirmed && confirmation}
      ${!answers && html`<p>Keep this page open. The site stays where it is until it answers on ${where}.</p>`}
      ${hasArrived && !former.own && html`<${Removal} name=${name} former=${former} machines=${machines} />`}
      <${Failure} error=${removal.error} />
      <${Progress} waiting=${hasArrived ? 'Waiting for the old entry to go…' : `Waiting for ${title} on ${where}…`}
        done=${hasMoved ? `${title} has moved to ${where}` : ''} />`;
  const appearing = html`
    <${Progress} waiting="Waiting for ${title}…" done=${application && `${title} has appeared`} />
    ${domain && html`<p>The DNS record of ${domain} has to point to the load balancer, not to that machine.</p>`}`;
  const link = html`<a class="button main" href=${applicationLink(name)}>Show ${title}</a>`;
  return html`
    <${Card} id="paste" title="On ${where}">
      ${!machine && joining}
      ${adding && html`<${Addition} wanted=${wanted} machine=${machine} />`}
      ${moving ?? appearing}
      ${problems.length > 0 && html`<${Problems} problems=${problems} />`}
      ${(former ? hasMoved : application) && html`<div class="buttons">${link}</div>`}
    <//>`;
}

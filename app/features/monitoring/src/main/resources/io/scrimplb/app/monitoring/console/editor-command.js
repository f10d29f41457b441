// The last step for an application on another machine: the command, and what has happened since.
import { applicationPath } from './api.js';
import { Invitation, Progress } from './machines.js';
import { applicationOf, Problems } from './overview.js';
import { applicationLink, Card, Copyable, html, Shared, useContext, useResource } from './ui.js';

/**
 * An application whose settings are saved, and that its machine has yet to announce.
 *
 * @typedef {object} Prepared
 * @property {string} name
 * @property {string} flag the value of --app, quoted for a shell
 * @property {string} [domain]
 * @property {Api.Invitation} [invitation] if the machine has not joined yet
 */

/** @param {Prepared & { machines: Api.Machine[] }} props the machines are those that were there before */
export function Command({ name, invitation, flag, domain, machines: before }) {
  const { site } = useContext(Shared);
  const resource = useResource(applicationPath(name), 2000);
  const application = resource.data;
  const joined = useResource('machines', 2000).data?.machines.find(
    one => one.state !== 'away' && !before.some(known => known.id === one.id),
  );
  const problems = application
    ? (application.problems ?? [])
    : site.problems.filter(problem => applicationOf(problem) === name);
  const joining =
    invitation &&
    html`
      <${Invitation} ...${invitation} flags=" --app ${flag}" />
      <${Progress} waiting="Waiting for the machine…" done=${joined && `${joined.name} has joined`} />`;
  const adding = html`
    <${Copyable} id="command" label="the command" text="sudo scrimp add ${flag}" />
    <p class="dim">With Compose, write <code>docker compose exec backend</code> for <code>sudo</code>.</p>`;
  const link = html`<a class="button main" href=${applicationLink(name)}>Show ${name}</a>`;
  return html`
    <${Card} id="paste" title="On the machine of ${name}">
      ${joining ?? adding}
      <${Progress} waiting="Waiting for ${name}…" done=${application && `${name} has appeared`} />
      ${problems.length > 0 && html`<${Problems} problems=${problems} />`}
      ${domain && html`<p>The DNS record of ${domain} has to point to the load balancer, not to that machine.</p>`}
      ${application && html`<div class="buttons">${link}</div>`}
    <//>`;
}

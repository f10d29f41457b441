// What the list and the page of an application both say about it.
import { count, list, moment, plural, readable } from './format.js';
import { headlineOf, titleOf } from './titles.js';
import { applicationLink, html, Icon } from './ui.js';

/** @import { MarkState } from './ui.js' */

/** @typedef {{ application: Api.Application }} ApplicationProps */
/** @typedef {'request' | 'connection' | 'flow'} Unit */

export const PROTECTION = {
  password: 'Password',
  login: 'Login',
  'client-certificate': 'Client certificate',
  allow: 'Allow list',
  deny: 'Deny list',
  'rate-limit': 'Rate limit',
};

export const PROTOCOLS = {
  http: 'HTTP',
  https: 'HTTPS',
  h2c: 'gRPC or HTTP/2 (h2c)',
  tcp: 'Raw TCP',
  tls: 'TLS passthrough',
  udp: 'UDP',
};

/**
 * The common causes of problems by their codes, in words that fit a row on a phone.
 *
 * @type {Record<string, string>}
 */
const BRIEF_CAUSES = {
  'container-stopped': 'Container is not running',
  'container-paused': 'Container is paused',
  'container-missing': 'Container does not exist',
  'container-unhealthy': 'Container is not healthy',
  'container-unreachable': 'Container cannot be reached',
  'container-in-other-network': 'Container is in another network',
  'container-port-closed': 'Container is not listening',
  'port-closed': 'Nothing listens on its port',
  'port-closed-in-own-container': "Its target is inside Scrimp LB's container",
  'port-not-published': 'Its public port is not published',
  'endpoint-handshake-failed': 'HTTPS to the target fails',
  'application-slow': 'Hangs or is too slow',
  'queue-too-slow': 'Too slow: visitors wait in the queue',
  'last-endpoint-drained': 'No instance is in service',
  'route-protected': 'Closed, because its protection is missing',
  'paths-closed': 'Some paths are closed, because their protection is missing',
  'inherited-protection-unknown': 'Closed, because it cannot inherit the protection above it',
};

/** @param {Api.Problem} problem */
function briefly(problem) {
  const { code, causes = [], message } = problem;
  const cause = BRIEF_CAUSES[causes[0]?.code ?? code];
  // If other instances work, the summary names the one that does not.
  return code === 'application-degraded' ? headlineOf(problem) : (cause ?? readable(message));
}

/**
 * Whether the order of a certificate has failed for a name that the CA cannot reach. The words are those of AcmeOrder.
 *
 * @param {{ message?: string }} [fault]
 */
export const needsWildcard = fault => Boolean(fault?.message?.includes('points into a LAN'));

/** @param {string} url */
const withoutScheme = url => url.replace(/^https?:\/\/|\{path}|\{query}/g, '').replace(/\/$/, '');

/**
 * What an instance is on its machine, such as cloud:80 for a container.
 *
 * @param {Api.Endpoint} endpoint
 */
function targetOf({ label, machine, name, address }) {
  if (!machine) return label;
  const port = address.split(':').at(-1);
  const target = label.slice(machine.length + 1);
  if (target === port) return `port ${port}`;
  return target === name && /^[\w.-]+$/.test(name) ? `${name}:${port}` : target;
}

/** @param {Api.Endpoint} endpoint */
export const instanceName = endpoint => targetOf(endpoint) + (endpoint.machine ? ` on ${endpoint.machine}` : '');

/** @param {ApplicationProps} props */
export function Target({ application }) {
  const { redirect, addresses = [], machines = [], endpoints, 'endpoint-count': all } = application;
  if (redirect) return html`<span><span class="dim">Redirect to</span> ${withoutScheme(redirect)}</span>`;
  if (addresses.length === 1 && !machines.length) return html`<span>${addresses[0]}</span>`;
  if (!all) return html`<span class="dim">No running instance</span>`;
  const where = machines.length > 2 ? plural(machines.length, 'machine') : list(machines);
  const what = all > 1 ? plural(all, 'instance') : targetOf(endpoints[0]);
  return html`<span>${what} ${where && html`<span class="dim">on ${where}</span>`}</span>`;
}

/**
 * Says what is wrong with a certificate, if anything is.
 *
 * @param {Api.Application['certificate']} certificate
 */
export function certificateFault(certificate) {
  if (certificate?.state === 'missing') return `${certificate.domain} has no valid certificate`;
  return certificate?.message && `The certificate of ${certificate.domain} needs attention`;
}

/** @param {Api.Application} application */
const isAsleep = ({ endpoints }) => endpoints.length > 0 && endpoints.every(one => one.state === 'sleeping');

/**
 * The mark of an application, and in words why it is not simply fine.
 *
 * @param {Api.Application} application
 * @returns {{ mark: MarkState, note?: string }}
 */
export function stateOf(application) {
  const { problems: [worst] = [], maintenance, certificate, versions = [] } = application;
  const other = versions.find(one => one.state !== 'serving');
  if (worst) return { mark: worst.severity, note: briefly(worst) };
  const fault = certificateFault(certificate);
  if (fault) return { mark: 'warning', note: needsWildcard(certificate) ? 'Needs a wildcard certificate' : fault };
  if (maintenance)
    return {
      mark: 'paused',
      note: `Offline for maintenance${maintenance.until ? ` until ${moment(maintenance.until)}` : ''}`,
    };
  if (certificate?.state === 'ordering') return { mark: 'waiting', note: 'Its certificate is being ordered' };
  if (isAsleep(application)) return { mark: 'paused', note: 'Sleeps until the next request' };
  return { mark: 'ok', note: other && `${other.version} ${other.why}` };
}

/**
 * Where clients reach an application. A wildcard is no address that a browser could open, so it is no link.
 *
 * @param {ApplicationProps & { most: number }} props
 */
export function Routes({ application: { urls = [], ports = [], domains, 'url-count': all = urls.length }, most }) {
  const shown = urls.slice(0, most);
  /** @param {string} url */
  const link = url => html`
    <a href=${url} target="_blank" rel="noopener noreferrer">${url}<${Icon} name="open" /></a>`;
  return html`
    <div class="routes">
      ${shown.map(url => /^https?:\/\//.test(url) && link(url))}
      ${!all && domains.slice(0, most).map(domain => html`<span>${domain === '*' ? 'Any domain' : domain}</span>`)}
      ${all > shown.length && html`<span class="dim">and ${count(all - shown.length)} more</span>`}
      ${ports.map(port => html`<span>Port ${port}</span>`)}
      ${!all && !ports.length && html`<span class="dim">No route</span>`}
    </div>`;
}

/**
 * Links to the first of some applications.
 *
 * @param {{ names: string[], all: number, none: string }} props
 */
export const ApplicationTags = ({ names, all, none }) => html`
  <div class="tags">
    ${names.map(name => html`<a class="tag" href=${applicationLink(name)}>${titleOf(name)}</a>`)}
    ${all > names.length && html`<span class="dim">and ${count(all - names.length)} more</span>`}
    ${!all && html`<span class="dim">${none}</span>`}
  </div>`;

/** @param {Api.Application} application */
const isClosed = ({ problems = [], domains, ports = [] }) =>
  problems
    .flatMap(problem => [problem, ...(problem.causes ?? [])])
    .some(
      ({ code }) =>
        code.startsWith('inherited-protection-') || (code === 'route-protected' && !domains.length && !ports.length),
    );

/** @param {ApplicationProps} props */
export function Protection({ application }) {
  const { protection = [], partly = [] } = application;
  if (isClosed(application)) return html`<div class="tags"><span class="tag">Closed</span></div>`;
  const isPublic = protection.every(kind => kind === 'rate-limit' || kind === 'deny' || partly.includes(kind));
  return html`<div class="tags">${isPublic && html`<span class="dim">Public</span>`}${protection.map(
    kind => html`
    <span class="tag">${PROTECTION[kind] ?? kind}${partly.includes(kind) && ' (in part)'}</span>`,
  )}</div>`;
}

/** @param {Api.Application} application */
export const isHttp = ({ protocol }) => !['tcp', 'tls', 'udp'].includes(protocol ?? '');

/**
 * What the figures of an application count.
 *
 * @param {Api.Application} application
 * @returns {Unit}
 */
export const unitOf = application =>
  isHttp(application) ? 'request' : application.protocol === 'udp' ? 'flow' : 'connection';

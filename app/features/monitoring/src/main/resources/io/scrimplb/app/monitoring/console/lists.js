// The pages of certificates and bans.
import { renew } from './actions.js';
import { send, withQuery } from './api.js';
import { ask, change, remarksOf } from './changes.js';
import { ApplicationTags, needsWildcard } from './facts.js';
import { capital, count, date, moment, plural, sentence, words } from './format.js';
import { acmeStep, Terms } from './settings.js';
import {
  Field,
  Filter,
  html,
  lines,
  named,
  Page,
  Pending,
  pace,
  Select,
  Shared,
  Stale,
  Table,
  useCanChange,
  useContext,
  useResource,
  useSettled,
} from './ui.js';
import { SupersededUploads, uploadButtons, uploadCertificate } from './uploads.js';
import { addWildcard, Wildcards, wildcardButton } from './wildcards.js';

/** @import { MarkState, Resource, RouteProps, TableProps } from './ui.js' */

const ROWS = 100;
/** @type {Record<string, string>} */
const SOURCES = { acme: 'Automatic', file: 'File', 'local-ca': 'Local CA', 'self-signed': 'Self-signed' };

/**
 * @template Answer, Row
 * @typedef {object} ListProps
 * @property {string} id
 * @property {Resource<Answer>} resource
 * @property {(answer: Answer) => Row[]} rows takes the rows from the answer
 * @property {(answer: Answer) => View} [more] says what is not shown
 */

/**
 * A page's table.
 *
 * @template Answer, Row
 * @param {ListProps<Answer, Row> & Omit<TableProps<Row>, 'rows'>} props
 */
export function List({ id, resource, rows, more, ...table }) {
  const { data } = resource;
  return html`
    <section class="card" id=${id} aria-label="All ${id}">
      ${data && html`<${Stale} of=${resource} />`}
      ${data ? html`<${Table} rows=${rows(data)} ...${table} />${more?.(data)}` : html`<${Pending} of=${resource} />`}
    </section>`;
}

/** @param {string} title */
function turnOnHttps(title) {
  change({
    title,
    text: `The load balancer then gets and renews a certificate for each domain.
      The domains have to point to it, and ports 80 and 443 have to be open.`,
    initial: { email: '' },
    fields: field => html`
      <${Field} label="Your email address (optional)" type="email" hint=${html`<${Terms} />`} ...${field('email')} />`,
    action: title,
    step: ({ email }) => ({ ...acmeStep(email), comment: 'turned on', done: 'Automatic certificates are on' }),
  });
}

/**
 * The list is read more often while a certificate is awaited.
 *
 * @param {Api.Certificates} answer
 */
const certificatePace = ({ certificates }) =>
  certificates.length && certificates.every(entry => entry['not-after'] || entry.note) ? 10000 : 2000;

/** @param {string} end */
const daysLeft = end => Math.floor((Date.parse(end) - Date.now()) / 864e5);

/** @type {(certificate: Api.Certificate) => MarkState} */
function certificateMark({ problem, note, source, 'not-after': end }) {
  if (problem) return end && daysLeft(end) < 0 ? 'error' : 'warning';
  if (!end && !note) return 'waiting';
  return source === 'self-signed' ? 'warning' : 'ok';
}

/** @param {Api.Certificate} certificate */
function certificateName(certificate) {
  const { name, hosts, source } = certificate;
  const others = hosts.filter(host => host !== name);
  return named(
    certificateMark(certificate),
    name,
    others.length > 0 && html`<small>${others.slice(0, 10).join(', ')}</small>`,
    source === 'local-ca' && html`<small>To make browsers trust it, run <code>scrimp certs ca</code>.</small>`,
  );
}

/**
 * The problem of a certificate. That of an order quotes the CA at length, so it is folded.
 *
 * @param {Api.Certificate} certificate
 */
function certificateNote({ problem, note, source, 'not-after': end }) {
  if (!problem) return note ? html`<small>${note}</small>` : null;
  if (source !== 'acme') return html`<small class="warning">${sentence(problem)}</small>`;
  const failure = end ? 'The renewal failed' : 'The order failed';
  return html`
    <details class="warning">
      <summary>${needsWildcard({ message: problem }) ? 'Needs a wildcard certificate' : failure}</summary>
      <small>${sentence(problem)}</small>
    </details>`;
}

/** @param {Api.Certificate} certificate */
const validity = ({ 'not-after': end }) =>
  end ? lines(date(end), daysLeft(end) < 0 ? 'expired' : `${plural(daysLeft(end), 'day')} left`) : 'Not issued yet';

/** @param {Api.Certificate} certificate */
function usersOf({ applications = [], source }) {
  const none = source === 'self-signed' ? 'Names without a certificate' : 'No application';
  return html`<${ApplicationTags} names=${applications.slice(0, 10)} all=${applications.length} none=${none} />`;
}

/** @param {Api.Certificate} certificate */
function renewButton(certificate) {
  const text = certificate.problem || certificate.note ? 'Try again now' : 'Renew';
  return html`
    <button type="button" aria-label="${text}: ${certificate.name}" onClick=${() => renew(certificate)}>
      ${text}…
    </button>`;
}

/** @param {Api.Certificates} answer */
const moreCertificates = answer =>
  answer.count > ROWS &&
  html`<p class="dim">These are the first of ${count(answer.count)}. Use the filter to find the others.</p>`;

/**
 * Returns rows for domains that no certificate covers, at most one for each application. With automatic certificates,
 * the list has their orders instead.
 *
 * @param {string} [filter]
 * @returns {Api.Certificate[]}
 */
function useUncoveredDomains(filter = '') {
  const { site } = useContext(Shared);
  const path = site.https === 'files' ? withQuery('overview', { limit: ROWS }) : null;
  const { data } = useResource(path, pace, site.changed);
  if (!path || !data) return [];
  const uncovered = data.applications.flatMap(({ name, certificate }) =>
    certificate?.state === 'missing' && !certificate.name ? { name, domain: certificate.domain } : [],
  );
  /** @param {string} domain */
  const namesAt = domain => uncovered.filter(one => one.domain === domain).map(one => one.name);
  const problem = 'No certificate covers it, so browsers refuse it. Upload one, or turn on automatic certificates';
  return [...new Set(uncovered.map(one => one.domain))]
    .filter(name => name.includes(filter.trim().toLowerCase()))
    .map(name => ({ name, hosts: [], source: 'none', problem, applications: namesAt(name) }));
}

/** @param {RouteProps} props */
export function CertificatesPage({ route }) {
  const { filter } = route.query;
  const { site } = useContext(Shared);
  const canChange = useCanChange();
  const resource = useResource(
    useSettled(withQuery('certificates', { filter, limit: ROWS })),
    certificatePace,
    site.changed,
  );
  const uncovered = useUncoveredDomains(filter);
  const isAutomatic = site.https === 'acme';
  const title = site.https === 'off' ? 'Turn on HTTPS' : 'Turn on automatic certificates';
  const buttons = html`
    <button type="button" onClick=${() => uploadCertificate({ isAutomatic })}>Upload a certificate…</button>
    <button type="button" onClick=${() => addWildcard(isAutomatic)}>Add a wildcard…</button>
    ${!isAutomatic && html`<button type="button" class="main" onClick=${() => turnOnHttps(title)}>${title}…</button>`}`;
  /** @param {Api.Certificate} certificate */
  function actions(certificate) {
    if (certificate.source === 'uploaded') return uploadButtons(certificate.name, isAutomatic);
    if (certificate.source !== 'acme') return null;
    return [
      needsWildcard({ message: certificate.problem }) && wildcardButton(certificate.name),
      renewButton(certificate),
    ];
  }
  const whyNone =
    site.https === 'off'
      ? 'There are no certificates, so clients use plain HTTP.'
      : 'None yet. Add an application with a domain.';
  return html`
    <${Page} title="Certificates" lead=${isAutomatic && 'The load balancer obtains and renews them automatically.'}
      tools=${html`<${Filter} label="Filter" value=${filter} />${canChange && buttons}`}>
      <${List} id="certificates" resource=${resource} rows=${answer => [...uncovered, ...answer.certificates]}
        more=${moreCertificates} rowKey=${one => `${one.name} ${one.source} ${one['load-balancers']}`}
        note=${certificateNote} none=${filter ? 'No matching certificates.' : whyNone}
        columns=${[
          ['Certificate', certificateName],
          ['Used by', usersOf],
          ['Source', one => SOURCES[one.source] ?? capital(one.source)],
          ['Valid until', one => one.source !== 'none' && validity(one)],
          canChange && ['Actions', actions, 'actions'],
        ]} />
      <${Wildcards} />
      <${SupersededUploads} isAutomatic=${isAutomatic} />
    <//>`;
}

/**
 * @param {'bans' | 'unbans'} path
 * @param {{ addresses: string[], for?: string }} body
 */
const changeBans = async (path, body) => {
  const answer = await send('POST', path, body);
  const done = `${path === 'bans' ? 'Banned' : 'Unbanned'} ${body.addresses.join(', ')}`;
  return [done, ...remarksOf(answer), ...answer.warnings].map(sentence).join(' ');
};

const BAN_DURATIONS = [
  ['1h', 'an hour'],
  ['24h', 'a day'],
  ['720h', '30 days'],
  ['', 'until I lift it'],
];

/** @param {string} [addresses] what the form starts with */
export function banClients(addresses = '') {
  ask({
    title: 'Ban clients',
    text: 'Banned clients are blocked from all applications on all load balancers. Do not ban your own address.',
    initial: { addresses, time: '24h' },
    fields: field => html`
      <${Field} label="Addresses or networks" placeholder="203.0.113.7, 198.51.100.0/24" required
        ...${field('addresses')} />
      <${Select} label="Duration" options=${BAN_DURATIONS} ...${field('time')} />`,
    action: 'Ban',
    danger: true,
    act: form => changeBans('bans', { addresses: words(form.addresses), ...(form.time && { for: form.time }) }),
  });
}

/** @param {Api.Ban} ban */
function unban({ address }) {
  ask({
    title: `Lift the ban of ${address}?`,
    text: 'The address will be able to reach your applications again.',
    action: 'Unban',
    act: () => changeBans('unbans', { addresses: [address] }),
  });
}

/** @param {Api.Ban} ban */
const unbanButton = ban =>
  html`<button type="button" aria-label="Unban ${ban.address}" onClick=${() => unban(ban)}>Unban…</button>`;

/** @param {Api.Get<'bans'>} answer */
const moreBans = ({ next, operator, automatic }) =>
  next &&
  html`<a class="more" href=${withQuery('#/bans', { after: next })}>Next ${ROWS} of ${count(operator + automatic)}</a>`;

/** @param {RouteProps} props */
export function BansPage({ route }) {
  const { filter = '', after } = route.query;
  const address = /^(\d{1,3}(\.\d{1,3}){3}|[\da-f]*:[\da-f:]*:[\da-f]+)(\/\d+)?$/i.test(filter.trim())
    ? filter.trim()
    : null;
  const resource = useResource(useSettled(withQuery('bans', address ? { address } : { after, limit: ROWS })), 15000);
  const canChange = useCanChange();
  const tools = html`
    <${Filter} label="Find an address" value=${filter} />
    ${canChange && html`<button type="button" class="main" onClick=${() => banClients()}>Ban clients…</button>`}`;
  return html`
    <${Page} title="Bans" lead="Clients that are blocked from all applications." tools=${tools}>
      <${List} id="bans" resource=${resource} more=${moreBans}
        rows=${answer => answer.bans.filter(one => address || one.address.includes(filter.trim()))}
        rowKey=${one => `${one.address} ${one.source}`} none=${filter ? 'No matching bans.' : 'Nobody is banned.'}
        columns=${[
          ['Address', one => html`<strong>${one.address}</strong>`],
          ['Banned', one => (one.source === 'automatic' ? 'After failed logins' : 'By an operator')],
          ['Since', one => moment(one.since)],
          ['Until', one => (one.until ? moment(one.until) : 'You lift it')],
          canChange && ['Actions', unbanButton, 'actions'],
        ]} />
    <//>`;
}

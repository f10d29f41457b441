// The pages of certificates, tokens and bans.
import { renew, revoke } from './actions.js';
import { send, withQuery } from './api.js';
import { ask, change } from './changes.js';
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
  Select,
  Shared,
  Table,
  useCanChange,
  useContext,
  useResource,
  useSettled,
} from './ui.js';
import { addWildcard, Wildcards } from './wildcards.js';

const ROWS = 100;
const SOURCES = { acme: 'Automatic', file: 'File', 'local-ca': 'Local CA', 'self-signed': 'Self-signed' };

/** A page's table. rows takes them from the answer, and more says what is not shown. */
const List = ({ id, resource, rows, more, ...table }) => html`
  <section class="card" id=${id} aria-label="All ${id}">
    ${resource.data ? html`<${Table} rows=${rows(resource.data)} ...${table} />${more?.(resource.data)}` : html`<${Pending} of=${resource} />`}
  </section>`;

function turnOnHttps() {
  change({
    title: 'Turn on HTTPS',
    text: 'The load balancer then gets and renews a certificate for each domain. The domains have to point to it, and ports 80 and 443 have to be open.',
    initial: { email: '' },
    fields: field =>
      html`<${Field} label="Your email address" type="email" required hint=${html`<${Terms} />`} ...${field('email')} />`,
    action: 'Turn on HTTPS',
    step: ({ email }) => ({ ...acmeStep(email), comment: 'Turn on HTTPS' }),
  });
}

/** The list is read more often while a certificate is awaited. */
const certificatePace = ({ certificates }) =>
  certificates.length && certificates.every(entry => entry['not-after']) ? 10000 : 2000;

export function CertificatesPage({
  route: {
    query: { filter },
  },
}) {
  const { site } = useContext(Shared);
  const canChange = useCanChange();
  const resource = useResource(
    useSettled(withQuery('certificates', { filter, limit: ROWS })),
    certificatePace,
    site.changed,
  );
  const daysLeft = one => Math.floor((new Date(one['not-after']) - Date.now()) / 864e5);
  const mark = one =>
    one.problem
      ? daysLeft(one) >= 0
        ? 'warning'
        : 'error'
      : !one['not-after']
        ? 'waiting'
        : one.source === 'self-signed'
          ? 'warning'
          : 'ok';
  const others = one => one.hosts.filter(host => host !== one.name);
  const tools = html`
    <${Filter} label="Filter" value=${filter} />
    ${canChange && html`<button type="button" onClick=${() => addWildcard(site.https === 'acme')}>Add a wildcard…</button>`}
    ${canChange && site.https !== 'acme' && html`<button type="button" class="main" onClick=${turnOnHttps}>Turn on HTTPS…</button>`}`;
  return html`
    <${Page} title="Certificates" lead=${site.https === 'acme' && 'The load balancer obtains and renews them automatically.'} tools=${tools}>
      <${List} id="certificates" resource=${resource} rows=${answer => answer.certificates} rowKey=${one => `${one.name} ${one['load-balancers']}`}
        none=${filter ? 'No matching certificates.' : site.https === 'off' ? 'There are no certificates, so clients use plain HTTP.' : 'None yet. Add an application with a domain.'}
        more=${answer => answer.count > ROWS && html`<p class="dim">These are the first of ${count(answer.count)}. Use the filter to find the others.</p>`}
        columns=${[
          [
            'Certificate',
            one =>
              named(
                mark(one),
                one.name,
                others(one).length > 0 && html`<small>${others(one).slice(0, 10).join(', ')}</small>`,
                one.problem && html`<small class=${mark(one)}>${sentence(one.problem)}</small>`,
              ),
          ],
          ['Source', one => SOURCES[one.source] ?? capital(one.source)],
          [
            'Valid until',
            one =>
              !one['not-after']
                ? 'Not issued yet'
                : lines(date(one['not-after']), daysLeft(one) < 0 ? 'expired' : `${plural(daysLeft(one), 'day')} left`),
          ],
          canChange && [
            'Actions',
            one =>
              one.source === 'acme' &&
              html`
      <button type="button" aria-label="${one.problem ? 'Try again now' : 'Renew'}: ${one.name}" onClick=${() => renew(one)}>
        ${one.problem ? 'Try again now…' : 'Renew…'}
      </button>`,
            'actions',
          ],
        ]} />
      <${Wildcards} />
    <//>`;
}

const limitsOf = ({ limits = {} }) =>
  Object.entries(limits)
    .filter(([, values]) => values?.length)
    .map(([kind, values]) => `${capital(kind)} ${[values].flat().join(', ')}`)
    .join('; ');

export function TokensPage() {
  const resource = useResource('tokens', 15000);
  const canChange = useCanChange();
  const lead = html`Who is logged in, who may use the API, and which machines may join. <code>scrimp token create --role viewer</code> creates a token.`;
  return html`
    <${Page} title="Tokens" lead=${lead}>
      <${List} id="tokens" resource=${resource} rows=${answer => answer.tokens} rowKey=${one => one.id} none="There are no tokens or open invitations." columns=${[
        ['Name', one => lines(html`<strong>${one.name || 'Without a name'}</strong>`, one.id)],
        ['Kind', one => capital(one.kind)],
        ['Role', one => lines(one.role, limitsOf(one))],
        [
          'Expires',
          one =>
            !one.expires
              ? 'Never'
              : new Date(one.expires) - Date.now() < 7 * 864e5
                ? moment(one.expires)
                : date(one.expires),
        ],
        canChange && [
          'Actions',
          one => html`
      <button type="button" aria-label="Revoke ${one.name || one.id}" onClick=${() => revoke(one, 'Whoever uses it loses access at once.')}>Revoke…</button>`,
          'actions',
        ],
      ]} />
    <//>`;
}

const changeBans = async (path, body) => {
  const answer = await send('POST', path, body);
  return [
    `${path === 'bans' ? 'Banned' : 'Unbanned'} ${body.addresses.join(', ')}: ${answer.message}`,
    ...answer.warnings,
  ].join('; ');
};

function ban() {
  ask({
    title: 'Ban clients',
    text: 'Banned clients are blocked from all applications on all load balancers. Do not ban your own address.',
    initial: { addresses: '', time: '24h' },
    fields: field => html`
      <${Field} label="Addresses or networks" placeholder="203.0.113.7, 198.51.100.0/24" required ...${field('addresses')} />
      <${Select} label="For" options=${[['1h', 'an hour'], ['24h', 'a day'], ['720h', '30 days'], ['', 'ever']]} ...${field('time')} />`,
    action: 'Ban',
    danger: true,
    act: ({ addresses, time }) => changeBans('bans', { addresses: words(addresses), ...(time && { for: time }) }),
  });
}

function unban({ address }) {
  ask({
    title: `Lift the ban of ${address}?`,
    text: 'The address will be able to reach your applications again.',
    action: 'Unban',
    act: () => changeBans('unbans', { addresses: [address] }),
  });
}

export function BansPage({
  route: {
    query: { filter = '', after },
  },
}) {
  const address = /^(\d{1,3}(\.\d{1,3}){3}|[\da-f]*:[\da-f:]*:[\da-f]+)(\/\d+)?$/i.test(filter.trim())
    ? filter.trim()
    : null;
  const resource = useResource(useSettled(withQuery('bans', address ? { address } : { after, limit: ROWS })), 15000);
  const canChange = useCanChange();
  const tools = html`<${Filter} label="Find an address" value=${filter} />${canChange && html`<button type="button" class="main" onClick=${ban}>Ban clients…</button>`}`;
  return html`
    <${Page} title="Bans" lead="Clients that are blocked from all applications." tools=${tools}>
      <${List} id="bans" resource=${resource} rows=${answer => answer.bans.filter(one => address || one.address.includes(filter.trim()))}
        rowKey=${one => `${one.address} ${one.source}`} none=${filter ? 'No matching bans.' : 'Nobody is banned.'}
        more=${answer => answer.next && html`<a class="more" href=${withQuery('#/bans', { after: answer.next })}>Next ${ROWS} of ${count(answer.operator + answer.automatic)}</a>`}
        columns=${[
          ['Address', one => html`<strong>${one.address}</strong>`],
          ['Banned', one => (one.source === 'automatic' ? 'After failed logins' : 'By an operator')],
          ['Since', one => moment(one.since)],
          ['Until', one => (one.until ? moment(one.until) : 'It is lifted')],
          canChange && [
            'Actions',
            one =>
              html`<button type="button" aria-label="Unban ${one.address}" onClick=${() => unban(one)}>Unban…</button>`,
            'actions',
          ],
        ]} />
    <//>`;
}

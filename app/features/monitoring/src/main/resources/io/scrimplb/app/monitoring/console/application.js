// The page of one application.
import * as actions from './actions.js';
import { applicationPath, withQuery } from './api.js';
import { TrafficCard, UsageCard } from './charts.js';
import { RecentEvents } from './events.js';
import {
  ago,
  availability,
  capital,
  count,
  date,
  duration,
  list,
  moment,
  percent,
  plural,
  sentence,
} from './format.js';
import { isHttp, Problems, Protection, Routes, stateOf, Totals, unitOf } from './overview.js';
import { RequestList } from './requests.js';
import {
  applicationLink,
  Card,
  html,
  lines,
  Mark,
  named,
  Page,
  Pending,
  pace,
  Shared,
  Table,
  useCanChange,
  useContext,
  useResource,
} from './ui.js';

/** @import { Decision } from './actions.js' */
/** @import { ApplicationProps, Unit } from './overview.js' */
/** @import { Column, MarkState, RouteProps } from './ui.js' */

/** @typedef {{ id: string, name: string, origin: string, texts: string[] }} SettingRow */

const UNIT_HEADINGS = { request: 'Requests', connection: 'Connections', flow: 'Flows' };

/** @param {Api.Endpoint} endpoint */
const isOut = ({ state }) => state === 'draining' || state === 'disabled';

/**
 * The mark of an endpoint, and its state in words.
 *
 * @param {Api.Endpoint} endpoint
 * @param {Api.Application} application
 * @returns {[MarkState, string]}
 */
function endpointState(endpoint, { protocol, problems = [] }) {
  const { state, why, 'in-flight': inFlight } = endpoint;
  const since = endpoint.since ? ` since ${moment(endpoint.since)}` : '';
  if (isOut(endpoint))
    return [
      'paused',
      `${capital(state)}${since}: ${inFlight ? `${inFlight} in flight` : 'nothing in flight, safe to stop'}`,
    ];
  const blamed = problems.find(problem => problem.endpoint === endpoint.address);
  /** @type {Partial<Record<Api.Endpoint['state'], [MarkState, string]>>} */
  const states = {
    // Nothing can ask a UDP port whether it works.
    fit: blamed
      ? [blamed.severity, 'In use, but has a problem']
      : ['ok', protocol === 'udp' ? 'In use; no known problem' : 'Ready'],
    sleeping: ['paused', `Sleeping${since}: the next request wakes it`],
    held: ['waiting', `Held${since}: its requests wait for a restart`],
    waiting: ['paused', `Out of use${since}: another version serves`],
    leaving: ['paused', 'Its machine is shutting down'],
    unchecked: ['waiting', 'Has not passed a health check yet'],
  };
  return states[state] ?? ['error', `${capital(state)}${since}${why ? `: it ${why}` : ''}`];
}

/**
 * @param {Api.Endpoint} endpoint
 * @param {Unit} unit
 */
function load(endpoint, unit) {
  const {
    'requests-per-second': requests,
    'errors-per-second': errors = 0,
    'p95-seconds': latency,
    'in-flight': inFlight,
  } = endpoint;
  if (!requests) return html`<span class="dim">${inFlight ? `${count(inFlight)} in flight` : 'Idle'}</span>`;
  return lines(
    html`${requests < 10 ? requests.toFixed(1) : count(requests)} ${unit}s per second${
      errors > 0 && html`, <span class="error">${percent(Math.min(1, errors / requests))} fail</span>`
    }`,
    latency != null && `95 % within ${duration(latency)}`,
  );
}

/** @param {ApplicationProps} props */
function Endpoints({ application }) {
  const { name, endpoints } = application;
  const canChange = useCanChange();
  const several = endpoints.length > 1;
  /** @param {Api.Endpoint} endpoint */
  const rate = endpoint => endpoint['requests-per-second'] ?? 0;
  const total = endpoints.reduce((sum, one) => sum + rate(one), 0);
  /** @param {Api.Endpoint} endpoint */
  function buttons(endpoint) {
    const [text, action] = isOut(endpoint) ? ['Put back', actions.enable] : ['Drain', actions.drain];
    const weight = html`
      <button type="button" aria-label="Weight of ${endpoint.label}" onClick=${() => actions.weigh(name, endpoint)}>
        Weight…
      </button>`;
    return html`
      ${several && weight}
      <button type="button" aria-label="${text} ${endpoint.label}" onClick=${() => action(name, endpoint)}>
        ${text}…
      </button>`;
  }
  const balancing = html`<button type="button" onClick=${() => actions.balance(name)}>Balancing…</button>`;
  return html`
    <${Card} id="endpoints" title="Endpoints" tools=${canChange && several && balancing}>
      <${Table} rows=${endpoints} rowKey=${one => `${one.address} ${one.member}`}
        none="It is not running on any machine." columns=${[
          [
            'Endpoint',
            one =>
              named(
                endpointState(one, application)[0],
                one.label,
                html`<small>${endpointState(one, application)[1]}</small>`,
              ),
          ],
          ['Now', one => load(one, unitOf(application))],
          endpoints.some(one => one.version) && ['Version', one => one.version],
          several && total > 0 && ['Share', one => percent(rate(one) / total), 'number'],
          several && ['Weight', one => one.weight, 'number'],
          canChange && ['Actions', buttons, 'actions'],
        ]} />
    <//>`;
}

/**
 * What can be decided about a version.
 *
 * @param {Api.Version} version
 * @param {Api.Version[]} all
 * @returns {Decision[]}
 */
function decisions(version, all) {
  if (version.state === 'rolled-back' || version.state === 'replaced') return ['promote', 'resume'];
  if (version.current)
    return all.some(other => other !== version && other.state !== 'rolled-back' && other.state !== 'waiting')
      ? ['roll-back']
      : [];
  return ['promote', version.held ? 'resume' : 'hold', 'roll-back'];
}

/** @param {ApplicationProps} props */
function Versions({ application: { name, versions = [] } }) {
  const canChange = useCanChange();
  /** @param {Api.Version} one */
  const text = one => one.version || '(no version)';
  if (versions.length < 2 && versions.every(one => one.state === 'serving')) return null;
  /** @param {Api.Version} one */
  const buttons = one =>
    decisions(one, versions).map(
      decision => html`
    <button type="button" aria-label="${actions.DECISIONS[decision][0]} ${text(one)}"
      onClick=${() => actions.decideVersion(name, one.version, decision)}>
      ${actions.DECISIONS[decision][0]}…
    </button>`,
    );
  return html`
    <${Card} id="versions" title="Versions">
      <${Table} rows=${versions} rowKey=${text} columns=${[
        ['Version', one => lines(html`<strong>${text(one)}</strong>`, plural(one.endpoints, 'endpoint'))],
        ['State', one => `It ${one.why}${one.progress ? `; ${one.progress}` : ''}.`],
        canChange && ['Actions', buttons, 'actions'],
      ]} />
    <//>`;
}

/** @param {{ domain: string }} props */
function Certificate({ domain }) {
  const { site } = useContext(Shared);
  const wildcard = domain.replace(/^[^.]+/, '*');
  const { data } = useResource(
    withQuery('certificates', { filter: domain.replace(/^[^.]+\./, ''), limit: 1000 }),
    30000,
    site.changed,
  );
  const found =
    data?.certificates.find(one => one.hosts.includes(domain)) ??
    data?.certificates.find(one => one.hosts.includes(wildcard));
  if (!data) return null;
  const state = !found
    ? 'has no certificate'
    : found['not-after']
      ? `has a certificate valid until ${date(found['not-after'])}`
      : 'is waiting for its certificate';
  const link = withQuery('#/certificates', { filter: found?.name });
  return html`<p>${domain} <a href=${link}>${state}</a>. ${found?.problem && sentence(found.problem)}</p>`;
}

/**
 * Turns effective values into rows. The values of one filter share a row, which is named after what the filter does.
 *
 * @param {Api.EffectiveValue[]} values
 * @param {Api.Endpoint[]} endpoints
 */
function settingRows(values, endpoints) {
  /** @type {Map<string, SettingRow>} */
  const rows = new Map();
  for (const { key, value, origin } of values) {
    if (value === null) continue;
    const [, filter, part, detail] = key.match(/^(filters(?:\[\d+])?)\.([\w-]+)\.?(.*)/) ?? [];
    const id = `${filter ?? key} ${origin}`;
    const row = rows.get(id) ?? { id, name: filter ? 'filter' : settingName(key, endpoints), origin, texts: [] };
    const isCondition = part === 'when' || part === 'unless';
    if (filter && !isCondition && row.name === 'filter') row.name = part;
    const label = [part !== row.name && part, detail]
      .filter(Boolean)
      .join(' ')
      .replace(/\[\d+]/g, '');
    const text = value.replace(/^\[(.+)]$/, '$1');
    row.texts.push(label ? `${label}: ${text}` : text);
    rows.set(id, row);
  }
  return [...rows.values()];
}

/**
 * The key of an endpoint's setting contains its address, which is an internal one if it is reached through a tunnel.
 *
 * @param {string} key
 * @param {Api.Endpoint[]} endpoints
 */
function settingName(key, endpoints) {
  const [, address, setting] = key.match(/^endpoints\.(.+)\.(state|weight)$/) ?? [];
  return address ? `${setting} of ${endpoints.find(endpoint => endpoint.address === address)?.label || address}` : key;
}

/**
 * Replaces the name of a shared document, such as applications/blog, which only the API uses.
 *
 * @param {string} origin
 */
const inWords = origin =>
  origin
    .replace(/^document static-backends\/.*/, 'the console')
    .replace(/^(applications|static-backends|members)\/[^/]*$/, 'set in the console')
    .replace(/^defaults\/applications$/, 'set for all applications');

/**
 * Where the application is defined, the certificates of its first domains, and each setting with its origin.
 *
 * @param {ApplicationProps} props
 */
function Settings({ application }) {
  const { site } = useContext(Shared);
  const { name, domains = [] } = application;
  const places =
    useResource(withQuery('definitions', { application: name }), 15000, site.changed).data?.applications[0]?.[
      'defined-in'
    ] ?? [];
  const values = useResource(`effective-config/${encodeURIComponent(name)}`, 15000, site.changed).data?.values ?? [];
  /** @param {string} origin */
  const isDefinition = origin => places.length === 1 && [origin, `document ${origin}`].includes(places[0].place);
  /** @type {Column<SettingRow>[]} */
  const columns = [
    ['Setting', row => lines(row.name, row.origin !== 'default' && !isDefinition(row.origin) && inWords(row.origin))],
    ['Value', row => row.texts.map(text => html`<div>${text}</div>`)],
  ];
  /** @param {Api.EffectiveValue[]} shown */
  const table = shown => html`
    <${Table} rows=${settingRows(shown, application.endpoints)} rowKey=${row => row.id} columns=${columns}
      none="All settings have their defaults." />`;
  return html`
    <${Card} id="settings" title="Settings">
      ${places.length > 0 && html`<p>Defined in ${list(places.map(one => inWords(one.place)))}.</p>`}
      ${
        site.https !== 'off' &&
        isHttp(application) &&
        domains
          .filter(one => one !== '*')
          .slice(0, 3)
          .map(domain => html`<${Certificate} domain=${domain} />`)
      }
      ${table(values.filter(one => one.origin !== 'default'))}
      <details><summary>Defaults</summary>${table(values.filter(one => one.origin === 'default'))}</details>
    <//>`;
}

/** @param {ApplicationProps} props */
function Summary({ application }) {
  const { name, maintenance, problems = [], redirect, 'last-request': last } = application;
  const { mark, note } = stateOf(application);
  const unit = unitOf(application);
  const changeMaintenance = maintenance ? actions.endMaintenance : actions.startMaintenance;
  return html`
    <section class="card hero ${mark}" aria-label="State">
      <div class="named">
        <${Mark} state=${mark} />
        <div>
          <h1>${name}</h1>
          <${Routes} application=${application} most=${10} />
          ${!problems.length && note && html`<p>${note}.</p>`}
          ${maintenance?.message && html`<p>Clients read: “${maintenance.message}”</p>`}
          ${redirect && html`<p>Redirects to ${redirect}</p>`}
          <div class="help">
            <${Protection} application=${application} />
            <span class="dim">${last ? `Last ${unit} ${ago(last)}` : `No ${unit} yet`}</span>
          </div>
          ${
            useCanChange() &&
            html`
            <div class="buttons">
              <a class="button main" href="${applicationLink(name)}/edit">Edit</a>
              <a class="button" href="${applicationLink(name)}/yaml">Edit YAML</a>
              <button type="button" onClick=${() => changeMaintenance(name)}>
                ${maintenance ? 'End maintenance…' : 'Maintenance…'}
              </button>
            </div>`
          }
        </div>
      </div>
      ${problems.length > 0 && html`<${Problems} problems=${problems} />`}
    </section>`;
}

/** @param {RouteProps} props */
export function ApplicationPage({ route }) {
  const [, name] = route.parts;
  const { site, span } = useContext(Shared);
  const resource = useResource(withQuery(applicationPath(name), { span }), pace(site));
  const application = resource.data;
  if (resource.error?.status === 404) {
    return html`
      <${Page} title=${name}
        lead="There is no application with this name. It will appear here as soon as it is defined.">
        <${RecentEvents} application=${name} />
      <//>`;
  }
  if (!application) return html`<${Pending} of=${resource} />`;
  const { total = {} } = application;
  const listsRequests = isHttp(application) && application['last-request'];
  const usage = html`<${UsageCard} application=${name} />`;
  return html`
    <div class="columns state">
      <${Summary} application=${application} />
      <${Totals} of=${total} unit=${UNIT_HEADINGS[unitOf(application)]}
        more=${[total.availability != null && ['Uptime', availability(total.availability)]]} />
    </div>
    <${Versions} application=${application} />
    ${!application.redirect && html`<${Endpoints} application=${application} />`}
    <div class="columns">
      <div>
        <${Settings} application=${application} />
        <${TrafficCard} application=${name} unit=${unitOf(application)} />
        ${
          listsRequests &&
          html`
          <${Card} id="requests" title="Last requests"
            tools=${html`<a href=${withQuery('#/requests', { application: name })}>All requests</a>`}>
            <${RequestList} query=${{ application: name }} most=${8} brief />
          <//>`
        }
        ${!listsRequests && usage}
      </div>
      <div>${listsRequests && usage}<${RecentEvents} application=${name} /></div>
    </div>`;
}

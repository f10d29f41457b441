// The page of one application.

import * as actions from './actions.js';
import { applicationPath, withQuery } from './api.js';
import { CacheCard } from './cache.js';
import { DailyUsage, TrafficCard } from './charts.js';
import { load as loadForm } from './editor-plan.js';
import { RecentEvents } from './events.js';
import {
  certificateFault,
  instanceName,
  isHttp,
  needsWildcard,
  Protection,
  Routes,
  stateOf,
  Target,
  unitOf,
} from './facts.js';
import { ago, availability, capital, count, date, duration, list, moment, percent, plural } from './format.js';
import { Message, Problems } from './overview.js';
import { RequestList } from './requests.js';
import { settingRows } from './setting-words.js';
import { titleOf } from './titles.js';
import {
  applicationLink,
  Card,
  Fold,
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
  useEffect,
  useResource,
  useState,
} from './ui.js';
import { wildcardButton } from './wildcards.js';

/** @import { Decision } from './actions.js' */
/** @import { ApplicationProps, Unit } from './facts.js' */
/** @import { SettingRow } from './setting-words.js' */
/** @import { Column, MarkState, RouteProps } from './ui.js' */

const LIVE = 1000; // ms between two readings while the page shows CPU and memory
const GIGABYTE = 2 ** 30; // as the sizes of machines are given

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
    suspected: ['error', `Its machine has not answered${since}`],
    unchecked: ['waiting', 'Has not passed a health check yet'],
  };
  return states[state] ?? ['error', `Failing${since}${why ? `: it ${why}` : ''}`];
}

/**
 * @param {Api.Endpoint} endpoint
 * @param {Unit} unit
 */
function activity(endpoint, unit) {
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

/** @param {Api.Application} application */
const hasLoad = ({ endpoints }) => endpoints.some(endpoint => endpoint.load);

/**
 * How much of a resource is in use.
 *
 * @param {number} share more than 1 if the requests need more than there is
 * @param {number} size
 * @param {string} unit
 * @param {number} otherShare the share of the other resource; DRF levels the greater of the two
 */
const gauge = (share, size, unit, otherShare) => html`
  <div class="meter gauge ${share < otherShare ? 'lesser' : 'dominant'} ${share >= 0.9 ? 'warning' : ''}">
    <span>${(share * size).toFixed(1)} of ${Number(size.toFixed(1))} ${unit}</span><span>${percent(share)}</span>
    <i><b style=${{ width: `${100 * Math.min(1, share)}%` }} /></i>
  </div>`;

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
      <button type="button" aria-label="Weight of ${instanceName(endpoint)}"
        onClick=${() => actions.weigh(name, endpoint)}>
        Weight…
      </button>`;
    return html`
      ${several && weight}
      <button type="button" aria-label="${text} ${instanceName(endpoint)}" onClick=${() => action(name, endpoint)}>
        ${text}…
      </button>`;
  }
  const policy = html`<p class="dim">DRF keeps each instance's busiest resource about level (estimated).</p>`;
  const balancing = html`<button type="button" onClick=${() => actions.balance(name)}>Balancing…</button>`;
  return html`
    <${Card} id="endpoints" title="Instances" tools=${canChange && several && balancing}>
      ${hasLoad(application) && policy}
      <${Table} rows=${endpoints} rowKey=${one => `${one.address} ${one.member}`}
        none="It is not running on any machine." columns=${[
          [
            'Instance',
            one =>
              named(
                endpointState(one, application)[0],
                instanceName(one),
                html`<small>${endpointState(one, application)[1]}</small>`,
              ),
          ],
          hasLoad(application) && [
            'CPU in use',
            ({ load }) => load && gauge(load.cpu, load.cores, 'cores', load.memory),
          ],
          hasLoad(application) && [
            'Memory in use',
            ({ load }) => load && gauge(load.memory, load['memory-bytes'] / GIGABYTE, 'GB', load.cpu),
          ],
          ['Now', one => activity(one, unitOf(application))],
          endpoints.some(one => one.version) && ['Version', one => one.version],
          several && total > 0 && !hasLoad(application) && ['Share', one => percent(rate(one) / total), 'number'],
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
        ['Version', one => lines(html`<strong>${text(one)}</strong>`, plural(one.endpoints, 'instance'))],
        ['State', one => `It ${one.why}${one.progress ? `; ${one.progress}` : ''}.`],
        canChange && ['Actions', buttons, 'actions'],
      ]} />
    <//>`;
}

/** @param {NonNullable<Api.Application['certificate']>} certificate */
function certificateLink({ state, name, 'not-after': end }) {
  const text = {
    valid: end && `Valid until ${date(end)}`,
    'only-behind-cloudflare': 'Only behind Cloudflare',
    ordering: 'Being ordered',
    missing: 'None',
  }[state];
  return html`<a href=${withQuery('#/certificates', { filter: name })}>${text}</a>`;
}

/**
 * Replaces the name of a shared document, such as applications/blog, which only the API uses.
 *
 * @param {string} origin
 */
const inWords = origin =>
  origin
    .replace(/^(\/.*?)(:\d+:\d+)?$/, 'the file $1')
    .replace(/^document static-backends\/.*/, 'the console')
    .replace(/^(applications|static-backends|members)\/[^/]*$/, 'set in the console')
    .replace(/^application (.*)/, (_, name) => `from ${titleOf(name)}`)
    .replace(/^defaults\/applications$/, 'set for all applications');

/**
 * Lists where an application is defined. Each announced instance has a lease of its own, so leases are folded.
 *
 * @param {string[]} places
 */
function definedIn(places) {
  const leases = places.filter(place => place.startsWith('lease '));
  const folded = html`
    <details><summary>${plural(leases.length, 'API announcement')}</summary><p>${list(leases)}</p></details>`;
  return [list(places.filter(place => !leases.includes(place)).map(inWords)), leases.length > 0 && folded];
}

/**
 * Where the application is defined, where it leads, its certificate, and each setting with its origin.
 *
 * @param {ApplicationProps} props
 */
function Settings({ application }) {
  const { site } = useContext(Shared);
  const { name, certificate } = application;
  const places =
    useResource(withQuery('definitions', { application: name }), 15000, site.changed).data?.applications[0]?.[
      'defined-in'
    ] ?? [];
  const values = useResource(`effective-config/${encodeURIComponent(name)}`, 15000, site.changed).data?.values ?? [];
  /** @param {string} origin */
  const isDefinition = origin =>
    (places.length === 1 && [origin, `document ${origin}`].includes(places[0].place)) ||
    places.some(({ place }) => place.startsWith('lease ') && place.replace('lease', 'defined on') === origin);
  /** @param {SettingRow} row */
  function nameOf({ name: words, key, origins }) {
    const elsewhere = new Set(origins.filter(origin => !isDefinition(origin)).map(inWords));
    return lines(html`<span title="In YAML: ${key}">${words}</span>`, list([...elsewhere]));
  }
  /** @type {Column<SettingRow>[]} */
  const columns = [
    ['Setting', nameOf],
    ['Value', row => row.texts.map(text => html`<div>${text}</div>`)],
  ];
  const rows = settingRows(values, application.endpoints);
  /** @param {SettingRow[]} shown */
  const table = shown =>
    shown.length > 0 && html`<${Table} rows=${shown} rowKey=${row => row.id} columns=${columns} />`;
  const yaml = html`<a href="${applicationLink(name)}/yaml">Edit YAML</a>`;
  return html`
    <${Card} id="settings" title="Settings" tools=${useCanChange() && yaml}>
      <dl class="pairs">
        <dt>Name in commands</dt><dd>${name}</dd>
        <dt>Leads to</dt><dd><${Target} application=${application} /></dd>
        ${certificate && html`<dt>Certificate</dt><dd>${certificateLink(certificate)}</dd>`}
        ${places.length > 0 && html`<dt>Defined in</dt><dd>${definedIn(places.map(({ place }) => place))}</dd>`}
      </dl>
      ${table(rows.filter(({ origins }) => origins.length > 0))}
      <${Fold} id="defaults" title="Defaults">${table(rows.filter(({ origins }) => !origins.length))}<//>
    <//>`;
}

/**
 * Leads with the checkbox for a self-signed target, if the form of this application has it and it is not yet ticked.
 *
 * @param {{ problem: Api.Problem }} props
 */
function HandshakeAdvice({ problem }) {
  const { session } = useContext(Shared);
  const [canTick, setCanTick] = useState(false);
  useEffect(() => {
    if (session.role !== 'operator') return;
    loadForm(problem.subject.name, session).then(
      ({ place, values }) => setCanTick(place !== 'elsewhere' && !values.selfSigned),
      () => setCanTick(false),
    );
  }, []);
  if (!canTick) return html`<${Message} of=${problem} />`;
  const hint = 'If the target is self-signed, choose Edit and tick “Accept a self-signed certificate”.';
  return html`
    <${Message} of=${{ message: problem.message, hint }} />
    <details><summary>Other remedies</summary><${Message} of=${{ message: problem.hint }} /></details>`;
}

/** @param {Api.Problem} problem */
const explain = problem =>
  problem.causes?.length && problem.causes.every(({ code }) => code === 'endpoint-handshake-failed')
    ? html`<${HandshakeAdvice} problem=${problem} />`
    : html`<${Message} of=${problem} />`;

/** @param {{ certificate: NonNullable<Api.Application['certificate']> }} props */
function WildcardAdvice({ certificate }) {
  return html`
    <${Message} of=${{ message: 'This name points into a LAN.', hint: 'Use a wildcard certificate.' }} />
    ${useCanChange() && html`<p class="help">${wildcardButton(certificate.domain)}</p>`}
    <details><summary>Why the order failed</summary><${Message} of=${certificate} /></details>`;
}

/** @param {ApplicationProps} props */
function CertificateWarning({ application: { certificate } }) {
  const fault = certificateFault(certificate);
  if (!certificate || !fault) return null;
  const reason = needsWildcard(certificate)
    ? html`<${WildcardAdvice} certificate=${certificate} />`
    : html`
    <${Message} of=${certificate} />
    <div class="help"><a href="#/certificates">Show certificates</a></div>`;
  return html`<ul class="problems"><li>${named('warning', fault, reason)}</li></ul>`;
}

/** @param {ApplicationProps} props */
function Summary({ application }) {
  const { session } = useContext(Shared);
  const { name, maintenance, problems = [], 'last-request': last } = application;
  const { mark, note } = stateOf(application);
  const unit = unitOf(application);
  const buttons = html`
    <div class="buttons">
      <a class="button main" href="${applicationLink(name)}/edit">Edit</a>
      <${actions.OfflineButton} application=${application} />
      <button type="button" class="error" onClick=${() => actions.remove(application, session)}>Remove…</button>
    </div>`;
  return html`
    <section class="card hero ${mark}" aria-label="State">
      <div class="title">
        <div class="named">
          <${Mark} state=${mark} />
          <div>
            <h1>${titleOf(application)}</h1>
            <div class="help">
              <${Routes} application=${application} most=${10} />
              <${Protection} application=${application} />
              <span class="dim">${last ? `Last ${unit} ${ago(last)}` : `No ${unit} yet`}</span>
            </div>
            ${note && mark !== 'error' && mark !== 'warning' && html`<p>${note}.</p>`}
            ${isHttp(application) && maintenance?.message && html`<p>Visitors read: “${maintenance.message}”</p>`}
          </div>
        </div>
        ${useCanChange() && buttons}
      </div>
      ${problems.length > 0 && html`<${Problems} problems=${problems} explain=${explain} />`}
      <${CertificateWarning} application=${application} />
    </section>`;
}

/** @param {ApplicationProps} props */
function Traffic({ application }) {
  const { name, total = {} } = application;
  const requests = html`
    <${Fold} id="requests" title="Last requests">
      <${RequestList} query=${{ application: name }} most=${8} brief />
      <a class="more" href=${withQuery('#/requests', { application: name })}>All requests</a>
    <//>`;
  return html`
    <${TrafficCard} application=${name} unit=${unitOf(application)} totals=${total}
      more=${total.availability != null && ['Uptime', availability(total.availability)]}>
      ${isHttp(application) && application['last-request'] && requests}
      <${Fold} id="usage" title="Transfer and uptime by day"><${DailyUsage} application=${name} /><//>
    <//>`;
}

/** @param {RouteProps} props */
export function ApplicationPage({ route }) {
  const [, name] = route.parts;
  const { site, span } = useContext(Shared);
  const resource = useResource(withQuery(applicationPath(name), { span }), data => (hasLoad(data) ? LIVE : pace(site)));
  const application = resource.data;
  if (resource.error?.status === 404) {
    return html`
      <${Page} title=${titleOf(name)}
        lead="There is no application with this name. It will appear here as soon as it is defined.">
        <${RecentEvents} application=${name} />
      <//>`;
  }
  if (!application) return html`<${Pending} of=${resource} />`;
  const instances = !application.redirect && html`<${Endpoints} application=${application} />`;
  const needsFullWidth = application.endpoints.length > 1 || hasLoad(application);
  return html`
    <${Summary} application=${application} />
    <${Versions} application=${application} />
    ${needsFullWidth && instances}
    <div class="columns halves">
      <${Settings} application=${application} />
      <div>
        ${!needsFullWidth && instances}
        <${Traffic} application=${application} />
        ${isHttp(application) && html`<${CacheCard} name=${name} />`}
      </div>
    </div>
    <${RecentEvents} application=${name} />`;
}

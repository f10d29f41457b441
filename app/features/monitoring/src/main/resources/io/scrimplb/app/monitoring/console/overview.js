// The first page: whether all is well, what is wrong, and the applications.
import { drainAt } from './actions.js';
import { withQuery } from './api.js';
import { TrafficCard, Trend } from './charts.js';
import { ClosedRoutes } from './closed.js';
import { RecentEvents } from './events.js';
import { FlowCard } from './flow.js';
import { ago, bytes, count, duration, localTimes, moment, plural, transfer } from './format.js';
import {
  applicationLink,
  Card,
  Figures,
  Filter,
  html,
  lines,
  Mark,
  named,
  Page,
  Pending,
  Shared,
  SPANS,
  SpanSwitch,
  setQuery,
  Table,
  useCanChange,
  useContext,
  useResource,
  useState,
} from './ui.js';

/** @import { Figure, MarkState, Route, RouteProps } from './ui.js' */

/** @typedef {{ application: Api.Application }} ApplicationProps */
/** @typedef {'request' | 'connection' | 'flow'} Unit */

export const PAGE_SIZE = 25; // applications
const SHOWN_PROBLEMS = 4;
const ALL_PROBLEMS = 200;

const PROTECTION = {
  password: 'Password',
  login: 'Login',
  'client-certificate': 'Client certificate',
  allow: 'Allow list',
  deny: 'Deny list',
  'rate-limit': 'Rate limit',
};

/**
 * Returns the name of the application that a problem is about, if it is about one.
 *
 * @param {Api.Problem} problem
 */
export const applicationOf = ({ subject }) => (subject.kind === 'application' ? subject.name : undefined);

/**
 * The problems, with those first whose applications have failed the most requests.
 *
 * @param {Api.Overview} site
 */
function worstFirst({ problems, applications }) {
  /** @param {Api.Problem} problem */
  const harm = problem =>
    problem.severity !== 'error'
      ? -1
      : (applications.find(one => one.name === applicationOf(problem))?.total?.errors ?? 0);
  return [...problems].sort((a, b) => harm(b) - harm(a));
}

/**
 * The state of everything: its mark, a sentence, and a few words. The load balancer judges; the page only says so if it
 * cannot know.
 *
 * @param {Api.Overview} site
 * @param {Error | undefined} lost
 * @returns {{ mark: MarkState, text: string, short: string }}
 */
export function headline(site, lost) {
  if (lost) return { mark: 'waiting', text: 'The state is not known', short: 'No connection' };
  const [worst] = worstFirst(site);
  const problems = site['problem-count'];
  const { applications } = site.totals;
  if (worst) return { mark: worst.severity, text: worst.summary, short: plural(problems, 'problem') };
  if (site.unanswered.length)
    return {
      mark: 'warning',
      text: `${plural(site.unanswered.length, 'load balancer')} did not answer`,
      short: 'Incomplete',
    };
  if (!applications) return { mark: 'ok', text: 'No application yet', short: 'Ready' };
  return {
    mark: 'ok',
    text: applications === 1 ? 'The application is fine' : `All ${count(applications)} applications are fine`,
    short: 'All fine',
  };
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
  const { problems: [worst] = [], maintenance, versions = [] } = application;
  const other = versions.find(one => one.state !== 'serving');
  if (worst) return { mark: worst.severity, note: localTimes(worst.message) };
  if (maintenance)
    return {
      mark: 'paused',
      note: `Closed for maintenance${maintenance.until ? ` until ${moment(maintenance.until)}` : ''}`,
    };
  if (isAsleep(application)) return { mark: 'paused', note: 'Sleeps until the next request' };
  return { mark: 'ok', note: other && `${other.version} ${other.why}` };
}

/**
 * Where the subject of a problem is shown: the address and the text of the link.
 *
 * @param {Api.Problem} problem
 */
function placeOf(problem) {
  const application = applicationOf(problem);
  const { kind } = problem.subject;
  if (application) return [applicationLink(application), `Show ${application}`, application];
  if (['certificate', 'certificates', 'certificates of'].includes(kind)) return ['#/certificates', 'Show certificates'];
  if (['backend', 'load balancer', 'member'].includes(kind)) return ['#/machines', 'Show machines'];
  return kind === 'shared configuration' ? ['#/events', 'Show changes'] : [];
}

/**
 * The message of a problem, with its hint on a line of its own, and commands as code.
 *
 * @param {{ of: Api.Problem }} props
 */
function Message({ of: { message, hint } }) {
  /** @param {string} text */
  const withCode = text =>
    localTimes(text)
      .split(/'((?:sudo )?scrimp (?:\\.|[^'\\])+)'/)
      .map((part, i) => (i % 2 ? html`<code>${part}</code>` : part));
  return html`<p>${withCode(message)}</p>${hint && html`<p><strong>To fix it:</strong> ${withCode(hint)}</p>`}`;
}

/** @param {{ problem: Api.Problem }} props */
function Help({ problem }) {
  const [link, text, application] = placeOf(problem);
  const { endpoint } = problem;
  const drainButton =
    useCanChange() &&
    application &&
    endpoint &&
    html`
      <button type="button" class="main" onClick=${() => drainAt(application, endpoint)}>Drain this endpoint…</button>`;
  return html`
    <div class="help">
      ${drainButton}
      ${link && location.hash !== link && html`<a href=${link}>${text}</a>`}
      <span class="dim">Since ${moment(problem.since)}</span>
    </div>`;
}

/** @param {{ problems: Api.Problem[] }} props */
export const Problems = ({ problems }) => html`
  <ul class="problems">${problems.map(
    problem => html`
    <li key=${problem.object + problem.summary + problem.since}>
      ${named(problem.severity, problem.summary, html`<${Message} of=${problem} /><${Help} problem=${problem} />`)}
    </li>`,
  )}
  </ul>`;

export function ProblemsPage() {
  const { site } = useContext(Shared);
  const path = withQuery('problems', { limit: ALL_PROBLEMS });
  const resource = useResource(path, 15000, `${site.changed} ${site['problem-count']}`);
  const { problems, count: all = 0 } = resource.data ?? {};
  const found = problems && (all ? html`<${Problems} problems=${problems} />` : named('ok', 'There is no problem'));
  const more = html`<p class="dim">These are the first of ${count(all)}. <code>scrimp status</code> lists all.</p>`;
  return html`
    <${Page} title="Problems" lead="The same list as in scrimp status, scrimp doctor and your alerts.">
      <section class="card" id="problems">
        ${found ?? html`<${Pending} of=${resource} />`}
        ${all > ALL_PROBLEMS && more}
      </section>
    <//>`;
}

/** Until the reader expands it, a wide screen explains only the worst problem, and a phone shows a single line. */
function Headline() {
  const [expanded, setExpanded] = useState(false);
  const { site, lost } = useContext(Shared);
  const { mark, text } = headline(site, lost);
  const { totals } = site;
  const [worst, ...others] = lost ? [] : worstFirst(site).slice(0, SHOWN_PROBLEMS);
  const calm = lost
    ? 'The last known state is shown below.'
    : site.unanswered.length
      ? 'Its traffic and its problems are missing here.'
      : `${plural(totals.machines, 'machine')}, no problems.`;
  const all = site['problem-count'];
  const expander = html`
    <button type="button" class="link expand ${others.length ? '' : 'single'}" aria-expanded=${expanded}
      onClick=${() => setExpanded(!expanded)}>
      ${expanded ? 'Show less' : others.length ? `and ${count(all - 1)} more` : 'Details'}
    </button>`;
  const more = html`<a class="more" href="#/problems">All ${count(all)} problems</a>`;
  return html`
    <section class="card hero ${mark} ${worst ? (expanded ? 'expanded' : 'collapsed') : ''}" aria-label="State">
      <div class="named">
        <${Mark} state=${mark} />
        <div>
          <div class="headline">
            <div role="status"><h1 id="headline">${text}</h1></div>
            ${worst && expander}
          </div>
          <div id="cause">${worst ? html`<${Message} of=${worst} />` : calm}</div>
          ${worst && html`<${Help} problem=${worst} />`}
        </div>
      </div>
      ${expanded && others.length > 0 && html`<${Problems} problems=${others} />`}
      ${expanded && !lost && all > SHOWN_PROBLEMS && more}
    </section>`;
}

/**
 * @typedef {object} TotalsProps
 * @property {Api.Usage} of
 * @property {string} [unit]
 * @property {Maybe<Figure>[]} [more]
 */

/**
 * The sums of the time span, of everything or of one application.
 *
 * @param {TotalsProps} props
 */
export function Totals({ of: totals, unit = 'Requests', more = [] }) {
  const { span } = useContext(Shared);
  const { requests = 0, errors = 0 } = totals;
  return html`
    <section class="card totals" aria-label="Totals">
      <div class="title"><h2>Last ${SPANS[span]}</h2><${SpanSwitch} /></div>
      <${Figures} of=${[
        [unit, count(requests)],
        ['Failed', errors ? count(errors) : 'None', errors ? 'error' : ''],
        ['Transfer', bytes(transfer(totals))],
        ...more,
      ]} />
    </section>`;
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
    <a href=${url} target="_blank" rel="noopener noreferrer">${url.replace(/^https:\/\//, '').replace(/\/$/, '')}</a>`;
  return html`
    <div class="routes">
      ${shown.map(url => /^https?:\/\//.test(url) && link(url))}
      ${!all && domains.slice(0, most).map(domain => html`<span>${domain === '*' ? 'Any domain' : domain}</span>`)}
      ${all > shown.length && html`<span class="dim">and ${count(all - shown.length)} more</span>`}
      ${ports.map(port => html`<span>Port ${port}</span>`)}
      ${!all && !ports.length && html`<span class="dim">No route</span>`}
    </div>`;
}

/** @param {ApplicationProps} props */
export function Protection({ application: { protection = [], partly = [] } }) {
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

/** @param {Api.Application} application */
function place({ redirect, problems = [], machines = [], endpoints, 'endpoint-count': all = endpoints.length }) {
  if (redirect) return lines('Redirect', `to ${redirect.replace(/^https:\/\/|\{path}|\{query}/g, '')}`);
  if (!all) return html`<span class="dim">Nowhere</span>`;
  const names = machines.length ? machines : endpoints.map(one => one.label);
  const ready = endpoints.filter(
    one => one.state === 'fit' && !problems.some(problem => problem.endpoint === one.address),
  ).length;
  return lines(
    names.length > 3 ? `${names.slice(0, 2).join(', ')} and others` : names.join(', '),
    all > endpoints.length ? plural(all, 'endpoint') : all > 1 && `${ready} of ${all} up`,
  );
}

/** @param {Api.Application} application */
function traffic(application) {
  const { total = {}, trend = [] } = application;
  const unit = unitOf(application);
  if (!total.requests && !transfer(total)) return html`<span class="dim">No ${unit}s</span>`;
  const { requests = 0, errors = 0 } = total;
  const failed = errors > 0 && html`, <span class="error">${count(errors)} failed</span>`;
  const sums = lines(plural(requests, unit), html`${bytes(transfer(total))}${failed}`);
  return html`<div class="traffic"><${Trend} values=${trend} />${sums}</div>`;
}

/** @param {Api.Application} application */
function name(application) {
  const { mark, note } = stateOf(application);
  return named(
    mark,
    html`<a href=${applicationLink(application.name)}>${application.name}</a>`,
    html`<${Routes} application=${application} most=${1} />`,
    note && html`<small class=${mark}>${note}</small>`,
  );
}

/** @param {{ query: Route['query'] }} props */
function Applications({ query }) {
  const { site, span } = useContext(Shared);
  const page = Math.floor(Number(query.page)) || 1;
  const pages = Math.ceil(site.matched / PAGE_SIZE);
  /** @type {(text: string, to: number) => View} */
  const turn = (text, to) => html`
    <button type="button" disabled=${to < 1 || to > Math.max(pages, page - 1)} onClick=${() => setQuery({ page: to })}>
      ${text}
    </button>`;
  const pager = html`
    <div class="buttons">
      ${turn('Previous', page - 1)}<span>Page ${page} of ${count(pages)}</span>${turn('Next', page + 1)}
    </div>`;
  const tools = html`
    <${Filter} label="Filter" value=${query.filter} />
    ${useCanChange() && html`<a class="button main" href="#/add">Add application</a>`}`;
  return html`
    <${Card} id="applications" title="Applications" tools=${tools}>
      <${Table} rows=${site.applications} rowKey=${one => one.name} none="No matching applications." columns=${[
        ['Application', name],
        ['Runs on', place],
        ['Protection', application => html`<${Protection} application=${application} />`],
        [`Last ${SPANS[span]}`, traffic],
        [
          'Last request',
          ({ 'last-request': time }) => (time ? ago(time) : html`<span class="dim">None yet</span>`),
          'number',
        ],
      ]} />
      ${(pages > 1 || page > 1) && pager}
    <//>`;
}

function Welcome() {
  const { site } = useContext(Shared);
  return html`
    ${site.problems.length > 0 && html`<${Headline} />`}
    <${ClosedRoutes} />
    <section class="card welcome" id="empty">
      <img src="/console/icon.svg" alt="" width="64" height="64" />
      ${site.problems.length ? html`<h2>No application yet</h2>` : html`<h1>No application yet</h1>`}
      <p>The load balancer on ${site.self} is ready. Give it a domain, and pick a container or enter the
        port of an application.</p>
      ${useCanChange() && html`<a class="button main" href="#/add">Add your first application</a>`}
      <p class="dim">The equivalent command is <code>scrimp add blog=3000,blog.example.com</code></p>
    </section>`;
}

/** @param {RouteProps} props */
export function OverviewPage({ route }) {
  const { totals } = useContext(Shared).site;
  const slowest = totals['p95-seconds'];
  if (!totals.applications) return html`<${Welcome} />`;
  const responseTime =
    slowest != null &&
    html`<span title="95 % of requests in the last minute were at least this fast">${duration(slowest)}</span>`;
  return html`
    <div class="columns state overview">
      <${Headline} />
      <${Totals} of=${totals} more=${[slowest != null && ['Response time', responseTime]]} />
    </div>
    <${ClosedRoutes} />
    <${Applications} query=${route.query} />
    <div class="columns activity">
      <div><${TrafficCard} /><${FlowCard} /></div>
      <${RecentEvents} />
    </div>`;
}

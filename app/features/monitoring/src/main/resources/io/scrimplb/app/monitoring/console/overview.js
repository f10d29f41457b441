// The first page: whether all is well, what is wrong, and the applications.
import { drainAt } from './actions.js';
import { withQuery } from './api.js';
import { Applications } from './applications.js';
import { TrafficCard } from './charts.js';
import { BlockingRoutes, UnusedRoutes, useClosedRoutes } from './closed.js';
import { RecentEvents } from './events.js';
import { FlowCard } from './flow.js';
import { count, duration, moment, plural, readable } from './format.js';
import { headlineOf, titleOf } from './titles.js';
import {
  applicationLink,
  html,
  Mark,
  named,
  Page,
  Pending,
  Shared,
  useCanChange,
  useContext,
  useResource,
  useState,
} from './ui.js';

/** @import { MarkState, RouteProps } from './ui.js' */

const SHOWN_PROBLEMS = 4;
const ALL_PROBLEMS = 200;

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
  if (worst) return { mark: worst.severity, text: headlineOf(worst), short: plural(problems, 'problem') };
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

/**
 * Where the subject of a problem is shown: the address and the text of the link.
 *
 * @param {Api.Problem} problem
 */
function placeOf(problem) {
  const application = applicationOf(problem);
  const { kind } = problem.subject;
  if (application) return [applicationLink(application), `Show ${titleOf(application)}`, application];
  if (['certificate', 'certificates', 'certificates of'].includes(kind)) return ['#/certificates', 'Show certificates'];
  if (['backend', 'load balancer', 'member'].includes(kind)) return ['#/machines', 'Show machines'];
  return kind === 'shared configuration' ? ['#/events', 'Show changes'] : [];
}

/**
 * The message of a problem, with its hint on a line of its own, and commands and YAML as code.
 *
 * @param {{ of: { message?: string, hint?: string } }} props
 */
export function Message({ of: { message = '', hint } }) {
  /** @param {string} text */
  const withCode = text =>
    text
      .split(/'((?:sudo )?scrimp (?:\\.|[^'\\])+|[a-z-]+: [[{][^']+|public: true)'/)
      .map((part, i) => (i % 2 ? html`<code>${part}</code>` : readable(part)));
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
      <button type="button" class="main" onClick=${() => drainAt(application, endpoint)}>Drain this instance…</button>`;
  return html`
    <div class="help">
      ${drainButton}
      ${link && location.hash !== link && html`<a href=${link}>${text}</a>`}
      <span class="dim">Since ${moment(problem.since)}</span>
    </div>`;
}

/** @param {{ problems: Api.Problem[], explain?: (problem: Api.Problem) => View }} props */
export const Problems = ({ problems, explain = problem => html`<${Message} of=${problem} />` }) => html`
  <ul class="problems">${problems.map(
    problem => html`
    <li key=${problem.object + problem.summary + problem.since}>
      ${named(problem.severity, headlineOf(problem), explain(problem), html`<${Help} problem=${problem} />`)}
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
    <${Page} title="Problems"
      lead=${html`The same list as in <code>scrimp status</code>, <code>scrimp doctor</code> and your alerts.`}>
      <section class="card" id="problems">
        ${found ?? html`<${Pending} of=${resource} />`}
        ${all > ALL_PROBLEMS && more}
      </section>
    <//>`;
}

/**
 * Returns the overview without the problems of the applications that are listed, and of their certificates.
 *
 * @param {Api.Overview} site
 * @returns {Api.Overview}
 */
function withoutListedProblems(site) {
  // The overview has only the first problems, and any of the others may lack a row.
  if (site['problem-count'] > site.problems.length) return site;
  /** @param {Api.Problem} problem */
  const hasRow = problem =>
    site.applications.some(({ name, certificate }) =>
      problem.subject.kind === 'certificate'
        ? certificate?.message && certificate.name === problem.subject.name
        : name === applicationOf(problem),
    );
  const problems = site.problems.filter(problem => !hasRow(problem));
  return { ...site, problems, 'problem-count': problems.length };
}

/** Says that all is well, or shows the problems that have no row. It takes one line until the reader expands it. */
function Headline() {
  const [expanded, setExpanded] = useState(false);
  const { site: whole, lost } = useContext(Shared);
  const site = withoutListedProblems(whole);
  const { mark, text } = headline(site, lost);
  if (mark === 'ok' && whole.problems.length)
    return html`<div class="spoken" role="status"><h1 id="headline">${headline(whole, lost).text}</h1></div>`;
  const { totals } = site;
  const [worst, ...others] = lost ? [] : worstFirst(site).slice(0, SHOWN_PROBLEMS);
  const calm = lost
    ? 'The last known state is shown below.'
    : site.unanswered.length
      ? 'Its traffic and its problems are missing here.'
      : `${plural(totals.machines, 'machine')}, no problems.`;
  const all = site['problem-count'];
  const expander = html`
    <button type="button" class="link expand" aria-expanded=${expanded}
      onClick=${() => setExpanded(!expanded)}>
      ${expanded ? 'Show less' : others.length ? `and ${count(all - 1)} more` : 'Details'}
    </button>`;
  const more = html`<a class="more" href="#/problems">All ${count(whole['problem-count'])} problems</a>`;
  return html`
    <section class="card hero banner ${mark} ${worst ? (expanded ? 'expanded' : 'collapsed') : 'calm'}"
      aria-label="State">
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

function Welcome() {
  const { site } = useContext(Shared);
  return html`
    ${site.problems.length > 0 && html`<${Headline} />`}
    <section class="card welcome" id="empty">
      <img src="/console/icon.svg" alt="" width="64" height="64" />
      ${site.problems.length ? html`<h2>No application yet</h2>` : html`<h1>No application yet</h1>`}
      <p>The load balancer on ${site.self} is ready. Give it a domain, and pick a container or enter the
        address of an application.</p>
      ${useCanChange() && html`<a class="button main" href="#/add">Add your first application</a>`}
    </section>`;
}

/** @param {RouteProps} props */
export function OverviewPage({ route }) {
  const { totals } = useContext(Shared).site;
  const closed = useClosedRoutes();
  const unused = html`<${UnusedRoutes} routes=${closed.filter(route => !route['holds-back'])} />`;
  const blocking = html`<${BlockingRoutes} routes=${closed.filter(route => route['holds-back'])} />`;
  if (!totals.applications) return html`${blocking}<${Welcome} />${unused}`;
  const slowest = totals['p95-seconds'];
  const responseTime =
    slowest != null &&
    html`<span title="95 % of requests in the last minute were at least this fast">${duration(slowest)}</span>`;
  return html`
    <${Headline} />
    ${blocking}
    <${Applications} query=${route.query} />
    ${unused}
    <div class="columns">
      <div>
        <${TrafficCard} totals=${totals} more=${slowest != null && ['Response time', responseTime]} />
        <${FlowCard} />
      </div>
      <${RecentEvents} />
    </div>`;
}

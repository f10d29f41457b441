// The requests of the last week, and why a request goes where it goes.
import { read, withQuery } from './api.js';
import {
  capital,
  causeInWords,
  count,
  date,
  day,
  duration,
  exactClock,
  outcomeInWords,
  percent,
  readable,
} from './format.js';
import { FIELD_NAMES, FIELDS, Missing, PeriodEvents, Summary, valueInWords } from './request-summary.js';
import { filterInWords } from './setting-words.js';
import { titleOf } from './titles.js';
import {
  applicationLink,
  Card,
  Field,
  Filter,
  html,
  linkWith,
  openDialog,
  Page,
  Pending,
  Stale,
  Switch,
  setQuery,
  Table,
  useEffect,
  useFields,
  useRef,
  useResource,
  useSettled,
  useState,
} from './ui.js';

/** @import { Resource, RouteProps } from './ui.js' */

/** @typedef {[name: string, text: View]} Pair */
/** @typedef {import('./api.js').Query} Query */

/** @type {[value: string, text: string][]} */
const STATUSES = [
  ['', 'All'],
  ['2xx', '2xx'],
  ['3xx', '3xx'],
  ['4xx', '4xx'],
  ['5xx', '5xx'],
];
/** The choices beside the statuses, which are parameters of the API. */
const SCOPES = { errors: 'Failed', slow: 'Slow', unrouted: 'Unrouted' };
/** The periods that end now, in seconds. */
const PERIODS = { '1h': 3600, '24h': 86400, '7d': 604800 };
const LIVE = 3000; // ms between two readings of the list
const SUMMARY = 10000; // ms between two readings of the summary
const PAST = 300000; // ms between two readings about a period that has ended

/**
 * A query may read the whole log, so it is repeated the less often the longer it takes.
 *
 * @param {Query} query
 * @param {number} least in ms
 * @returns {(answer: unknown, took: number) => number}
 */
const pauseFor = (query, least) => (_, took) =>
  Date.parse(String(query.until)) < Date.now() ? PAST : Math.max(least, 10 * took);

/** @param {Api.Request} request */
const keyOf = request => `${request['load-balancer']} ${request.time} ${request.serial}`;

/** @param {Api.Request} request */
const level = ({ status, error }) => (status >= 500 || !status ? 'error' : status >= 400 || error ? 'warning' : '');

/** @param {Api.Request} request */
const statusInWords = ({ status, error }) => [status, error && causeInWords(error)].filter(Boolean).join(' ') || 'none';

/** @param {Maybe<Pair>[]} entries */
const pairs = entries => html`
  <dl class="pairs">
    ${entries.filter(Boolean).map(([name, text]) => text && html`<dt>${name}</dt><dd>${text}</dd>`)}
  </dl>`;

/** @type {(name: string, text: View) => Pair} */
const pair = (name, text) => [name, text];

/** @param {string} text */
const advice = text => pair('Advice', readable(text));

/**
 * The steps of one request in an answer of /explain.
 *
 * @param {Api.ExplainedRequest} request
 * @returns {Maybe<Pair>[]}
 */
function steps({ url, listener, certificate, filters, route, application, result }) {
  const endpoints = application?.endpoints ?? [];
  const end = certificate?.valid && certificate['not-after'];
  const outcome = result.message.replace(/(?<=^to |\bof )[\w.-]+(?= at |$)/, titleOf);
  return [
    ['Request', url],
    listener && ['Listener', `Port ${listener.name}, ${listener.protocol}`],
    certificate && [
      'Certificate',
      `${certificate.name}, ${end ? `valid until ${date(end)}` : 'not valid for this request'}`,
    ],
    route && ['Route', `${route.host}${route.path} \u2192 ${titleOf(route.application ?? '')}`],
    ...filters.map(filterInWords),
    [
      'Instance',
      endpoints
        .filter(one => one.candidate)
        .map(one => `${one.target} (${percent(one.share ?? 0)})`)
        .join(', '),
    ],
    ...endpoints
      .filter(one => !one.candidate)
      .map(one => pair('Left out', `${one.target} ${one.objections?.map(({ reason }) => reason).join(', ')}`)),
    ['Result', `${capital(result.kind)}: ${outcome}`],
  ];
}

/**
 * @typedef {object} ExplanationProps
 * @property {string} url
 * @property {string} [method]
 * @property {string} [client]
 */

/**
 * What the load balancer would do with a request now.
 *
 * @param {ExplanationProps} props
 */
function Explanation({ url, method, client }) {
  const [{ answer, error }, setState] = useState(/** @type {{ answer?: Api.Explanation, error?: Error }} */ ({}));
  useEffect(() => {
    read(withQuery('explain', { url, method, client })).then(
      explanation => setState({ answer: explanation }),
      failure => setState({ error: failure }),
    );
  }, []);
  const found = answer && pairs([...answer.requests.flatMap(steps), ...answer.advice.map(advice)]);
  return html`
    <div id="explanation" aria-live="polite">
      ${found ?? html`<${Pending} of=${{ error }} />`}
    </div>`;
}

/** @param {Api.Request} request */
function explain(request) {
  const { status, error, label, application } = request;
  const outcome = error
    ? `The load balancer reports: ${causeInWords(error)} (${error}).`
    : label
      ? 'This response came from the application.'
      : '';
  openDialog(
    `${request.method} ${request.url}`,
    close => html`
    ${pairs([
      ['Answer', `${status || 'None'} after ${duration(request['duration-seconds'])}. ${outcome}`],
      ['Cache', capital(request['cache-description'] ?? '')],
      ['Time', `${day(request.time)}, ${exactClock(request.time)}`],
      ['Client', request.client],
      ['User', request.user],
      ['User agent', request['user-agent']],
      ['Referrer', request.referrer],
      application && [
        'Application',
        html`<a href=${applicationLink(application)}>${titleOf(application)}</a>${label && ` at ${label}`}`,
      ],
      ['Request id', request['request-id']],
    ])}
    <h3>How this request would be handled now, without its query and headers</h3>
    <${Explanation} ...${request} />
    <div class="buttons"><button type="button" onClick=${close}>Close</button></div>`,
  );
}

/** @param {{ close: () => void }} props */
function ExplainForm({ close }) {
  const [{ url }, field] = useFields({ url: '' });
  const [asked, setAsked] = useState(/** @type {{ key: number, url: string } | null} */ (null));
  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    setAsked({ key: Date.now(), url: url.includes('://') ? url : `https://${url}` });
  }
  return html`
    <form onSubmit=${submit}>
      <${Field} label="Address" placeholder="https://blog.example.com/posts" hint="No request is sent."
        required ...${field('url')} />
      ${asked && html`<${Explanation} ...${asked} />`}
      <div class="buttons">
        <button class="main">Explain</button>
        <button type="button" onClick=${close}>Close</button>
      </div>
    </form>`;
}

/**
 * @typedef {object} RequestListProps
 * @property {Query} query
 * @property {number} most
 * @property {boolean} [brief] for one application, in a narrow place
 * @property {boolean} [paused]
 */

/**
 * The newest requests. The list stands still while the pointer or the focus is in it, so that a click hits what it aims
 * at. It follows a new query even then, and while it is paused.
 *
 * @param {RequestListProps} props
 */
export function RequestList({ query, most, brief, paused }) {
  const path = useSettled(withQuery('log', { ...query, limit: most }));
  const node = useRef(/** @type {HTMLElement | null} */ (null));
  const shown = useRef(/** @type {Resource<Api.Get<'log'>>} */ ({}));
  const resource = useResource(paused && shown.current.path === path ? null : path, pauseFor(query, LIVE));
  const [, redraw] = useState({});
  const inUse = matchMedia('(hover: hover)').matches && node.current?.querySelector('tbody:hover, :focus-visible');
  const standsStill = paused || (inUse && shown.current.data?.log?.length);
  if (!standsStill || resource.path !== shown.current.path) shown.current = resource;
  const log = shown.current.data?.log;
  if (!log) return html`<${Pending} of=${resource} />`;
  /** @param {Api.Request} request */
  const link = request => html`
    <button type="button" class="link" onClick=${() => explain(request)}>
      ${request.method} ${request.url.replace(brief ? /^\w+:\/\/[^/]*/ : /^\w+:\/\//, '')}
    </button>`;
  const omitted = log.reduce((sum, one) => sum + (one.omitted ?? 0), 0);
  const sampleNote = html`
    <p class="dim">This is a sample: ${count(omitted)} requests between these were only counted.</p>`;
  const none = Object.values(query).filter(Boolean).length > 1 ? 'No matching requests.' : 'No requests yet.';
  return html`
    <div ref=${node} onMouseLeave=${() => redraw({})}>
      <${Stale} of=${resource} />
      ${brief && html`<${Missing} unanswered=${shown.current.data?.unanswered ?? []} />`}
      <${Table} kind="log" rows=${log} rowKey=${keyOf} none=${none} columns=${[
        ['Request', link],
        ['Status', one => html`<span class=${level(one)}>${statusInWords(one)}</span>`],
        !brief && ['Answered by', one => one.label ?? 'load balancer'],
        !brief && log.some(one => one.cache) && ['Cache', one => one.cache && outcomeInWords(one.cache)],
        !brief && log.some(one => one.client) && ['Client', one => one.client],
        ['Took', one => duration(one['duration-seconds']), 'number'],
        [
          'Time',
          one => `${date(one.time) === date(Date.now()) ? '' : `${day(one.time)}, `}${exactClock(one.time)}`,
          'number',
        ],
      ]} />
      ${omitted > 0 && !brief && sampleNote}
    </div>`;
}

function askForAddress() {
  openDialog('Where would this request go?', close => html`<${ExplainForm} close=${close} />`);
}

/**
 * A time as the value of a field for a date and a time.
 *
 * @param {number} time
 */
const localInput = time => new Date(time - 60e3 * new Date(time).getTimezoneOffset()).toISOString().slice(0, 16);

/** @param {{ since: string, until: string }} props */
function PeriodForm({ since, until }) {
  const [values, field] = useFields({ since: localInput(Date.parse(since)), until: localInput(Date.parse(until)) });
  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    setQuery({ since: new Date(values.since).toISOString(), until: new Date(values.until).toISOString() });
  }
  return html`
    <form class="row" onSubmit=${submit}>
      <${Field} label="From" type="datetime-local" required ...${field('since')} />
      <${Field} label="To" type="datetime-local" required min=${values.since} ...${field('until')} />
      <button>Show</button>
    </form>`;
}

/** @param {string} period */
function choosePeriod(period) {
  const now = Date.now();
  const other = { since: new Date(now - 1e3 * PERIODS['1h']).toISOString(), until: new Date(now).toISOString() };
  setQuery(period === 'other' ? { period: null, ...other } : { period, since: null, until: null });
}

/**
 * The values to which the page is narrowed, each with a link that widens it again.
 *
 * @param {{ query: RouteProps['route']['query'] }} props
 */
function Narrowing({ query }) {
  const links = FIELD_NAMES.flatMap(field => {
    const value = query[field];
    if (!value || (field === 'status' && STATUSES.some(([status]) => status === value))) return [];
    const text = `${FIELDS[field][0]}: ${valueInWords(field, value)}`;
    return html`<a class="tag" href=${linkWith({ [field]: null })} aria-label="Remove ${text}">${text} ✕</a>`;
  });
  return links.length > 0 && html`<div class="tags" id="narrowing">${links}</div>`;
}

/** @param {RouteProps} props */
export function RequestsPage({ route }) {
  const {
    period: named = '',
    since = '',
    until = '',
    status = '',
    scope: namedScope = '',
    application,
    filter,
  } = route.query;
  const [paused, setPaused] = useState(false);
  const isLive = Number.isNaN(Date.parse(since) + Date.parse(until));
  const period = /** @type {keyof typeof PERIODS} */ (Object.hasOwn(PERIODS, named) ? named : '24h');
  const scope = Object.hasOwn(SCOPES, namedScope) ? namedScope : undefined;
  /** @type {Query} */
  const query = {
    ...Object.fromEntries(FIELD_NAMES.map(field => [field, route.query[field]])),
    ...(isLive ? { within: PERIODS[period] } : { since, until }),
    ...(scope && { [scope]: true }),
    filter,
  };
  const summary = useResource(useSettled(withQuery('log/summary', { ...query, limit: 25 })), pauseFor(query, SUMMARY));
  /** @param {string} one */
  const chooseStatus = one =>
    setQuery(Object.hasOwn(SCOPES, one) ? { scope: one, status: null } : { scope: null, status: one });
  const scopes = Object.entries(SCOPES).filter(([one]) => one !== 'unrouted' || !application);
  const tools = html`<button type="button" onClick=${askForAddress}>Explain an address…</button>`;
  const pause = html`<button type="button" onClick=${() => setPaused(!paused)}>${paused ? 'Resume' : 'Pause'}</button>`;
  return html`
    <${Page} title=${application ? `Requests of ${titleOf(application)}` : 'Requests'} tools=${tools}
      lead="Click a value to see only its requests, and a request to see where it went.">
      <section class="card" id="selection" aria-label="Selection">
        <div class="tools">
          <${Switch} name="Period" value=${isLive ? period : 'other'} onChange=${choosePeriod}
            options=${[['1h', '1 h'], ['24h', '24 h'], ['7d', '7 days'], ['other', 'Other']]} />
          <${Switch} name="Status" value=${scope ?? status} onChange=${chooseStatus}
            options=${[...STATUSES, ...scopes]} />
          <${Filter} label="Domain, path or client" value=${filter} />
        </div>
        ${!isLive && html`<${PeriodForm} key="${since} ${until}" since=${since} until=${until} />`}
        <${Narrowing} query=${route.query} />
      </section>
      <${Summary} resource=${summary} isLive=${isLive} />
      <${Card} id="requests" title="Last requests" tools=${isLive && pause}>
        <${RequestList} query=${query} most=${40} paused=${paused && isLive} />
      <//>
      ${summary.data && html`<${PeriodEvents} events=${summary.data.events} />`}
    <//>`;
}

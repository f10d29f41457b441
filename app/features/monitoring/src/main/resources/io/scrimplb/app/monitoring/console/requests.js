// The last requests, and why a request goes where it goes.
import { read, withQuery } from './api.js';
import { capital, causeInWords, count, date, day, duration, exactClock, percent, readable } from './format.js';
import { filterInWords } from './setting-words.js';
import { titleOf } from './titles.js';
import {
  applicationLink,
  Field,
  Filter,
  html,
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
/** @typedef {{ application?: string, filter?: string, status?: string, unrouted?: boolean }} LogQuery */

/** @type {[value: string, text: string][]} */
const STATUSES = [
  ['', 'All'],
  ['2xx', '2xx'],
  ['3xx', '3xx'],
  ['4xx', '4xx'],
  ['5xx', '5xx'],
];
const LIVE = 3000; // ms between two readings

/** @param {Api.Request} request */
const keyOf = request => `${request['load-balancer']} ${request.time} ${request.serial}`;

/** @param {Api.Request} request */
const level = ({ status, error }) => (status >= 500 || !status ? 'error' : status >= 400 || error ? 'warning' : '');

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
      ['Time', `${day(request.time)}, ${exactClock(request.time)}`],
      ['Client', request.client],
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
 * @property {LogQuery} query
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
  const shown = useRef(/** @type {Resource<{ log?: Api.Request[] }>} */ ({}));
  const resource = useResource(paused && shown.current.path === path ? null : path, LIVE);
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
    <p class="dim">This is a sample: ${count(omitted)} requests between these were left out. The access log contains
      all requests.</p>`;
  const none = query.filter || query.status || query.unrouted ? 'No matching recent requests.' : 'No requests yet.';
  return html`
    <div ref=${node} onMouseLeave=${() => redraw({})}>
      <${Stale} of=${resource} />
      <${Table} kind="log" rows=${log} rowKey=${keyOf} none=${none} columns=${[
        ['Request', link],
        [
          'Status',
          one =>
            html`<span class=${level(one)}>${one.status || 'none'}${one.error && ` ${causeInWords(one.error)}`}</span>`,
        ],
        !brief && ['Answered by', one => one.label ?? 'load balancer'],
        !brief && log.some(one => one.client) && ['Client', one => one.client],
        ['Took', one => duration(one['duration-seconds']), 'number'],
        ['Time', one => (date(one.time) === date(Date.now()) ? exactClock(one.time) : day(one.time)), 'number'],
      ]} />
      ${omitted > 0 && !brief && sampleNote}
    </div>`;
}

function askForAddress() {
  openDialog('Where would this request go?', close => html`<${ExplainForm} close=${close} />`);
}

/** @param {RouteProps} props */
export function RequestsPage({ route }) {
  const { application, filter, status = '' } = route.query;
  const [paused, setPaused] = useState(false);
  const query = status === 'unrouted' ? { filter, unrouted: true } : { application, filter, status };
  const tools = html`<button type="button" onClick=${askForAddress}>Explain an address…</button>`;
  return html`
    <${Page} title=${application ? `Requests of ${titleOf(application)}` : 'Requests'} tools=${tools}
      lead="Live requests, newest first. Click a request to see where it went, and why.">
      <section class="card" id="requests" aria-label="Last requests">
        <div class="tools">
          <${Filter} label="Domain, path or client" value=${filter} />
          <${Switch} name="Status" value=${status} onChange=${chosen => setQuery({ status: chosen })}
            options=${application ? STATUSES : [...STATUSES, ['unrouted', 'Unrouted']]} />
          ${application && html`<a href="#/requests">All applications</a>`}
          <button type="button" onClick=${() => setPaused(!paused)}>${paused ? 'Resume' : 'Pause'}</button>
        </div>
        <${RequestList} query=${query} most=${40} paused=${paused} />
      </section>
    <//>`;
}

// The last requests, and why a request goes where it goes.
import { read, withQuery } from './api.js';
import { capital, count, date, day, duration, exactClock, percent } from './format.js';
import {
  applicationLink,
  Failure,
  Field,
  Filter,
  html,
  openDialog,
  Page,
  Pending,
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

const LIVE = 3000; // ms between two readings

const keyOf = request => `${request['load-balancer']} ${request.time} ${request.serial}`;
const level = ({ status, error }) => (status >= 500 || !status ? 'error' : status >= 400 || error ? 'warning' : '');
const pairs = entries =>
  html`<dl class="pairs">${entries.filter(entry => entry?.[1]).map(([name, text]) => html`<dt>${name}</dt><dd>${text}</dd>`)}</dl>`;

/** The steps of one request in an answer of /explain. */
function steps({ url, listener, certificate, filters, route, application, result }) {
  const endpoints = application?.endpoints ?? [];
  const name = one => one.label ?? one.target;
  return [
    ['Request', url],
    listener && ['Listener', `Port ${listener.name}, ${listener.protocol}`],
    certificate && [
      'Certificate',
      `${certificate.name}, ${certificate.valid ? `valid until ${date(certificate['not-after'])}` : 'not valid for this request'}`,
    ],
    route && ['Route', `${route.host}${route.path} \u2192 ${route.application}`],
    ...filters.map(filter => ['Filter', `${filter.name}: ${filter.effect}`]),
    [
      'Endpoint',
      endpoints
        .filter(one => one.candidate)
        .map(one => `${name(one)} (${percent(one.share ?? 0)})`)
        .join(', '),
    ],
    ...endpoints
      .filter(one => !one.candidate)
      .map(one => ['Left out', `${name(one)} ${one.objections.map(({ reason }) => reason).join(', ')}`]),
    ['Result', `${capital(result.kind)}: ${result.message}`],
  ];
}

/** What the load balancer would do with a request now. */
function Explanation({ url, method, client }) {
  const [{ answer, error }, setState] = useState({});
  useEffect(() => {
    read(withQuery('explain', { url, method, client })).then(
      found => setState({ answer: found }),
      failure => setState({ error: failure }),
    );
  }, []);
  return html`
    <div id="explanation" aria-live="polite">
      <${Failure} error=${error} />
      ${answer && pairs([...answer.requests.flatMap(steps), ...answer.advice.map(text => ['Advice', text])])}
    </div>`;
}

function explain(request) {
  const { status, error, label, application } = request;
  const outcome = error
    ? `The load balancer reports the cause ${error}.`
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
        html`<a href=${applicationLink(application)}>${application}</a>${label && ` at ${label}`}`,
      ],
      ['Request id', request['request-id']],
    ])}
    <h3>How this request would be handled now, without its query and headers</h3>
    <${Explanation} ...${request} />
    <div class="buttons"><button type="button" onClick=${close}>Close</button></div>`,
  );
}

function ExplainForm({ close }) {
  const [{ url }, field] = useFields({ url: '' });
  const [asked, setAsked] = useState(null);
  function submit(event) {
    event.preventDefault();
    setAsked({ key: Date.now(), url: url.includes('://') ? url : `https://${url}` });
  }
  return html`
    <form onSubmit=${submit}>
      <${Field} label="Address" placeholder="https://blog.example.com/posts" hint="No request is sent." required ...${field('url')} />
      ${asked && html`<${Explanation} ...${asked} />`}
      <div class="buttons"><button class="main">Explain</button><button type="button" onClick=${close}>Close</button></div>
    </form>`;
}

/**
 * The newest requests. The list stands still while the pointer or the focus is in it, so that a click hits what it aims at.
 *
 * @param brief for one application, in a narrow place
 */
export function RequestList({ query, most, brief, paused }) {
  const path = useSettled(withQuery('log', { ...query, limit: most }));
  const resource = useResource(paused ? null : path, LIVE);
  const node = useRef();
  const shown = useRef({});
  const [, redraw] = useState();
  const inUse = matchMedia('(hover: hover)').matches && node.current?.querySelector('tbody:hover, :focus-visible');
  if (!inUse || !shown.current.log?.length) shown.current = resource.data ?? {};
  const { log } = shown.current;
  if (!log) return html`<${Pending} of=${resource} />`;
  const target = ({ url }) => url.replace(brief ? /^\w+:\/\/[^/]*/ : /^\w+:\/\//, '');
  const omitted = log.reduce((sum, one) => sum + (one.omitted ?? 0), 0);
  return html`
    <div ref=${node} onMouseLeave=${() => redraw({})}>
      <${Table} kind="log" rows=${log} rowKey=${keyOf} none=${query.filter || query.status || query.unrouted ? 'No matching recent requests.' : 'No requests yet.'} columns=${[
        [
          'Request',
          one =>
            html`<button type="button" class="link" onClick=${() => explain(one)}>${one.method} ${target(one)}</button>`,
        ],
        [
          'Status',
          one => html`<span class=${level(one)}>${one.status || 'none'}${one.error && ` ${one.error}`}</span>`,
        ],
        !brief && ['Answered by', one => one.label ?? 'load balancer'],
        !brief && log.some(one => one.client) && ['Client', one => one.client],
        ['Took', one => duration(one['duration-seconds']), 'number'],
        ['Time', one => (date(one.time) === date(Date.now()) ? exactClock(one.time) : day(one.time)), 'number'],
      ]} />
      ${omitted > 0 && !brief && html`<p class="dim">This is a sample: ${count(omitted)} requests between these were left out. The access log contains all requests.</p>`}
    </div>`;
}

export function RequestsPage({
  route: {
    query: { application, filter, status = '' },
  },
}) {
  const [paused, setPaused] = useState(false);
  const tools = html`
    <button type="button" onClick=${() => openDialog('Where would this request go?', close => html`<${ExplainForm} close=${close} />`)}>
      Explain an address…
    </button>`;
  return html`
    <${Page} title=${application ? `Requests of ${application}` : 'Requests'} lead="Live requests, newest first. Click a request to see where it went, and why." tools=${tools}>
      <section class="card" id="requests" aria-label="Last requests">
        <div class="tools">
          <${Filter} label="Domain, path or client" value=${filter} />
          <${Switch} name="Status" value=${status} onChange=${chosen => setQuery({ status: chosen })}
            options=${[['', 'All'], ...['2xx', '3xx', '4xx', '5xx'].map(one => [one, one]), !application && ['unrouted', 'Unrouted']].filter(Boolean)} />
          ${application && html`<a href="#/requests">All applications</a>`}
          <button type="button" onClick=${() => setPaused(!paused)}>${paused ? 'Resume' : 'Pause'}</button>
        </div>
        <${RequestList} query=${status === 'unrouted' ? { filter, unrouted: true } : { application, filter, status }} most=${40} paused=${paused} />
      </section>
    <//>`;
}

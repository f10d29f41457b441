// The requests of a period, added up: over time, and by what they had in common.
import { Chart, MEASURES } from './charts.js';
import { Lines, story } from './events.js';
import { count, duration, list, localTimes, moment, outcomeInWords, plural } from './format.js';
import { banClients } from './lists.js';
import { titleOf } from './titles.js';
import { Card, Figures, html, linkWith, Pending, Stale, Switch, useCanChange, useState } from './ui.js';

/** @import { Resource } from './ui.js' */

/** @typedef {keyof typeof FIELDS} FieldName */

/** The fields that narrow the requests: what one value is called, and the heading of their list. */
export const FIELDS = {
  application: ['Application', 'Applications'],
  host: ['Domain', 'Domains'],
  path: ['Path', 'Paths'],
  client: ['Client', 'Clients'],
  'user-agent': ['User agent', 'User agents'],
  referrer: ['Referrer', 'Referrers'],
  user: ['User', 'Users'],
  status: ['Status', 'Statuses'],
  cache: ['Cache', 'Cache'],
};
export const FIELD_NAMES = /** @type {FieldName[]} */ (Object.keys(FIELDS));

const MAX_BARS = 300; // a day in steps of five minutes
const HOUR = 3600; // seconds
const FEW = 5; // values in a list, until more are asked for

/** @type {(field: FieldName, value: string) => string} */
export const valueInWords = (field, value) =>
  field === 'application'
    ? titleOf(value)
    : field === 'cache'
      ? outcomeInWords(value)
      : (field === 'status' && value === '0') || (field === 'user-agent' && value === '-')
        ? 'none'
        : value;

/** @param {{ unanswered: string[] }} props */
export const Missing = ({ unanswered }) =>
  unanswered.length > 0 &&
  html`<p class="failure" role="status">The requests of ${list(unanswered)} are missing: no answer.</p>`;

/**
 * The steps of a summary, or its hours if the steps are too many to draw.
 *
 * @param {Api.Summary} summary
 */
function intervals(summary) {
  const step = 1e3 * summary['step-seconds'];
  const length = summary.requests.length > MAX_BARS ? 1e3 * HOUR : step;
  /** @type {Map<number, { from: number, to: number, requests: number, errors: number, latency: number | null }>} */
  const all = new Map();
  summary.requests.forEach((requests, index) => {
    const time = Date.parse(summary.start) + index * step;
    const from = time - (time % length);
    const sum = all.get(from) ?? { from, to: from + length, requests: 0, errors: 0, latency: null };
    const latency = summary['p95-seconds'][index];
    sum.requests += requests;
    sum.errors += summary.errors[index];
    if (latency != null) sum.latency = Math.max(sum.latency ?? 0, latency);
    all.set(from, sum);
  });
  return [...all.values()];
}

/** @param {{ summary: Api.Summary, isLive: boolean }} props */
function Timeline({ summary, isLive }) {
  const [key, setKey] = useState(/** @type {'requests' | 'latency'} */ ('requests'));
  const measure = MEASURES[key];
  const all = intervals(summary);
  const length = all[0].to - all[0].from;
  const bars = all.map(({ from, to, errors, [key]: value }) => {
    const events = summary.events.filter(event => Date.parse(event.time) >= from && Date.parse(event.time) < to);
    const happened =
      events.length > 1
        ? ` ${events.length} events.`
        : events.map(event => ` ${event.object}: ${localTimes(event.message)}`).join('');
    const figures = value ? measure.text(value, 'request', errors) : 'no requests';
    return {
      value,
      failed: key === 'requests' ? errors : 0,
      tick: moment(from),
      marked: events.length > 0,
      text: `${moment(from)} to ${moment(to)}: ${figures}.${happened}`,
    };
  });
  /** @param {number} bar */
  function zoom(bar) {
    const since = new Date(all[bar].from - length).toISOString();
    location.hash = linkWith({ period: null, since, until: new Date(all[bar].to + length).toISOString() });
  }
  const each = length === 1e3 * HOUR ? 'an hour' : plural(length / 60e3, 'minute');
  return html`
    <${Switch} name="Measure" value=${key} onChange=${setKey}
      options=${[['requests', MEASURES.requests.name], ['latency', MEASURES.latency.name]]} />
    <${Chart} bars=${bars} format=${measure.format} least=${measure.least} onOpen=${zoom}
      end=${isLive ? 'now' : moment(summary.until)}
      caption="Each bar is ${each}. ${measure.caption} A dot is an event. Click a bar or press Enter to zoom in." />`;
}

/** @param {{ field: FieldName, values: Api.TopValue[] }} props */
function TopList({ field, values }) {
  const canBan = useCanChange() && field === 'client';
  /** @param {Api.TopValue} top */
  function row({ value, requests, errors, seconds }) {
    const failed = errors > 0 && html`, <span class="error">${count(errors)} failed</span>`;
    const mean = seconds > 0 && `, ${duration(seconds / requests)} on average`;
    const ban = html`<button type="button" aria-label="Ban ${value}" onClick=${() => banClients(value)}>Ban…</button>`;
    return html`
      <li key=${value}>
        <div>
          <a href=${linkWith({ [field]: value })}>${valueInWords(field, value)}</a>
          <small>${plural(requests, 'request')}${failed}${mean}</small>
        </div>
        ${canBan && ban}
      </li>`;
  }
  return html`<div id="top-${field}"><h3>${FIELDS[field][1]}</h3><ol>${values.map(row)}</ol></div>`;
}

/** @param {{ summary: Api.Summary }} props */
function Top({ summary }) {
  const [showsAll, setShowsAll] = useState(false);
  /** @param {FieldName} field */
  const valuesOf = field => summary.top[field] ?? [];
  const fields = FIELD_NAMES.filter(field => valuesOf(field).length > (field === 'application' ? 1 : 0));
  const toggle = html`
    <button type="button" aria-expanded=${showsAll} onClick=${() => setShowsAll(!showsAll)}>
      ${showsAll ? 'Show fewer' : 'Show more'}
    </button>`;
  if (!fields.length) return null;
  const most = showsAll ? undefined : FEW;
  const lists = fields.map(one => html`<${TopList} key=${one} field=${one} values=${valuesOf(one).slice(0, most)} />`);
  return html`
    <${Card} id="top" title="Most frequent" tools=${fields.some(field => valuesOf(field).length > FEW) && toggle}>
      <div class="top-lists">${lists}</div>
      ${summary.estimated && html`<p class="dim">There were too many requests to keep all, so these are estimates.</p>`}
    <//>`;
}

/** @param {{ resource: Resource<Api.Summary>, isLive: boolean }} props */
export function Summary({ resource, isLive }) {
  const summary = resource.data;
  if (!summary) return html`<${Card} id="traffic" title="Traffic"><${Pending} of=${resource} /><//>`;
  const { requests, errors, 'p50-seconds': median, 'p95-seconds': slowest } = summary.totals;
  const begins = summary.begins && Date.parse(summary.begins) > Date.parse(summary.since) && summary.begins;
  return html`
    <${Card} id="traffic" title="Traffic">
      <${Stale} of=${resource} />
      <${Missing} unanswered=${summary.unanswered} />
      <${Figures} of=${[
        ['Requests', count(requests)],
        ['Failed', errors ? count(errors) : 'None', errors ? 'error' : ''],
        median != null && ['Half within', duration(median)],
        slowest != null && ['95 % within', duration(slowest)],
      ]} />
      ${requests > 0 && html`<${Timeline} summary=${summary} isLive=${isLive} />`}
      ${begins && html`<p class="dim">The request log begins at ${moment(begins)}.</p>`}
    <//>
    <${Top} summary=${summary} />`;
}

/** @param {{ events: Api.Event[] }} props */
export const PeriodEvents = ({ events }) => html`
  <${Card} id="events" title="Events of this period">
    <${Lines} lines=${story([...events].reverse())} none="Nothing happened." />
  <//>`;

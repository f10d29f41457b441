// Bar charts. They show sums in place of rates, because a quiet application has a few requests an hour.
import { withQuery } from './api.js';
import {
  availability,
  bytes,
  capital,
  clock,
  count,
  day,
  duration,
  exactClock,
  localTimes,
  plural,
  transfer,
} from './format.js';
import {
  Card,
  Figures,
  html,
  Pending,
  pace,
  Shared,
  SPANS,
  SpanSwitch,
  Switch,
  useContext,
  useResource,
  useState,
} from './ui.js';

/** @import { Unit } from './facts.js' */
/** @import { Figure } from './ui.js' */

/**
 * @typedef {object} Bar
 * @property {number | null} value null if it is not known
 * @property {string} text
 * @property {string} tick for the time axis
 * @property {number | null} [failed] a part of the value
 * @property {boolean} [marked]
 */

/**
 * A part of the history. Its times are in ms since 1970, and its figures are null if they are not known.
 *
 * @typedef {object} Interval
 * @property {number} from
 * @property {number} to
 * @property {number | null} requests
 * @property {number | null} errors
 * @property {number | null} bytes
 * @property {number | null} latency in seconds
 * @property {Api.History['marks']} marks
 */

/**
 * @typedef {object} Measure
 * @property {string} name
 * @property {(value: number) => string} format
 * @property {number} least
 * @property {string} caption
 * @property {(value: number, unit: Unit, errors: number | null) => string} text
 */

/** @typedef {'requests' | 'latency' | 'bytes'} MeasureKey */
/** @typedef {'requests' | 'errors' | 'bytes' | 'p95-seconds'} Series */

const BARS = 45;
/** A chart with fewer bars than this looks empty, so its figures are shown as text. */
const MIN_BARS = 3;

/**
 * The requests of an application over the time span, as a small picture beside their sum.
 *
 * @param {{ values: (number | null)[] }} props
 */
export function Trend({ values }) {
  const most = Math.max(1, ...values.map(value => value ?? 0));
  return html`
    <svg class="trend" viewBox="0 0 ${3 * values.length} 24" preserveAspectRatio="none" aria-hidden="true">${values.map(
      (value, i) => {
        const height = value ? Math.max(4, (24 * value) / most) : 1;
        return html`<rect class=${value ? '' : 'zero'} x=${3 * i} y=${24 - height} width="2" height=${height} />`;
      },
    )}</svg>`;
}

/**
 * The smallest round number that is not less than a value, and whose half is round too.
 *
 * @param {number} value
 */
function ceiling(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 2, 4, 6, 8].find(factor => factor * power >= value) ?? 10);
}

/**
 * @typedef {object} ChartProps
 * @property {Bar[]} bars
 * @property {string} caption
 * @property {(value: number) => string} format
 * @property {number} least the axis goes at least to this value
 * @property {string} [end] the last tick of the time axis
 * @property {(bar: number) => void} [onOpen] is called for a click on a bar, and for Enter
 */

/**
 * A chart. The pointer, a finger or the arrow keys choose a bar, whose text then replaces the caption.
 *
 * @param {ChartProps} props
 */
export function Chart({ bars, caption, format, least, end = 'now', onOpen }) {
  const [chosen, choose] = useState(/** @type {number | null} */ (null));
  const top = ceiling(Math.max(least, ...bars.map(bar => bar.value ?? 0)));
  /** @param {KeyboardEvent} event */
  function move(event) {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (step) choose(Math.min(bars.length - 1, Math.max(0, (chosen ?? bars.length) + step)));
    if (event.key === 'Enter' && bars[chosen ?? -1]) onOpen?.(chosen ?? 0);
  }
  const columns = bars.map(({ value, failed, marked }, i) => {
    const all = value ?? 0;
    return html`
      <div class="${i === chosen ? 'chosen' : ''} ${marked ? 'marked' : ''}" onMouseEnter=${() => choose(i)}
        onClick=${() => onOpen?.(i)}>
        ${all > 0 && html`<i style=${{ height: `${(100 * all) / top}%` }} />`}
        ${failed ? html`<b style=${{ height: `${(100 * Math.min(failed, all)) / top}%` }} />` : null}
      </div>`;
  });
  const ticks = [0, 1, 2].map(third => html`<span>${bars[Math.floor((third * bars.length) / 3)].tick}</span>`);
  const leave = () => choose(null);
  return html`
    <figure class="chart ${end === 'now' ? 'live' : ''}" tabindex="0" onKeyDown=${move} onMouseLeave=${leave}
      onBlur=${leave}>
      <figcaption aria-live="polite">${bars[chosen ?? -1]?.text ?? caption}</figcaption>
      <div class="values" aria-hidden="true">
        <span>${format(top)}</span><span>${format(top / 2)}</span><span>0</span>
      </div>
      <div class="bars" aria-hidden="true">${columns}</div>
      <div class="ticks" aria-hidden="true">${ticks}<span>${end}</span></div>
    </figure>`;
}

/**
 * Joins the points of a history to about BARS intervals, with the sums of each. Their borders stay the same while time
 * goes on.
 *
 * @param {Api.History} history
 * @returns {Interval[]}
 */
function intervals(history) {
  const points = history.requests.length;
  const size = Math.ceil(points / BARS);
  const step = history['step-seconds'];
  /** @param {number} point */
  const time = point => Date.parse(history.start) + 1e3 * step * point;
  const all = [];
  for (let start = (size - ((time(0) / 1e3 / step) % size)) % size; start < points; start += size) {
    const end = start + size;
    /** @param {Series} series */
    const known = series => history[series].slice(start, end).filter(value => value != null);
    /** @param {Series} series */
    const sum = series => (known(series).length ? known(series).reduce((a, b) => a + b) : null);
    all.push({
      from: time(start),
      to: time(end),
      requests: sum('requests'),
      errors: sum('errors'),
      bytes: sum('bytes'),
      latency: known('p95-seconds').length ? Math.max(...known('p95-seconds')) : null,
      marks: history.marks.filter(mark => Date.parse(mark.time) >= time(start) && Date.parse(mark.time) < time(end)),
    });
  }
  return all;
}

/** @param {Interval} interval */
const hasTraffic = interval => Boolean(interval.requests || interval.bytes);

/** @param {Api.History} history */
function barLength(history) {
  const seconds = Math.ceil(history.requests.length / BARS) * history['step-seconds'];
  return seconds < 120
    ? plural(seconds, 'second')
    : seconds < 7200
      ? plural(seconds / 60, 'minute')
      : plural(seconds / 3600, 'hour');
}

/** @param {number | null | undefined} errors */
const failed = errors => (errors && errors >= 0.5 ? `, ${count(errors)} failed` : '');

/** @type {Record<MeasureKey, Measure>} */
export const MEASURES = {
  requests: {
    name: 'Requests',
    format: count,
    least: 2,
    caption: 'Failed requests are shown in red.',
    text: (value, unit, errors) => plural(value, unit) + failed(errors),
  },
  latency: {
    name: 'Response time',
    format: duration,
    least: 0.01,
    caption: '95 % of requests were at least this fast.',
    text: value => `95 % within ${duration(value)}`,
  },
  bytes: {
    name: 'Transfer',
    format: bytes,
    least: 1000,
    caption: 'From and to clients.',
    text: bytes,
  },
};
const MEASURE_KEYS = /** @type {MeasureKey[]} */ (Object.keys(MEASURES));

/**
 * @typedef {object} TrafficCardProps
 * @property {string} [application] its name; without it, all traffic
 * @property {Unit} [unit] what the application counts
 * @property {Api.Usage} totals the sums of the time span
 * @property {Maybe<Figure>} more
 * @property {View} [children]
 */

/** @param {TrafficCardProps} props */
export function TrafficCard({ application, unit = 'request', totals, more, children }) {
  const { requests = 0, errors = 0 } = totals;
  return html`
    <${Card} id="traffic" title="Traffic" tools=${html`<${SpanSwitch} />`}>
      <${Figures} of=${[
        [`${capital(unit)}s`, count(requests)],
        ['Failed', errors ? count(errors) : 'None', errors ? 'error' : ''],
        ['Transfer', bytes(transfer(totals))],
        more,
      ]} />
      <${History} application=${application} unit=${unit} isIdle=${!requests} />
      ${children}
    <//>`;
}

/** @param {{ application?: string, unit: Unit, isIdle: boolean }} props */
function History({ application, unit, isIdle }) {
  const [wantsChart, setWantsChart] = useState(false);
  const { site, span } = useContext(Shared);
  const [key, setKey] = useState(/** @type {MeasureKey} */ ('requests'));
  const measure = MEASURES[key];
  // Text is refreshed sooner than a chart, because it would visibly contradict the totals.
  const history = useResource(
    withQuery('history', { span, application }),
    data => (intervals(data).filter(hasTraffic).length < MIN_BARS ? 2 : 8) * pace(site),
  );
  const tick = span === '30d' ? day : clock;
  /** @type {(time: number) => string} */
  const exact = span === '30d' ? time => `${day(time)}, ${clock(time)}` : span === '15m' ? exactClock : clock;
  if (!history.data) return html`<${Pending} of=${history} />`;
  const all = intervals(history.data);
  const length = barLength(history.data);
  const active = all.filter(hasTraffic);
  // The totals can be ahead of the history.
  if (!active.length) return isIdle && html`<p class="dim">No ${unit}s in the last ${SPANS[span]}.</p>`;
  if (active.length < MIN_BARS && !wantsChart) {
    /** @param {Interval} one */
    const period = one =>
      one !== all.at(-1)
        ? `between ${exact(one.from)} and ${exact(one.to)}`
        : active.length > 1
          ? `since ${exact(one.from)}`
          : `in the last ${length}`;
    const sums = active.map(one => {
      const requests = html`<strong>${plural(one.requests ?? 0, unit)}</strong>`;
      return html`<p>${requests} (${bytes(one.bytes ?? 0)}) ${period(one)}${failed(one.errors)}.</p>`;
    });
    const button = html`<button type="button" class="link" onClick=${() => setWantsChart(true)}>Show chart</button>`;
    return html`<div>${sums}<p class="dim">No other traffic in the last ${SPANS[span]}. ${button}</p></div>`;
  }
  const bars = all.map(({ from, to, marks, errors, [key]: value }) => ({
    value,
    failed: key === 'requests' ? errors : 0,
    tick: tick(from),
    marked: marks.length > 0,
    text:
      `${exact(from)} to ${exact(to)}: ${value == null ? 'nothing known' : measure.text(value, unit, errors)}.` +
      (marks.length > 1
        ? ` ${marks.length} events.`
        : marks.map(mark => ` ${mark.object}: ${localTimes(mark.message)}`).join('')),
  }));
  return html`
    <${Switch} name="Measure" value=${key} onChange=${setKey}
      options=${MEASURE_KEYS.map(one => [one, MEASURES[one].name])} />
    <${Chart} bars=${bars} format=${measure.format} least=${measure.least}
      caption="Each bar is ${length}. ${measure.caption} A dot is an event." />`;
}

/**
 * A day is as good as the worse of its uptime and its share of good answers.
 *
 * @param {Api.Day} usage
 */
function level({ availability: up, requests, errors = 0 }) {
  if (up == null) return '';
  const failing = requests ? errors / requests : 0;
  return up < 0.95 || failing > 0.2 ? 'error' : up < 0.999 || failing > 0.01 ? 'warning' : 'ok';
}

/** @param {Api.Day} usage */
const dayName = usage => day(`${usage.date}T12:00`);

/** @param {Api.Day} usage */
function dayText(usage) {
  const { requests, errors, availability: up } = usage;
  if (requests == null && up == null) return `${dayName(usage)}: nothing known.`;
  const traffic = `${bytes(transfer(usage))}, ${plural(requests ?? 0, 'request')}${failed(errors)}`;
  return `${dayName(usage)}: ${traffic}${up == null ? '' : `, ${availability(up)} uptime`}.`;
}

/**
 * @param {Api.Day[]} known the days whose availability is known
 * @param {number} errors the requests that failed
 */
function availabilityText(known, errors) {
  const lowest = Math.min(...known.map(one => one.availability ?? 1));
  const worst = known.find(one => one.availability === lowest);
  if (!worst) return 'Its availability is not known yet.';
  const uptime =
    lowest === 1 ? 'it was never down' : `the lowest uptime was ${availability(lowest)}, on ${dayName(worst)}`;
  return `Availability since ${dayName(known[0])}: ${uptime}${errors ? `; ${plural(errors, 'request')} failed` : ''}.`;
}

/**
 * Transfer and availability of an application on each of the last 30 days.
 *
 * @param {{ application: string }} props
 */
export function DailyUsage({ application }) {
  const usage = useResource(withQuery('usage', { application }), 60000);
  const days = usage.data?.days;
  if (!days) return html`<${Pending} of=${usage} />`;
  /** @type {(figure: keyof Api.Usage, of?: Api.Day[]) => number} */
  const sum = (figure, of = days) => of.reduce((all, one) => all + (one[figure] ?? 0), 0);
  const known = days.filter(one => one.availability != null);
  const month = days.filter(one => one.date.slice(0, 7) === days.at(-1)?.date.slice(0, 7));
  const bars = days.map(one => ({ value: transfer(one), tick: dayName(one), text: dayText(one) }));
  const chart = html`<${Chart} bars=${bars} format=${bytes} least=${1000} caption="Transfer on each day (UTC)." />`;
  const uptime = days.map(one => html`<i class=${level(one)} title=${dayText(one)} />`);
  const activeDays = days.filter(one => transfer(one) > 0).length;
  return html`
    ${
      activeDays > 0 &&
      html`<${Figures} of=${[
        ['Sent', bytes(sum('bytes-out'))],
        ['Received', bytes(sum('bytes-in'))],
        ['Sent this month', bytes(sum('bytes-out', month))],
      ]} />`
    }
    ${activeDays >= MIN_BARS && chart}
    ${known.length >= MIN_BARS && html`<div class="uptime" aria-hidden="true">${uptime}</div>`}
    <p class="dim">${availabilityText(known, sum('errors'))}</p>`;
}

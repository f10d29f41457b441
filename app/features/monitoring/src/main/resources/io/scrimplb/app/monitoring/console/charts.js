// Bar charts. They show sums in place of rates, because a quiet application has a few requests an hour.
import { withQuery } from './api.js';
import {
  availability,
  bytes,
  clock,
  count,
  day,
  duration,
  exactClock,
  localTimes,
  plural,
  transfer,
} from './format.js';
import { Card, Figures, html, Pending, pace, Shared, SPANS, Switch, useContext, useResource, useState } from './ui.js';

const BARS = 45;
/** A chart with fewer bars than this looks empty, so its figures are shown as text. */
const MIN_BARS = 3;

/** The requests of an application over the time span, as a small picture beside their sum. */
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

/** The smallest round number that is not less than a value, and whose half is round too. */
function ceiling(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * [1, 2, 4, 6, 8, 10].find(factor => factor * power >= value);
}

/**
 * A chart. The pointer, a finger or the arrow keys choose a bar, whose text then replaces the caption.
 *
 * @param bars each has value (null if not known), text, tick (for the time axis), and optionally failed (a part of value) and marked
 * @param least the axis goes at least to this value
 */
function Chart({ bars, caption, format, least }) {
  const [chosen, choose] = useState(null);
  const top = ceiling(Math.max(least, ...bars.map(bar => bar.value ?? 0)));
  function move(event) {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (step) choose(Math.min(bars.length - 1, Math.max(0, (chosen ?? bars.length) + step)));
  }
  return html`
    <figure class="chart" tabindex="0" onKeyDown=${move} onMouseLeave=${() => choose(null)} onBlur=${() => choose(null)}>
      <figcaption aria-live="polite">${bars[chosen]?.text ?? caption}</figcaption>
      <div class="values" aria-hidden="true"><span>${format(top)}</span><span>${format(top / 2)}</span><span>0</span></div>
      <div class="bars" aria-hidden="true">${bars.map(
        (bar, i) => html`
        <div class="${i === chosen ? 'chosen' : ''} ${bar.marked ? 'marked' : ''}" onMouseEnter=${() => choose(i)}>
          ${bar.value > 0 && html`<i style=${{ height: `${(100 * bar.value) / top}%` }} />`}
          ${bar.failed > 0 && html`<b style=${{ height: `${(100 * Math.min(bar.failed, bar.value)) / top}%` }} />`}
        </div>`,
      )}
      </div>
      <div class="ticks" aria-hidden="true">${[0, 1, 2].map(third => html`<span>${bars[Math.floor((third * bars.length) / 3)].tick}</span>`)}<span>now</span></div>
    </figure>`;
}

/** Joins the points of a history to about BARS intervals, with the sums of each. Their borders stay the same while time goes on. */
function intervals(history) {
  const points = history.requests.length;
  const size = Math.ceil(points / BARS);
  const step = history['step-seconds'];
  const time = point => Date.parse(history.start) + 1e3 * step * point;
  const all = [];
  for (let start = (size - ((time(0) / 1e3 / step) % size)) % size; start < points; start += size) {
    const end = start + size;
    const known = series => history[series].slice(start, end).filter(value => value != null);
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

const hasTraffic = interval => interval.requests > 0 || interval.bytes > 0;

function barLength(history) {
  const seconds = Math.ceil(history.requests.length / BARS) * history['step-seconds'];
  return seconds < 120
    ? plural(seconds, 'second')
    : seconds < 7200
      ? plural(seconds / 60, 'minute')
      : plural(seconds / 3600, 'hour');
}

const failed = errors => (errors >= 0.5 ? `, ${count(errors)} failed` : '');

const MEASURES = {
  requests: {
    name: 'Requests',
    format: count,
    least: 2,
    caption: 'Failed requests are shown in red.',
    text: (one, unit) => plural(one.requests, unit) + failed(one.errors),
  },
  latency: {
    name: 'Response time',
    format: duration,
    least: 0.01,
    caption: '95 % of requests were at least this fast.',
    text: one => `95 % within ${duration(one.latency)}`,
  },
  bytes: {
    name: 'Transfer',
    format: bytes,
    least: 1000,
    caption: 'From and to clients.',
    text: one => bytes(one.bytes),
  },
};

/**
 * @param application its name; without it, all traffic
 * @param unit what the application counts: request, connection or flow
 */
export function TrafficCard({ application, unit = 'request' }) {
  const [wantsChart, setWantsChart] = useState(false);
  const { site, span } = useContext(Shared);
  const [key, setKey] = useState('requests');
  const measure = MEASURES[key];
  // Text is refreshed sooner than a chart, because it would visibly contradict the totals.
  const history = useResource(
    withQuery('history', { span, application }),
    data => (intervals(data).filter(hasTraffic).length < MIN_BARS ? 2 : 8) * pace(site),
  );
  const tick = span === '30d' ? day : clock;
  const exact = { '15m': exactClock, '30d': time => `${day(time)}, ${clock(time)}` }[span] ?? clock;
  if (!history.data) return html`<${Card} id="traffic" title="Traffic"><${Pending} of=${history} /><//>`;
  const all = intervals(history.data);
  const active = all.filter(hasTraffic);
  if (!active.length)
    return html`<${Card} id="traffic" title="Traffic"><p class="dim">No ${unit}s in the last ${SPANS[span]}.</p><//>`;
  if (active.length < MIN_BARS && !wantsChart) {
    const period = one =>
      one !== all.at(-1)
        ? `between ${exact(one.from)} and ${exact(one.to)}`
        : active.length > 1
          ? `since ${exact(one.from)}`
          : `in the last ${barLength(history.data)}`;
    return html`
      <${Card} id="traffic" title="Traffic" tools=${html`<button type="button" class="link" onClick=${() => setWantsChart(true)}>Show chart</button>`}>
        <div>
          ${active.map(one => html`<p><strong>${plural(one.requests, unit)}</strong> (${bytes(one.bytes)}) ${period(one)}${failed(one.errors)}.</p>`)}
          <p class="dim">No other traffic in the last ${SPANS[span]}.</p>
        </div>
      <//>`;
  }
  const bars = all.map(one => ({
    value: one[key],
    failed: key === 'requests' ? one.errors : 0,
    tick: tick(one.from),
    marked: one.marks.length > 0,
    text:
      `${exact(one.from)} to ${exact(one.to)}: ${one[key] == null ? 'nothing known' : measure.text(one, unit)}.` +
      (one.marks.length > 1
        ? ` ${one.marks.length} events.`
        : one.marks.map(mark => ` ${mark.object}: ${localTimes(mark.message)}`).join('')),
  }));
  const tools = html`<${Switch} name="Measure" value=${key} onChange=${setKey} options=${Object.entries(MEASURES).map(([one, { name }]) => [one, name])} />`;
  return html`
    <${Card} id="traffic" title="Traffic" tools=${tools}>
      <${Chart} ...${measure} bars=${bars} caption="Each bar is ${barLength(history.data)}. ${measure.caption} A dot is an event." />
    <//>`;
}

/** A day is as good as the worse of its uptime and its share of good answers. */
function level({ availability: up, requests, errors }) {
  if (up == null) return '';
  const failing = requests ? errors / requests : 0;
  return up < 0.95 || failing > 0.2 ? 'error' : up < 0.999 || failing > 0.01 ? 'warning' : 'ok';
}

/** Transfer and availability of an application on each of the last 30 days. */
export function UsageCard({ application }) {
  const usage = useResource(withQuery('usage', { application }), 60000);
  const days = usage.data?.days;
  if (!days) return html`<${Card} id="usage" title="30 days"><${Pending} of=${usage} /><//>`;
  const sum = (figure, of = days) => of.reduce((all, one) => all + (one[figure] ?? 0), 0);
  const known = days.filter(one => one.availability != null);
  const month = days.filter(one => one.date.slice(0, 7) === days.at(-1).date.slice(0, 7));
  const name = one => day(`${one.date}T12:00`);
  const text = one =>
    `${name(one)}: ${
      one.requests == null && one.availability == null
        ? 'nothing known'
        : `${bytes(transfer(one))}, ${plural(one.requests ?? 0, 'request')}${failed(one.errors)}${one.availability == null ? '' : `, ${availability(one.availability)} uptime`}`
    }.`;
  const worst = known.reduce((a, b) => (b.availability < a.availability ? b : a), known[0]);
  const activeDays = days.filter(one => transfer(one) > 0).length;
  return html`
    <${Card} id="usage" title="30 days">
      ${
        activeDays > 0 &&
        html`<${Figures} of=${[
          ['Sent', bytes(sum('bytes-out'))],
          ['Received', bytes(sum('bytes-in'))],
          ['Sent this month', bytes(sum('bytes-out', month))],
        ]} />`
      }
      ${
        activeDays >= MIN_BARS &&
        html`<${Chart} bars=${days.map(one => ({ value: transfer(one), tick: name(one), text: text(one) }))} format=${bytes} least=${1000}
        caption="Transfer on each day (UTC)." />`
      }
      ${known.length >= MIN_BARS && html`<div class="uptime" aria-hidden="true">${days.map(one => html`<i class=${level(one)} title=${text(one)} />`)}</div>`}
      <p class="dim">${
        !worst
          ? 'Its availability is not known yet.'
          : `Availability since ${name(known[0])}: ${
              worst.availability === 1
                ? 'it was never down'
                : `the lowest uptime was ${availability(worst.availability)}, on ${name(worst)}`
            }${sum('errors') ? `; ${plural(sum('errors'), 'request')} failed` : ''}.`
      }</p>
    <//>`;
}

// What changed, as a story: an event and what follows from it are one line.
import { withQuery } from './api.js';
import { undo } from './changes.js';
import { list, moment, readable } from './format.js';
import { titleOf } from './titles.js';
import { Card, Filter, html, Mark, Page, Pending, Shared, useCanChange, useContext, useResource } from './ui.js';

/** @import { Resource, RouteProps } from './ui.js' */

/** @typedef {Api.Event & { at: number }} TimedEvent with its time in ms since 1970 */

/**
 * @template {Api.Event} [Event=Api.Event]
 * @typedef {object} Line
 * @property {Event} event the one that tells most
 * @property {string[]} labels the objects to which the same happened
 * @property {Event[]} effects the events that it explains
 */

const FEW = 8; // lines in a summary
const READ = 30;
const ALL = 200; // events for a summary, and for their own page
const TOGETHER = 20000; // ms in which the consequences of an event are noticed
const BEFORE = 3000; // ms; load balancers may notice a consequence before they hear of its cause
const NAMED = 3; // objects in a line
/** What a change by an operator or a machine that comes and goes explains. Anything else stays a line of its own. */
const EXPLAINED = new Set([
  'endpoint-draining',
  'endpoint-disabled',
  'endpoint-fit',
  'application-appeared',
  'application-gone',
  'application-recovered',
  'problem-ended',
]);

/**
 * Whether somebody has made this change. Its message then continues its subject, and names the author.
 *
 * @param {Api.Event} event
 */
const isChange = event => event.kind.endsWith('-changed');

/**
 * The events of some seconds that an event explains.
 *
 * @param {TimedEvent} cause
 * @param {TimedEvent[]} events
 */
function consequences(cause, events) {
  const near = events.filter(one => one !== cause && one.at - cause.at > -BEFORE && one.at - cause.at < TOGETHER);
  if (cause.kind === 'application-lost')
    return near.filter(one => one.object === cause.object && /^(problem-began|requests-failing)$/.test(one.kind));
  const ofMachine = Boolean(cause.machine) && !cause.application;
  if (!isChange(cause) && !(ofMachine && /^member-(joined|left|recovered)$/.test(cause.kind))) return [];
  const touched = new Set(
    ofMachine ? near.filter(one => one.machine === cause.machine).map(one => one.application) : [cause.application],
  );
  return near.filter(one => EXPLAINED.has(one.kind) && one.application && touched.has(one.application));
}

/** @param {Api.Event} event */
const about = event => `${event.kind} ${event.message}`;

/**
 * Joins events that belong together, the newest first.
 *
 * @param {Api.Event[]} all
 */
export function story(all) {
  const events = all.map(event => ({ ...event, at: Date.parse(event.time) }));
  const explained = new Set();
  /** @type {Line<TimedEvent>[]} */
  const lines = [];
  const effects = new Map(
    events.map(event => [event, consequences(event, events).filter(one => !explained.has(one) && explained.add(one))]),
  );
  for (const event of events) {
    if (explained.has(event)) continue;
    const same =
      event.kind === 'configuration-changed'
        ? null
        : lines.find(line => line.event.at - event.at < TOGETHER && about(line.event) === about(event));
    if (!same) lines.push({ event, labels: [event.label], effects: effects.get(event) ?? [] });
    else if (!same.labels.includes(event.label)) same.labels.push(event.label);
  }
  return lines;
}

/** @type {Record<string, string>} */
const ENDS = { 'requests-recovered': 'requests-failing', 'application-recovered': 'application-lost' };

/**
 * The newest lines, and those of the last hours that tell since when something is still wrong.
 *
 * @param {Api.Event[]} events
 */
export function summary(events) {
  const lines = story(events);
  const ended = new Set();
  const lasting = new Set(
    events
      .filter(({ kind, object }) => {
        if (ENDS[kind]) ended.add(`${ENDS[kind]} ${object}`);
        const first = Object.values(ENDS).includes(kind) && !ended.has(`${kind} ${object}`);
        if (first) ended.add(`${kind} ${object}`);
        return first;
      })
      .map(({ time, object }) => `${time} ${object}`),
  );
  const kept = lines
    .slice(FEW)
    .filter(({ event }) => lasting.has(`${event.time} ${event.object}`))
    .slice(0, FEW / 2);
  return [...lines.slice(0, FEW - kept.length), ...kept];
}

/**
 * The kinds of events whose message continues its subject without a colon, with the wording for several subjects if
 * that differs.
 *
 * @type {Record<string, string>}
 */
const PREDICATES = {
  'application-appeared': 'have appeared',
  'application-gone': 'are gone',
  'application-lost': 'have no usable instance left',
  'application-recovered': 'have an instance again',
  'certificate-renewed': 'were renewed',
  'member-suspected': 'do not answer',
  'member-recovered': 'answer again',
  'member-joined': '',
  'member-left': '',
  'load-balancer-started': '',
};

/**
 * A line in words: its subjects, and the rest.
 *
 * @param {Line} line
 */
export function sentence({ event, labels }) {
  const names = [...labels].sort();
  const named =
    names.length > NAMED + 1 ? `${names.slice(0, NAMED).join(', ')} and ${names.length - NAMED} others` : list(names);
  // The label of such a problem is its summary, which would otherwise read like a new failure.
  if (event.kind === 'problem-ended' && !event.application) return { named: 'Solved', rest: `: ${named}` };
  const kind = ['certificate-renewed', 'certificate-failing'].includes(event.kind)
    ? `The certificate${names.length > 1 ? 's' : ''} of `
    : '';
  const rest = (names.length > 1 && PREDICATES[event.kind]) || readable(event.message);
  return { named: kind + named, rest: isChange(event) || event.kind in PREDICATES ? ` ${rest}` : `: ${rest}` };
}

/** @type {(event: Api.Event) => Line} */
const alone = event => ({ event, labels: [event.label], effects: [] });

/** @param {{ lines: Line[], none: string }} props */
export function Lines({ lines, none }) {
  const canChange = useCanChange();
  if (!lines.length) return html`<p class="none">${none}</p>`;
  return html`
    <ul class="events">${lines.map(line => {
      const { event } = line;
      const { named, rest } = sentence(line);
      const text = named + rest;
      const mark = event.severity !== 'info' && html`<${Mark} state=${event.severity} />`;
      const undoButton = html`
        <button type="button" class="link" aria-label="Undo: ${text}"
          onClick=${() => undo(event.undo ?? '', text)}>Undo…</button>`;
      return html`
        <li key=${`${event.time} ${event.kind} ${event.object}`}>
          <time class="dim" datetime=${event.time}>${moment(event.time)}</time>
          <p>${mark}<strong>${named}</strong>${rest}</p>
          ${canChange && event.undo && undoButton}
        </li>`;
    })}</ul>`;
}

/**
 * The events, the newest first. They are read again when the overview tells of a new one.
 *
 * @param {number} limit
 * @param {string} [application]
 * @returns {[Api.Event[] | undefined, Resource<unknown>]}
 */
function useEvents(limit, application) {
  const path = withQuery('events', { limit, object: application && `application ${application}` });
  const resource = useResource(path, 120000, useContext(Shared).site.changed);
  return [resource.data && [...resource.data.events].reverse(), resource];
}

/**
 * @typedef {object} RecentEventsProps
 * @property {string} [application] its name; without it, the events of everything
 */

/** @param {RecentEventsProps} props */
export function RecentEvents({ application }) {
  const [events, resource] = useEvents(READ, application);
  const tools = html`<a href=${withQuery('#/events', { filter: application && titleOf(application) })}>All events</a>`;
  return html`
    <${Card} id="events" title="What changed" tools=${tools}>
      ${events ? html`<${Lines} lines=${summary(events)} none="Nothing yet." />` : html`<${Pending} of=${resource} />`}
    <//>`;
}

/** @param {RouteProps} props */
export function EventsPage({ route }) {
  const { filter = '' } = route.query;
  const [events, resource] = useEvents(ALL);
  /** @param {Api.Event} event */
  const fits = ({ label, application = '', object, message }) =>
    `${label} ${titleOf(application)} ${object} ${readable(message)}`.toLowerCase().includes(filter.toLowerCase());
  const lines = events?.filter(fits).map(alone);
  return html`
    <${Page} title="Events" lead="What happened and who changed what, newest first."
      tools=${html`<${Filter} label="Filter" value=${filter} />`}>
      <section class="card" id="events" aria-label="All events">
        ${lines ? html`<${Lines} lines=${lines} none="No matching events." />` : html`<${Pending} of=${resource} />`}
      </section>
    <//>`;
}

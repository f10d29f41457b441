// What the cache holds and has done for one application.
import { send, withQuery } from './api.js';
import { ask } from './changes.js';
import { bytes, capital, count, list, percent } from './format.js';
import { titleOf } from './titles.js';
import { Card, Figures, html, pace, Shared, Stale, Table, useCanChange, useContext, useResource } from './ui.js';

/** @typedef {Api.Get<'cache'>['cache'][number]['outcomes'][number]} Outcome */

const WHILE_OFF = 15000; // ms between two readings about an application without a cache

/** @param {string} name */
function purge(name) {
  ask({
    title: `Purge the cache of ${titleOf(name)}?`,
    text: `All load balancers drop its stored responses, and ask the application again.
      If the application is down, visitors no longer get the last copy.`,
    action: 'Purge now',
    async act() {
      const { message, complete } = await send('POST', `cache/${encodeURIComponent(name)}/purge`);
      // The dialog stays open, because a notice would vanish.
      if (!complete) throw new Error(message);
      return message;
    },
  });
}

/** @param {{ name: string }} props */
export function CacheCard({ name }) {
  const { site } = useContext(Shared);
  const canChange = useCanChange();
  const path = withQuery('cache', { application: name });
  const resource = useResource(path, ({ cache }) => (cache.length ? pace(site) : WHILE_OFF), site.changed);
  const { cache = [], unanswered = [] } = resource.data ?? {};
  const report = cache.find(one => one.name === name);
  if (!report) return null;
  const reasons = report.outcomes.filter(({ kind }) => kind === 'not-stored');
  /** @param {Outcome} reason */
  const link = ({ outcome, description }) => html`
    <a href=${withQuery('#/requests', { application: name, cache: outcome })}>${capital(description)}</a>`;
  const table = html`
    <h3>Why responses were not stored</h3>
    <${Table} rows=${reasons} rowKey=${one => one.outcome} columns=${[
      ['Reason', link],
      ['Requests', one => count(one.requests), 'number'],
    ]} />`;
  const missing = html`<p class="failure" role="status">The cache of ${list(unanswered)} is missing: no answer.</p>`;
  const button = html`<button type="button" onClick=${() => purge(name)}>Purge…</button>`;
  return html`
    <${Card} id="cache" title="Cache" tools=${canChange && button}>
      <${Stale} of=${resource} />
      ${unanswered.length > 0 && missing}
      <${Figures} of=${[
        ['Hits', report.requests ? percent(report.hits / report.requests) : 'None yet'],
        ['Objects', count(report.objects)],
        ['Memory', bytes(report.bytes)],
      ]} />
      ${reasons.length > 0 && table}
      <p class="dim">These are sums over all load balancers, each since its start.</p>
    <//>`;
}

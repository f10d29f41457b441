// The list of applications, from which each can be edited, taken offline and removed.
import { OfflineButton, remove } from './actions.js';
import { Trend } from './charts.js';
import { isHttp, Protection, stateOf, Target, unitOf } from './facts.js';
import { bytes, count, date, list, plural, transfer } from './format.js';
import { titleOf } from './titles.js';
import {
  applicationLink,
  Card,
  Filter,
  html,
  Icon,
  Menu,
  named,
  Shared,
  SPANS,
  setQuery,
  Table,
  useCanChange,
  useContext,
} from './ui.js';

/** @import { Route } from './ui.js' */

export const PAGE_SIZE = 25; // applications

/** @type {Record<string, string>} */
const ISSUERS = { acme: 'Automatic', uploaded: 'Uploaded', 'local-ca': 'Local CA' };

/** @param {Api.Application} application */
function domain(application) {
  const { name, urls: [url] = [], ports = [], 'url-count': all = 0 } = application;
  const title = titleOf(application);
  const port = url ? url.match(/^\w+:\/\/[^/]+:(\d+)(\/|$)/)?.[1] : list(ports);
  const details = [all > 1 && `+${count(all - 1)}`, port && `port ${port}`].filter(Boolean);
  const visit = html`
    <a class="visit" href=${url} target="_blank" rel="noopener noreferrer" aria-label="Open ${title}">
      <${Icon} name="open" />
    </a>`;
  return named(
    stateOf(application).mark,
    html`<a href=${applicationLink(name)}>${title}</a>`,
    details.length > 0 && html` <span class="dim">${details.join(', ')}</span>`,
    /^https?:/.test(url) && visit,
  );
}

/** @param {Api.Application} application */
function certificateOf(application) {
  const { certificate, urls: [url] = [] } = application;
  if (!certificate) return url && html`<span class="dim">${isHttp(application) ? 'HTTP only' : 'Passthrough'}</span>`;
  const { state, source = '', 'not-after': end } = certificate;
  if (state === 'ordering') return html`<span class="dim">Being ordered</span>`;
  if (state === 'only-behind-cloudflare') return html`<span class="wraps">Only behind Cloudflare</span>`;
  if (state === 'missing') return html`<span class="warning">No certificate</span>`;
  return html`
    <span title=${end && `Valid until ${date(end)}`}><${Icon} name="lock" />${ISSUERS[source] ?? 'Your own'}</span>`;
}

/** @param {Api.Application} application */
function traffic(application) {
  const { total = {}, trend = [] } = application;
  const { requests = 0, errors = 0 } = total;
  const unit = unitOf(application);
  if (!requests && !transfer(total)) return html`<span class="dim">No ${unit}s</span>`;
  const failed = errors > 0 && html`, <span class="error">${count(errors)} failed</span>`;
  const sum = requests ? plural(requests, unit) : bytes(transfer(total));
  return html`<div class="traffic"><span>${sum}${failed}</span><${Trend} values=${trend} /></div>`;
}

/** @param {Api.Application} application */
function note(application) {
  const { mark, note: text } = stateOf(application);
  const link = html`<a href=${applicationLink(application.name)} aria-label="Fix ${titleOf(application)}">Fix</a>`;
  return (
    text && html`<div class=${mark}><p title=${text}>${text}</p>${['error', 'warning'].includes(mark) && link}</div>`
  );
}

/**
 * @param {Api.Application} application
 * @param {Api.Session} session
 */
const menu = (application, session) => html`
  <${Menu} label="Actions for ${titleOf(application)}">
    <a class="button" href="${applicationLink(application.name)}/edit">Edit</a>
    <${OfflineButton} application=${application} />
    <button type="button" class="error" onClick=${() => remove(application, session)}>Remove…</button>
  <//>`;

/** @param {{ query: Route['query'] }} props */
export function Applications({ query }) {
  const { site, span, session } = useContext(Shared);
  const page = Math.floor(Number(query.page)) || 1;
  const pages = Math.ceil(site.matched / PAGE_SIZE);
  /** @type {(text: string, to: number) => View} */
  const turn = (text, to) => html`
    <button type="button" data-repeats disabled=${to < 1 || to > Math.max(pages, page - 1)}
      onClick=${() => setQuery({ page: to })}>${text}</button>`;
  const pager = html`
    <div class="buttons">
      ${turn('Previous', page - 1)}<span>Page ${page} of ${count(pages)}</span>${turn('Next', page + 1)}
    </div>`;
  const tools = html`
    <${Filter} label="Filter" value=${query.filter} />
    ${useCanChange() && html`<a class="button main" href="#/add">Add application</a>`}`;
  return html`
    <${Card} id="applications" title="Applications" tools=${tools}>
      <${Table} rows=${site.applications} rowKey=${application => application.name} note=${note}
        none="No matching applications." columns=${[
          ['Domain', domain],
          ['Leads to', application => html`<${Target} application=${application} />`],
          ['Certificate', certificateOf],
          ['Protection', application => html`<${Protection} application=${application} />`],
          [`Last ${SPANS[span]}`, traffic],
          useCanChange() && ['Actions', application => menu(application, session), 'actions'],
        ]} />
      ${(pages > 1 || page > 1) && pager}
    <//>`;
}

// The routes that answer 503 because their protection is gone, and the dialog that reopens one.
import { send } from './api.js';
import { ask } from './changes.js';
import { Card, html, Shared, Table, useCanChange, useContext, useResource } from './ui.js';

/** @param {Api.ClosedRoute} route */
function reopen({ url, protection, effect }) {
  ask({
    title: `Reopen ${url}?`,
    text: `It was protected by ${protection}. ${effect}`,
    action: 'Reopen',
    danger: true,
    async act() {
      await send('POST', 'reopenings', { route: url });
      return `Reopened ${url}`;
    },
  });
}

export function ClosedRoutes() {
  const { site } = useContext(Shared);
  const canChange = useCanChange();
  const routes = useResource('closed-routes', 15000, `${site.changed} ${site['problem-count']}`).data?.routes ?? [];
  if (!routes.length) return null;
  /** @param {Api.ClosedRoute} route */
  const button = route => html`<button type="button" onClick=${() => reopen(route)}>Reopen…</button>`;
  return html`
    <${Card} id="closed-routes" title="Closed routes">
      <p class="dim">These answer 503, so that nothing becomes public by accident.
        Define the application again with its protection, or reopen the route.</p>
      <${Table} rows=${routes} rowKey=${route => route.url} columns=${[
        ['Route', route => route.url],
        ['Served for', route => route.application],
        ['Protected by', route => route.protection],
        canChange && ['Action', button],
      ]} />
    <//>`;
}

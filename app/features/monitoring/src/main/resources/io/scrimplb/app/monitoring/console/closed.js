// The routes that answer 503 because their protection is gone, and the dialog that reopens one.
import { send } from './api.js';
import { ask } from './changes.js';
import { plural, readable } from './format.js';
import { Card, Fold, html, Shared, Table, useCanChange, useContext, useResource } from './ui.js';

/** @param {Api.ClosedRoute} route */
const verb = route => (route['holds-back'] ? 'Reopen' : 'Forget');

/** @param {Api.ClosedRoute} route */
function reopen(route) {
  const { url, protection, effect } = route;
  ask({
    title: `${verb(route)} ${url}?`,
    text: readable(`It was protected by ${protection}. ${effect}`),
    action: verb(route),
    danger: true,
    async act() {
      await send('POST', 'reopenings', { route: url });
      return `${route['holds-back'] ? 'Reopened' : 'Forgot'} ${url}`;
    },
  });
}

export function useClosedRoutes() {
  const { site } = useContext(Shared);
  return useResource('closed-routes', 15000, `${site.changed} ${site['problem-count']}`).data?.routes ?? [];
}

/** @typedef {{ routes: Api.ClosedRoute[] }} RoutesProps */

/** @param {Api.ClosedRoute} route */
const button = route => html`
  <button type="button" class="link" aria-label="${verb(route)} ${route.url}" onClick=${() => reopen(route)}>
    ${route['holds-back'] ? 'Reopen without this protection' : 'Forget'}…
  </button>`;

/** @param {RoutesProps} props */
const RouteTable = ({ routes }) => html`
  <${Table} rows=${routes} rowKey=${route => route.url} columns=${[
    ['Route', route => route.url],
    ['Name of its application', route => route.application],
    ['Protected by', route => readable(route.protection)],
    useCanChange() && ['Action', button, 'actions'],
  ]} />`;

/**
 * Offers the closed routes for which a refusal prints the command that reopens them.
 *
 * @param {{ refusal: string }} props
 */
export function Reopening({ refusal }) {
  const named = refusal.match(/(?<=scrimp reopen )[^\s']+/g) ?? [];
  const routes = useClosedRoutes().filter(({ url }) => named.some(one => one === url));
  return (
    routes.length > 0 && html`<p>You can also do that here, and then save again.</p><${RouteTable} routes=${routes} />`
  );
}

/**
 * The closed routes that keep an application from being served.
 *
 * @param {RoutesProps} props
 */
export function BlockingRoutes({ routes }) {
  if (!routes.length) return null;
  return html`
    <${Card} id="closed-routes" title="Closed routes">
      <p class="dim">These answer 503, so that nothing becomes public by accident.
        Give the application its protection again.</p>
      <p>To serve it without that protection, reopen the route here or with <code>scrimp reopen URL</code>. Unless the
        protection was set in the console, you can instead write <code>public: true</code> in the application's file, or
        give its container the label <code>scrimp.public=true</code>.</p>
      <p>If you have removed an application to move it, <a href="#/events">undo that under Events</a>. Then edit it and
        choose the new machine, which keeps its protection.</p>
      <${RouteTable} routes=${routes} />
    <//>`;
}

/**
 * The closed routes that no application asks for.
 *
 * @param {RoutesProps} props
 */
export function UnusedRoutes({ routes }) {
  if (!routes.length) return null;
  return html`
    <section class="card slim">
      <${Fold} id="unused-routes" title="${plural(routes.length, 'closed route')} of former applications">
        <p class="dim">These were protected, and answer 503 so that nothing becomes public there by accident.
          You can leave them as they are.</p>
        <${RouteTable} routes=${routes} />
      <//>
    </section>`;
}

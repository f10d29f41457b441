// Where requests go: from the load balancers to the machines and their applications. It shows the ways, also while nobody uses them.
import { count, plural } from './format.js';
import { byMachine, machineMark } from './machines.js';
import { applicationLink, Card, html, Mark, Pending, pace, Shared, useContext, useResource } from './ui.js';

const MOST = 8; // machines
const WAYS = { local: 'local', direct: 'direct', tunnel: 'tunnel' };

/** The requests in a second that the endpoints get which a test accepts. */
const rateOf = (applications, accepts) =>
  applications
    .flatMap(one => one.endpoints)
    .filter(accepts)
    .reduce((sum, one) => sum + one['requests-per-second'], 0);

function Branch({ mark, name, way, rate, share, applications, more }) {
  return html`
    <li class=${mark}>
      <div class="way ${way}" style=${{ borderBottomWidth: `${2 + Math.round(6 * share)}px` }}>
        ${WAYS[way] ?? way}${rate >= 1 && html`<span>${count(rate)}/s</span>`}
      </div>
      <div class="node">
        <strong>${name}</strong>
        <div class="tags">
          ${applications.map(([application, state]) => html`<a class="tag" href=${applicationLink(application)}>${state && html`<${Mark} state=${state} />`}${application}</a>`)}
          ${more > 0 && html`<span class="dim">and ${count(more)} more</span>`}
          ${!applications.length && html`<span class="dim">No application</span>`}
        </div>
      </div>
    </li>`;
}

/** The mark of an application at one place: it can work on one machine and fail on another. None if the overview does not have it. */
function markAt(application, accepts) {
  const endpoints = application?.endpoints.filter(accepts) ?? [];
  if (!endpoints.length) return null;
  const problems = application.problems ?? [];
  const blamed = one => problems.some(problem => problem.endpoint === one.address);
  if (endpoints.some(one => one.state === 'fit' && !blamed(one)))
    return problems.find(problem => !problem.endpoint)?.severity ?? 'ok';
  return endpoints.some(one => blamed(one) || ['unhealthy', 'ejected', 'suspected'].includes(one.state))
    ? 'error'
    : 'paused';
}

export function FlowCard() {
  const { site } = useContext(Shared);
  const resource = useResource('machines', 8 * pace(site), site.changed);
  const machines = resource.data && byMachine(resource.data.machines);
  if (!machines) return html`<${Card} id="flow" title="Where requests go"><${Pending} of=${resource} /><//>`;
  const { applications } = site;
  const isBalancer = machine => machine.role !== 'backend';
  // The rates of a part of the applications would mislead.
  const whole = applications.length === site.totals.applications ? applications : [];
  const all = rateOf(whole, () => true);
  const branch = (accepts, names) => {
    const rate = rateOf(whole, accepts);
    return {
      rate,
      share: all >= 1 ? rate / all : 0,
      applications: names.map(name => [
        name,
        markAt(
          applications.find(one => one.name === name),
          accepts,
        ),
      ]),
    };
  };
  const hosts = machines.filter(machine => !isBalancer(machine) || machine['application-count'] > 0);
  const elsewhere = applications
    .filter(one => !one.redirect && one.endpoints.some(endpoint => !endpoint.machine))
    .map(one => one.name);
  return html`
    <${Card} id="flow" title="Where requests go">
      <div class="flow">
        <div class="entry">
          <span class="dim">Clients</span>
          ${machines
            .filter(isBalancer)
            .slice(0, MOST)
            .map(
              machine => html`
            <div class="node"><strong><${Mark} state=${machineMark(machine)} />${machine.name}</strong><small>load balancer</small></div>`,
            )}
        </div>
        <ul>
          ${hosts.slice(0, MOST).map(
            machine => html`
            <${Branch} name=${machine.name} mark=${machineMark(machine)} way=${machine.state === 'away' ? 'away' : machine.path}
              more=${machine['application-count'] - (machine.applications?.length ?? 0)}
              ...${branch(endpoint => endpoint.machine && [machine.name, machine.backend].includes(endpoint.machine), machine.applications ?? [])} />`,
          )}
          ${elsewhere.length > 0 && html`<${Branch} name="Other addresses" mark="ok" way="direct" ...${branch(endpoint => !endpoint.machine, elsewhere)} />`}
        </ul>
      </div>
      ${hosts.length > MOST && html`<a class="more" href="#/machines">All ${plural(machines.length, 'machine')}</a>`}
    <//>`;
}

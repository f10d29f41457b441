// Where requests go: from the load balancers to the machines and their applications. It shows the ways, also while
// nobody uses them.
import { count, plural } from './format.js';
import { byMachine, machineMark } from './machines.js';
import { titleOf } from './titles.js';
import { applicationLink, Card, html, Mark, Pending, pace, Shared, useContext, useResource } from './ui.js';

/** @import { MergedMachine } from './machines.js' */
/** @import { MarkState } from './ui.js' */

/** @typedef {(endpoint: Api.Endpoint) => unknown} EndpointTest */

const MOST = 8; // machines

/**
 * The requests in a second that the endpoints get which a test accepts.
 *
 * @param {Api.Application[]} applications
 * @param {EndpointTest} accepts
 */
const rateOf = (applications, accepts) =>
  applications
    .flatMap(one => one.endpoints)
    .filter(accepts)
    .reduce((sum, one) => sum + one['requests-per-second'], 0);

/**
 * @typedef {object} BranchProps
 * @property {MarkState} mark
 * @property {string} name
 * @property {string} [way]
 * @property {number} rate requests in a second
 * @property {number} share of all requests, from 0 to 1
 * @property {{ name: string, mark: MarkState | null }[]} applications
 * @property {number} [more] the number of applications that are not listed
 */

/** @param {BranchProps} props */
function Branch({ mark, name, way, rate, share, applications, more = 0 }) {
  const tags = applications.map(
    one => html`
      <a class="tag" href=${applicationLink(one.name)}>
        ${one.mark && html`<${Mark} state=${one.mark} />`}${titleOf(one)}
      </a>`,
  );
  return html`
    <li class=${mark}>
      <div class="way ${way}" style=${{ borderBottomWidth: `${2 + Math.round(6 * share)}px` }}>
        ${way}${rate >= 1 && html`<span>${count(rate)}/s</span>`}
      </div>
      <div class="node">
        <strong>${name}</strong>
        <div class="tags">
          ${tags}
          ${more > 0 && html`<span class="dim">and ${count(more)} more</span>`}
          ${!applications.length && html`<span class="dim">No application</span>`}
        </div>
      </div>
    </li>`;
}

/**
 * The mark of an application at one place: it can work on one machine and fail on another. None if the overview does
 * not have it.
 *
 * @param {Api.Application | undefined} application
 * @param {EndpointTest} accepts
 * @returns {MarkState | null}
 */
function markAt(application, accepts) {
  const endpoints = application?.endpoints.filter(accepts) ?? [];
  if (!endpoints.length) return null;
  const problems = application?.problems ?? [];
  /** @param {Api.Endpoint} one */
  const blamed = one => problems.some(problem => problem.endpoint === one.address);
  if (endpoints.some(one => one.state === 'fit' && !blamed(one)))
    return (
      problems.find(problem => !problem.endpoint)?.severity ?? (application?.certificate?.message ? 'warning' : 'ok')
    );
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
  /** @param {Api.Machine} machine */
  const isBalancer = machine => machine.role !== 'backend';
  // The rates of a part of the applications would mislead.
  const whole = applications.length === site.totals.applications ? applications : [];
  const all = rateOf(whole, () => true);
  /**
   * @param {EndpointTest} accepts
   * @param {string[]} names
   */
  const branch = (accepts, names) => {
    const rate = rateOf(whole, accepts);
    return {
      rate,
      share: all >= 1 ? rate / all : 0,
      applications: names.map(name => ({
        name,
        mark: markAt(
          applications.find(one => one.name === name),
          accepts,
        ),
      })),
    };
  };
  const hosts = machines.filter(machine => !isBalancer(machine) || machine['application-count']);
  const elsewhere = applications
    .filter(one => !one.redirect && one.endpoints.some(endpoint => !endpoint.machine))
    .map(one => one.name);
  /** @param {Api.Machine} machine */
  const balancerNode = machine => html`
    <div class="node">
      <strong><${Mark} state=${machineMark(machine)} />${machine.name}</strong><small>load balancer</small>
    </div>`;
  /** @param {MergedMachine} machine */
  function hostBranch(machine) {
    const { name, backend, applications: names = [], 'application-count': all = 0 } = machine;
    return html`
      <${Branch} name=${name} mark=${machineMark(machine)} way=${machine.state === 'away' ? 'away' : machine.path}
        more=${all - names.length}
        ...${branch(endpoint => endpoint.machine && [name, backend].includes(endpoint.machine), names)} />`;
  }
  const otherBranch = html`
    <${Branch} name="Other addresses" mark="ok" way="direct" ...${branch(endpoint => !endpoint.machine, elsewhere)} />`;
  return html`
    <${Card} id="flow" title="Where requests go">
      <div class="flow">
        <div class="entry">
          <span class="dim">Clients</span>
          ${machines.filter(isBalancer).slice(0, MOST).map(balancerNode)}
        </div>
        <ul>
          ${hosts.slice(0, MOST).map(hostBranch)}
          ${elsewhere.length > 0 && otherBranch}
        </ul>
      </div>
      ${hosts.length > MOST && html`<a class="more" href="#/machines">All ${plural(machines.length, 'machine')}</a>`}
    <//>`;
}

// The list from which a running container is picked.
import { list } from './format.js';
import { titleOf } from './titles.js';
import { html } from './ui.js';

/** @import { SectionProps } from './editor.js' */

/** @typedef {{ listing?: Api.Get<'containers'> }} ListingProps */

const WEB_PORTS = [80, 8080, 3000, 8000];

/** @param {Api.Container} container */
const portOf = ({ ports }) => String(WEB_PORTS.find(port => ports.includes(port)) ?? ports[0] ?? '');

/** @param {Api.Container} container */
function option({ name, ports, applications }) {
  const shownPorts = ports.length > 0 && `${ports.length > 1 ? 'ports' : 'port'} ${ports.slice(0, 6).join(', ')}`;
  const detail = applications.length ? `as ${list(applications.map(titleOf))}` : shownPorts;
  return html`<option key=${name} value=${name}>${name}${detail && ` (${detail})`}</option>`;
}

/** @param {Pick<SectionProps, 'values' | 'set'> & ListingProps} props */
export function ContainerPicker({ values, set, listing }) {
  const { containers = [], network } = listing ?? {};
  /** @type {(label: string, belongs: (container: Api.Container) => boolean) => View} */
  const group = (label, belongs) =>
    containers.some(belongs) && html`<optgroup label=${label}>${containers.filter(belongs).map(option)}</optgroup>`;
  /** @param {string} name */
  const named = name => containers.find(container => container.name === name);
  /** @param {string} name */
  function pick(name) {
    const container = named(name);
    set({ container: name, target: container ? portOf(container) : '' });
  }
  const need = network ? `the network ${network}` : 'a published port';
  return html`
    <label class="field wide"><span>Container</span>
      <select name="container" required value=${values.container} onChange=${event => pick(event.target.value)}>
        ${!named(values.container) && html`<option value=${values.container}>${values.container || 'Choose…'}</option>`}
        ${group('Running', ({ reachable, applications }) => reachable && !applications.length)}
        ${group(`Not reachable without ${need}`, ({ reachable }) => !reachable)}
        ${group('Already published', ({ reachable, applications }) => reachable && applications.length > 0)}
      </select>
    </label>`;
}

/**
 * Says why there is no container to pick, or why the picked one will not work.
 *
 * @param {{ name: string } & ListingProps} props
 */
export function ContainerNote({ name, listing }) {
  if (!listing) return null;
  const { watched, containers, network } = listing;
  if (!watched) {
    return html`
      <p class="dim">Docker support is off. Start the load balancer with <code>scrimp lb --docker</code>, which gives
        it access to Docker or Podman.</p>`;
  }
  if (!containers.length) return html`<p class="dim">No container is running. The list updates by itself.</p>`;
  const picked = containers.find(container => container.name === name);
  if (!picked || picked.reachable) return null;
  const remedy = network
    ? html`It needs the network <code>${network}</code>. Add that to the <code>networks</code> of its service, and
        declare it with <code>external: true</code> in its Compose file.`
    : html`Publish its port, for example with <code>-p 127.0.0.1::${portOf(picked) || 80}</code>.`;
  return html`<p class="caution" role="status">Scrimp LB cannot reach ${name}. ${remedy}</p>`;
}

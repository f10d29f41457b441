// The list from which a running container is picked.
import { list } from './format.js';
import { Field, html, Pending, useResource, useState } from './ui.js';

/** @import { Values } from './settings.js' */

/** With more containers than this, the list gets a filter. */
const SHORT_LIST = 6;
const WEB_PORTS = [80, 8080, 3000, 8000];

/**
 * The application name to suggest. Compose appends a number to the names of its containers.
 *
 * @param {string} container
 */
const nameOf = container => container.replace(/[-_]\d+$/, '').slice(0, 64);

/** @param {Api.Container} container */
const portOf = ({ ports }) => String(WEB_PORTS.find(port => ports.includes(port)) ?? ports[0] ?? '');

/** @param {Api.Container} container */
function describe({ ports, applications }) {
  if (applications.length) return `Already published as ${list(applications)}`;
  if (!ports.length) return 'Declares no port';
  return `${ports.length > 1 ? 'Ports' : 'Port'} ${ports.slice(0, 6).join(', ')}${ports.length > 6 ? ', …' : ''}`;
}

/**
 * @typedef {object} ContainerPickerProps
 * @property {Values} values
 * @property {(changes: Partial<Values>) => void} set changes several fields of the form
 */

/** @param {ContainerPickerProps} props */
export function ContainerPicker({ values, set }) {
  const resource = useResource('containers', 3000);
  const [filter, setFilter] = useState('');
  if (!resource.data) return html`<${Pending} of=${resource} />`;
  const { watched, containers } = resource.data;
  if (!watched) {
    return html`
      <p class="none">Docker support is off. Start the load balancer with <code>scrimp lb --docker</code>, which gives
        it access to Docker or Podman.</p>`;
  }
  const shown = containers
    .filter(({ name }) => name === values.container || name.toLowerCase().includes(filter.trim().toLowerCase()))
    .sort((first, second) => Math.sign(first.applications.length) - Math.sign(second.applications.length));
  /** @param {Api.Container} container */
  const pick = container =>
    set({
      container: container.name,
      target: portOf(container),
      name: values.name && values.name !== nameOf(values.container) ? values.name : nameOf(container.name),
    });
  /** @param {Api.Container} container */
  const choice = container => html`
    <label key=${container.name}>
      <input type="radio" name="container" value=${container.name} checked=${container.name === values.container}
        onChange=${() => pick(container)} />
      <span><strong>${container.name}</strong><small>${describe(container)}</small></span>
    </label>`;
  const none = html`
    <p class="none">No ${filter ? 'matching' : 'running'} container was found. This list updates by itself.</p>`;
  const hasFilter = filter || containers.length > SHORT_LIST;
  return html`
    <fieldset id="containers"><legend>Which container?</legend>
      ${hasFilter && html`<${Field} label="Filter" type="search" value=${filter} onChange=${setFilter} />`}
      ${shown.length ? html`<div class="choices">${shown.map(choice)}</div>` : none}
    </fieldset>`;
}

// What is pasted on another machine to define an application there.
import { quoted, words, yaml } from './format.js';
import { BLANK, flagOf, listOf } from './settings.js';

/**
 * An application for another machine.
 *
 * @typedef {object} Wanted
 * @property {string} name
 * @property {string} target a port, addresses or a directory
 * @property {string} container empty unless the port is that of a container
 * @property {Api.Keys} keys its routes and its other keys. They may come from a backend, so they are not trusted
 */

/**
 * JSON of printable ASCII without single quotes, so that neither a terminal nor a shell acts on any of it.
 *
 * @param {unknown} value
 */
const plainJson = value =>
  JSON.stringify(value).replace(
    /[^ -&(-~]/g,
    character => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** @param {string} text */
const argument = text => quoted(text.replace(/\p{C}/gu, ''));

/**
 * The arguments of 'scrimp add'. The first one is also a value for --app.
 *
 * @param {Wanted} wanted
 * @param {boolean} [bridged] whether the backend's container has a network of its own
 */
export function addArguments({ name, target, container, keys }, bridged = false) {
  const { domains, paths, protocol = 'http', 'listen-port': listenPort = '', ...settings } = keys;
  const addresses = target.startsWith('/') ? [target] : words(target);
  const isHostPort = bridged && !container && /^\d+$/.test(target);
  // The flag has room for only one address, and gives some characters of a path a meaning.
  const pathsFit = listOf(paths).every(path => /^[\w./~-]+$/.test(path));
  const flag = flagOf({
    ...BLANK,
    name,
    target: isHostPort ? `host.docker.internal:${target}` : addresses[0],
    protocol,
    listenPort: String(listenPort),
    domains: listOf(domains).join(),
    path: pathsFit ? listOf(paths).join() : '',
  });
  const json = plainJson({
    ...settings,
    ...(!pathsFit && { paths }),
    ...(addresses.length > 1 && { address: addresses }),
  });
  return [
    argument(flag),
    ...(container ? ['--container', argument(container)] : []),
    ...(json === '{}' ? [] : ['--settings', argument(json)]),
  ];
}

/**
 * The labels for a service in a Compose file, which reads a single $ as a variable.
 *
 * @param {Wanted} wanted
 */
export function composeLabels({ name, target, keys }) {
  const { domains, ...others } = keys;
  const labels = Object.entries({ name, domains: listOf(domains).join(', '), port: target, ...others })
    .filter(([, value]) => value != null && value !== '')
    .map(([key, value]) => [`scrimp.${key}`, typeof value === 'object' ? plainJson(value) : String(value)]);
  return yaml({ labels: Object.fromEntries(labels) })
    .join('\n')
    .replaceAll('$', () => '$$');
}

// Relates the errors of the API, which name files and keys, to the fields of the editor.
import { sentence } from './format.js';

/** @import { Values } from './settings.js' */

/**
 * The fields that are not named after their keys.
 *
 * @type {Record<string, string>}
 */
const FIELDS = {
  paths: 'path',
  address: 'target',
  port: 'target',
  'listen-port': 'listenPort',
  redirect: 'location',
  password: 'user-name',
  login: 'service',
  'login.name': 'service',
  'login.emails': 'emails',
  'login.groups': 'groups',
  'protected-paths': 'protectedPaths',
  header: 'header-name',
  cache: 'cacheLifetime',
  'health.path': 'checkPath',
  'health.interval': 'checkInterval',
};

/** The fields that are sent as one --app flag. Its errors name no key, but quote the value. */
const FLAG_FIELDS = ['target', 'listenPort', 'domains', 'path', 'name'];

/**
 * The errors that name no key, with the key that they are about.
 *
 * @type {[RegExp, string][]}
 */
const UNNAMED_KEYS = [
  [/inside the container of Scrimp LB/, 'address'],
  [/ already serves /, 'domains'],
  [/(refers to|uses) the login /, 'login'],
];

/**
 * Throws an error if the field for a port has neither a port nor another kind of target. The load balancer gets it in
 * the same text as the domains, and would take a host without a port for a domain.
 *
 * @param {Values} values
 */
export function checkTarget({ place, target }) {
  const typed = target.trim();
  if (['address', 'redirect', 'elsewhere'].includes(place) || /^\d*$|^\d+[/@]|^\.?\/|:/.test(typed)) return;
  const isHost = /^[a-z][\w.-]*$|^\d+(\.\d+){3}$/i.test(typed);
  throw new Error(
    isHost
      ? `port: “${typed}” has no port. Add one, as in ${typed}:8080`
      : `port: “${typed}” is not a port. Enter a number from 1 to 65535`,
  );
}

/**
 * Finds the field of one error, whose label then replaces the file and key.
 *
 * @param {string} line
 * @param {HTMLFormElement} form
 */
function locate(line, form) {
  /** @param {string} name */
  const inputs = name => /** @type {HTMLInputElement[]} */ ([...form.querySelectorAll(`[name="${name}"]`)]);
  const [, unnamed] = UNNAMED_KEYS.find(([pattern]) => pattern.test(line)) ?? [];
  const keyed = unnamed ? `${unnamed}: ${line}` : line;
  const [, key = '', row = 0, reason = line] = keyed.match(/(?:^| )([a-z.-]+)(?:\[(\d+)])?: (.*)/) ?? [];
  const [, value] = line.match(/^must .*, not "(.+?)"/) ?? [];
  const rows = inputs(FIELDS[key] ?? key);
  const input = value ? FLAG_FIELDS.flatMap(inputs).find(one => one.value.includes(value)) : (rows[+row] ?? rows[0]);
  const label = input?.labels?.[0].querySelector('span')?.textContent?.replace(' (optional)', '');
  return { input, text: sentence(label ? `${label}: ${value ? line : reason}` : line) };
}

/**
 * Returns a refusal in the words of the form, with the fields that it is about.
 *
 * @param {Error} error
 * @param {HTMLFormElement | null} form
 */
export function atFields(error, form) {
  if (!form) return error;
  const found = error.message.split('\n').map(line => locate(line, form));
  const message = found.map(({ text }) => text).join('\n');
  return Object.assign(new Error(message), { inputs: found.flatMap(({ input }) => input ?? []) });
}

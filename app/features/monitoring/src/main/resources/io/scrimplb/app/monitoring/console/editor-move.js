// Moves an application to another machine. The new definition gets the keys of the old one, so both have the same
// protection and may serve side by side. The old one is removed last.
import { read, readDefinition, readPlaces, settingsPath } from './api.js';
import { write } from './changes.js';
import { plan } from './editor-plan.js';
import { domainsOf, isRemote, pathsOf } from './settings.js';
import { titleOf } from './titles.js';

/** @import { Start } from './editor-plan.js' */
/** @import { Values } from './settings.js' */

/**
 * A definition that the console can remove.
 *
 * @typedef {object} OwnDefinition
 * @property {string} text as it was when the move began
 * @property {boolean} hasTwin whether another machine already serves the application too
 */

/** @typedef {Omit<Api.Definition, 'keys'> & { own?: OwnDefinition }} Former the definition that a move replaces */

/** @type {(values: Values, start: Start) => boolean} */
export const isMove = (values, start) =>
  Boolean(start.saved) && values.place !== 'redirect' && values.machine !== start.values.machine;

/**
 * The fields with the machine and the target that the application has now.
 *
 * @param {Values} values
 * @param {Start} start
 * @returns {Values}
 */
export function beforeMove(values, start) {
  const { machine, place, container, target, protocol } = start.values;
  return { ...values, machine, place, container, target, protocol };
}

/**
 * The name of the application that already has the name or a route of a new one.
 *
 * @param {Values} values
 * @param {Api.Get<'routes'>['routes']} routes
 */
export function existingApplication(values, routes) {
  const paths = pathsOf(values).length ? pathsOf(values) : [''];
  /** @param {string} url */
  const plain = url => url.toLowerCase().replace(/\/$/, '');
  const wanted = values.listenPort ? [] : domainsOf(values).flatMap(domain => paths.map(path => plain(domain + path)));
  const taken = routes.find(({ host = '', path = '' }) => wanted.includes(plain(host + path)));
  return (taken ?? routes.find(({ application }) => application === values.name))?.application;
}

/**
 * The keys of a file that only its own machine knows, as far as they fit the new target.
 *
 * @param {Values} values
 * @param {Api.Keys} [keys]
 */
function machineKeys({ place, target }, keys = {}) {
  const isDirectory = typeof keys.files === 'object' && target.startsWith('/');
  return {
    ...(isDirectory && { files: { .../** @type {object} */ (keys.files), dir: target } }),
    ...(place === 'container' && keys['sleep-after'] && { 'sleep-after': keys['sleep-after'] }),
  };
}

/**
 * Reads the definition that this load balancer has in a file or a document. Fails if another one is in force, because
 * the move would carry that one along, and delete ours.
 *
 * @param {Start} start
 */
async function readOwnDefinition({ values: { name }, machines }) {
  const definition = await readDefinition(name);
  if (definition.kind === 'document' || machines.some(one => one.self && one.member === definition.member))
    return definition;
  throw new Error(
    `${titleOf(name)} is also defined on ${definition.place}, and that definition is in use. ` +
      'Remove it there, and move the site again. ' +
      "Or, if it has all the settings, choose Remove on the site's page, which deletes only the entry here.",
  );
}

/**
 * Saves the form where the application is now, and returns the definition to move. That of another machine is the one
 * that the form has shown, so a backend cannot slip anything in.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {Map<string, string>} hashes
 
 */
async function settleDefinition(values, start, hashes) {
  const { name } = values;
  const isOurs = start.place !== 'elsewhere';
  const shown = isOurs ? await readOwnDefinition(start) : start.definition;
  if (!shown) throw new Error(`${titleOf(name)} has no usable definition that could be moved.`);
  if (shown.keys['backend-tls']?.ca)
    throw new Error(
      `${titleOf(name)} has a CA file, which the console cannot move. Copy it and the application file yourself.`,
    );
  const step = await plan(beforeMove(values, start), start, false, hashes);
  if (step) await write(step);
  if (!isOurs) return shown;
  await write({ method: 'POST', path: `${settingsPath(name)}/share`, comment: 'settings prepared for a move' });
  return readOwnDefinition(start);
}

/**
 * Returns the keys for the new machine of an application. If that is this machine, the application is also added here.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {Map<string, string>} hashes
 
 * @returns {Promise<{ keys: Api.Keys, former: Former }>}
 */
export async function prepareMove(values, start, hashes) {
  const { name, place } = values;
  const { keys: defined, ...former } = await settleDefinition(values, start, hashes);
  const keys = { ...defined, ...machineKeys(values, start.saved?.settings) };
  if (!isRemote(values)) {
    const settings = { ...keys, container: place === 'container' ? values.container : undefined };
    const body = { application: `${name}=${values.target.trim()}`, settings };
    await write({ method: 'POST', path: 'local-applications', body, comment: 'moved to this machine' });
  }
  if (start.place === 'elsewhere') return { keys, former };
  const [{ text }, places] = await Promise.all([read(settingsPath(name)), readPlaces(name)]);
  return { keys, former: { ...former, own: { text, hasTwin: places.length > 1 } } };
}

// Moves an application to another machine. The new definition gets the keys of the old one, so both have the same
// protection and may serve side by side. The old one is removed last.
import { filePath, readDefinition, readDocument } from './api.js';
import { save } from './changes.js';
import { load, plan } from './editor-plan.js';
import { ACCESS_KEYS, domainsOf, isDocument, isRemote, pathsOf } from './settings.js';
import { titleOf } from './titles.js';

/** @import { Step } from './changes.js' */
/** @import { Start } from './editor-plan.js' */
/** @import { Values } from './settings.js' */

/**
 * The definition that a move replaces. The console removes it with the step if it can.
 *
 * @typedef {Omit<Api.Definition, 'keys'> & { removal?: Step }} Former
 */

/** The settings that the form can change on another machine only if they are in the document applications/NAME. */
const FORM_KEYS = [...ACCESS_KEYS, 'protected-paths', 'header', 'health'];

/** The keys whose effect may depend on whether they come before or after those of the form. */
const ORDERED_KEYS = ['filters', 'strip-prefix', 'redirect'];

/** @type {(values: Values, start: Start) => boolean} */
export const isMove = (values, start) => Boolean(start.document) && values.machine !== start.values.machine;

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
 * The steps that take the settings of the form from a definition of this load balancer into the document
 * applications/NAME. That keeps them in the form, and the password hashes out of the command. There are no steps if the
 * settings might act differently there; they then move with the definition.
 *
 * @param {Start} start
 * @returns {Promise<Step[]>}
 */
async function sharingSteps({ values, document, file }) {
  const { name } = values;
  const override = `applications/${name}`;
  const { content = {}, revision } = await readDocument(override);
  const defined = Object.entries((isDocument(values) ? document?.content : file?.keys) ?? {});
  const settings = defined.filter(([key]) => FORM_KEYS.includes(key));
  const mayInteract =
    defined.some(([key]) => ORDERED_KEYS.includes(key)) ||
    Object.keys(content).some(key => [...FORM_KEYS, ...ORDERED_KEYS, 'replace', 'remove-filters'].includes(key));
  const namesFile = settings.some(([key, value]) => key === 'allow' && String(value).includes('file:'));
  if (!settings.length || mayInteract || namesFile) return [];
  const emptied = Object.fromEntries(settings.map(([key]) => [key, null]));
  // Two lists of users are an error, so the document replaces the definition's list while both exist.
  const replace = ACCESS_KEYS.filter(key => key in emptied);
  const comment = 'settings prepared for a move';
  return [
    { document: override, body: { ...Object.fromEntries(settings), replace }, revision, comment },
    isDocument(values)
      ? { document: `static-backends/${name}`, body: emptied, revision: document?.revision, comment }
      : {
          method: 'POST',
          path: 'local-applications',
          body: { application: name, settings: emptied, revision: file?.revision },
        },
    { document: override, body: { replace: null }, comment },
  ];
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
 * Saves the form where the application is now, and returns the keys for its new machine. If that is this machine, the
 * application is also added here.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {Map<string, string>} hashes
 * @param {Api.Session} session
 * @returns {Promise<{ keys: Api.Keys, former: Former }>}
 */
export async function prepareMove(values, start, hashes, session) {
  const { name, place } = values;
  if ((await readDefinition(name)).keys['backend-tls']?.ca)
    throw new Error(
      `${titleOf(name)} has a CA file, which the console cannot move. Copy it and the application file yourself.`,
    );
  const edits = await plan(beforeMove(values, start), start, false, hashes);
  if (edits.length) await save(edits, 'The settings were saved');
  const isOurs = start.values.place !== 'elsewhere';
  const sharing = isOurs ? await sharingSteps(await load(name, session)) : [];
  // Each step needs the one before it, so they must not be validated or reordered together.
  for (const step of sharing) await save([step], 'The move was prepared');
  const { keys: defined, ...former } = await readDefinition(name);
  const keys = { ...defined, ...machineKeys(values, start.file?.keys) };
  if (!isRemote(values)) {
    const settings = { ...keys, container: place === 'container' ? values.container : undefined };
    const body = { application: `${name}=${values.target.trim()}`, settings };
    await save([{ method: 'POST', path: 'local-applications', body }], `${titleOf(name)} was added to this machine`);
  }
  const ours = session.owner ? { path: filePath(name) } : { document: `static-backends/${name}` };
  return { keys, former: { ...former, removal: isOurs ? { method: 'DELETE', ...ours } : undefined } };
}

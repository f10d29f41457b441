// Moves an application to another machine. The new definition gets the keys of the old one, so both have the same
// protection and may serve side by side. The old one is removed last.
import { documentPath, filePath, read, readDefinition, readDocument, readPlaces } from './api.js';
import { write } from './changes.js';
import { load, plan } from './editor-plan.js';
import { isYes } from './format.js';
import { ACCESS_KEYS, domainsOf, isDocument, isRemote, pathsOf } from './settings.js';
import { titleOf } from './titles.js';

/** @import { Step } from './changes.js' */
/** @import { Start } from './editor-plan.js' */
/** @import { Values } from './settings.js' */

/**
 * A definition that the console can remove.
 *
 * @typedef {object} OwnDefinition
 * @property {string} path of its file or document in the API
 * @property {string} content what that path has answered, as JSON
 * @property {boolean} hasTwin whether another machine already serves the application too
 */

/** @typedef {Omit<Api.Definition, 'keys'> & { own?: OwnDefinition }} Former the definition that a move replaces */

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
  // Its entries must not count as copies, which would disappear with the definition's.
  const hashes = Object.fromEntries(replace.map(key => [key, 'none']));
  const comment = 'settings prepared for a move';
  // The load balancer would otherwise write public: true into a file that loses its last protection.
  const fileSettings = isYes(file?.keys?.public) ? emptied : { ...emptied, public: null };
  const body = { ...Object.fromEntries(settings), replace, 'replaced-hashes': hashes };
  return [
    { document: override, body, revision, comment },
    isDocument(values)
      ? { document: `static-backends/${name}`, body: emptied, revision: document?.revision, comment }
      : {
          method: 'POST',
          path: 'local-applications',
          body: { application: name, settings: fileSettings, revision: file?.revision },
          comment,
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
 * @param {Api.Session} session
 */
async function settleDefinition(values, start, hashes, session) {
  const { name } = values;
  const isOurs = start.values.place !== 'elsewhere';
  const shown = isOurs ? await readOwnDefinition(start) : start.definition;
  if (!shown) throw new Error(`${titleOf(name)} has no usable definition that could be moved.`);
  if (shown.keys['backend-tls']?.ca)
    throw new Error(
      `${titleOf(name)} has a CA file, which the console cannot move. Copy it and the application file yourself.`,
    );
  await write(await plan(beforeMove(values, start), start, false, hashes));
  if (!isOurs) return shown;
  // Each step needs the one before it, so they must not be validated or reordered together.
  for (const step of await sharingSteps(await load(name, session))) await write([step]);
  return readOwnDefinition(start);
}

/**
 * Returns the keys for the new machine of an application. If that is this machine, the application is also added here.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {Map<string, string>} hashes
 * @param {Api.Session} session
 * @returns {Promise<{ keys: Api.Keys, former: Former }>}
 */
export async function prepareMove(values, start, hashes, session) {
  const { name, place } = values;
  const { keys: defined, ...former } = await settleDefinition(values, start, hashes, session);
  const keys = { ...defined, ...machineKeys(values, start.file?.keys) };
  if (!isRemote(values)) {
    const settings = { ...keys, container: place === 'container' ? values.container : undefined };
    const body = { application: `${name}=${values.target.trim()}`, settings };
    await write([{ method: 'POST', path: 'local-applications', body, comment: 'moved to this machine' }]);
  }
  if (start.values.place === 'elsewhere') return { keys, former };
  const path = session.owner ? filePath(name) : documentPath(`static-backends/${name}`);
  const [content, places] = await Promise.all([read(path), readPlaces(name)]);
  return { keys, former: { ...former, own: { path, content: JSON.stringify(content), hasTwin: places.length > 1 } } };
}

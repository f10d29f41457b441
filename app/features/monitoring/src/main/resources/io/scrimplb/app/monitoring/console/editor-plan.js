// Reads what the editor begins with, and turns its fields into the one request that saves them. The load balancer
// chooses where each setting is saved.
import { applicationPath, find, read, send, settingsPath, withQuery } from './api.js';
import { list, words } from './format.js';
import {
  ABSENT_MACHINE,
  BLANK,
  flagOf,
  isRemote,
  machineKey,
  routeFields,
  routeOf,
  settingFields,
  settingsOf,
  speaksHttp,
  takesWholePort,
} from './settings.js';

/** @import { Step } from './changes.js' */
/** @import { HashOf, Place, Values } from './settings.js' */

/**
 * What the form begins with. A new application has only the machines and the values.
 *
 * @typedef {object} Start
 * @property {Api.Machine[]} machines
 * @property {Values} values
 * @property {string[]} [takenNames] the names that a new application should not get
 * @property {Api.Settings} [saved]
 * @property {Place} [place] the kind of its target, even if a redirect answers in place of that
 * @property {Api.Application | null} [application]
 * @property {Api.Access | null} [access] if a change in the form replaces what its definition sets
 * @property {Api.Access['inherited']} [inherited] the filters that it has from other applications
 * @property {boolean} [isCached] whether its cache is on, which a label, a filter or a default may have decided
 * @property {Api.Definition | null} [definition] the definition that is in force
 */

/** A name that only has settings is taken too. They may protect an application whose machine has yet to announce it. */
async function readTakenNames() {
  const [{ applications }, { documents }] = await Promise.all([read('applications'), read('config')]);
  return [
    ...applications.map(({ name }) => name),
    ...documents.flatMap(({ document }) => document.match(/^(?:applications|static-backends)\/(.*)/)?.[1] ?? []),
  ];
}

/**
 * Reads what the form begins with.
 *
 * @param {string | null} name null for a new application
 * @param {Api.Session} session
 * @returns {Promise<Start>}
 */
export async function load(name, session) {
  const { machines } = await read('machines');
  if (!name) {
    const hasContainers = session.owner && (await read('containers')).containers.length > 0;
    const place = hasContainers ? 'container' : session.owner ? 'local' : 'address';
    return { machines, takenNames: await readTakenNames(), values: { ...BLANK, place } };
  }
  const [saved, application, definition, { cache }] = await Promise.all([
    read(settingsPath(name)),
    find(applicationPath(name)),
    find(`effective-config/${encodeURIComponent(name)}/definition`),
    read(withQuery('cache', { application: name })),
  ]);
  const host = machines.find(one => one.member && one.member === definition?.member);
  const machine = host ? machineKey(host) : ABSENT_MACHINE;
  /** @type {Partial<Values>} */
  const route = saved.editable
    ? routeFields(saved.settings)
    : { place: 'elsewhere', machine, protocol: application?.protocol ?? 'http' };
  // The form also shows users that an entry of filters lists.
  const hasUserFilter = saved.access.defined.password && !saved.settings.password;
  const settings = { ...(hasUserFilter && saved.access['in-force']), ...saved.settings };
  const location = settings.redirect ?? '';
  const values = { ...BLANK, name, ...settingFields(settings), ...route, location };
  return {
    machines,
    saved: { ...saved, settings },
    place: values.place,
    application,
    access: saved['has-shared-access'] || hasUserFilter ? saved.access : null,
    inherited: saved.inherited,
    definition,
    isCached: cache.length > 0,
    values: { ...values, place: location ? 'redirect' : values.place },
  };
}

/**
 * An existing application without a target answers by itself, for example with a fixed response.
 *
 * @param {Values} values
 * @param {Start} start
 */
export const needsTarget = (values, start) =>
  Boolean(start.values.target) || !start.saved || values.place !== start.values.place;

/**
 * Whether something is left to serve without the redirect.
 *
 * @param {Start} start
 */
export const hasApplication = start => Boolean(start.values.target) || start.place === 'elsewhere';

/**
 * As with labels, a container must not get the requests for all unknown hosts by accident.
 *
 * @param {Values} values
 * @param {Start} start
 */
export const needsDomain = (values, start) =>
  !start.saved && values.place === 'container' && !takesWholePort(values) && !values.path && !values.listenPort;

/**
 * What is still missing, in words; nothing if the form is complete.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {boolean} wantsHttps
 */
export function missing(values, start, wantsHttps) {
  const needs = [
    needsDomain(values, start) && !values.domains.trim()
      ? 'a domain'
      : !values.name && (takesWholePort(values) || values.domains ? 'a name' : 'a domain'),
    values.place === 'container' && !values.container.trim() && 'the container',
    values.place === 'redirect'
      ? !values.location.trim() && !hasApplication(start) && 'the redirect target'
      : values.place !== 'elsewhere' &&
        !values.target.trim() &&
        (needsTarget(values, start) || values.machine !== start.values.machine) &&
        (values.place === 'address' ? 'its address' : 'its port'),
    takesWholePort(values) && start.place !== 'elsewhere' && !values.listenPort && 'the public port',
    wantsHttps && !/^$|.@./.test(values.email) && 'a valid email address',
    speaksHttp(values) &&
      values.login === 'password' &&
      values.users.some(user => !user.name || !(user.password || user.hash)) &&
      'user and password',
    speaksHttp(values) && values.login === 'service' && !values.service && 'the name of the login',
    speaksHttp(values) && values.headers.some(row => row.name && !row.value) && 'the value of the header',
    speaksHttp(values) && values.cache === 'lifetime' && !values.cacheLifetime.trim() && 'the lifetime',
  ].filter(Boolean);
  return needs.length ? `Fill in ${list(needs)}.` : null;
}

/**
 * Adds the passwords of the form to hashes, a map from password to hash.
 *
 * @param {Values} values
 * @param {Map<string, string>} hashes
 */
export async function hashPasswords({ login, users }, hashes) {
  for (const { password } of login === 'password' ? users : []) {
    if (!password || hashes.has(password)) continue;
    const { hash } = await send('POST', 'password-hashes', { password });
    // Another call may have been quicker, and its hash is on the page already.
    if (!hashes.has(password)) hashes.set(password, hash);
  }
}

/**
 * The keys that the fields describe, apart from the target. A redirect leaves an existing application's target as it
 * is, so that it can be turned back.
 *
 * @param {Values} fields
 * @param {Start} start
 * @param {HashOf} hashOf
 * @returns {Record<string, unknown>}
 */
function keysOf(fields, start, hashOf) {
  const { target, container, protocol } = start.values;
  const keepsTarget = fields.place === 'redirect' && start.place;
  const served = keepsTarget ? { ...fields, place: keepsTarget, target, container, protocol } : fields;
  const { port, files, address, ...route } = isRemote(fields) ? {} : routeOf(served);
  const redirect = (fields.place === 'redirect' && fields.location.trim()) || undefined;
  return { ...route, redirect, ...settingsOf(served, start.saved?.settings ?? {}, hashOf) };
}

/**
 * The request that saves the form, or null if nothing has changed. It names only the keys that have changed, so the
 * others keep their form.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {boolean} wantsHttps
 * @param {Map<string, string>} hashes
 * @returns {Promise<Step | null>}
 */
export async function plan(values, start, wantsHttps, hashes) {
  await hashPasswords(values, hashes);
  /** @type {HashOf} */
  const hashOf = password => hashes.get(password);
  const { saved } = start;
  const before = saved ? keysOf(start.values, start, hashOf) : {};
  const after = keysOf(values, start, hashOf);
  const changed = Object.keys({ ...before, ...after })
    .filter(key => JSON.stringify(after[key]) !== JSON.stringify(before[key]))
    .map(key => [key, after[key] ?? null]);
  const hasTarget = !isRemote(values) && values.place !== 'redirect' && values.place !== 'elsewhere';
  const isNewTarget = hasTarget && (values.target !== start.values.target || values.place !== start.place);
  const isAddress = values.place === 'address';
  if (isNewTarget && isAddress) changed.push(['port', null], ['files', null], ['address', words(values.target)]);
  // A new port is sent as scrimp add takes it, where a domain may come with its path. That syntax splits at commas.
  const typed = saved ? values.target.trim() : flagOf({ ...values, name: '', path: '' }).slice(1);
  const target = isNewTarget && !isAddress ? typed : undefined;
  const inTarget = target && !saved ? ['domains', 'protocol', 'listen-port'] : [];
  if (saved && !saved['has-shared-access'] && !target && !changed.length) return null;
  return {
    path: settingsPath(values.name),
    // The form of a new application has not shown the protection that its name may still have.
    query: { unprotect: Boolean(saved) },
    body: {
      target,
      settings: Object.fromEntries(changed.filter(([key]) => !inTarget.includes(String(key)))),
      revision: saved?.revision ?? 'none',
      'other-machine': !saved && isRemote(values),
      'acme-email': wantsHttps ? values.email : undefined,
    },
  };
}

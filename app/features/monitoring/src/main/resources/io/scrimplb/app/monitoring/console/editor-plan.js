// Reads what the editor begins with, and turns its fields into the steps that save them.
import { applicationPath, filePath, find, read, readDocument, readFile, send } from './api.js';
import { deliberate } from './changes.js';
import { list, words } from './format.js';
import {
  ABSENT_MACHINE,
  accessOverride,
  acmeStep,
  BLANK,
  documentFields,
  fileFields,
  flagOf,
  isDocument,
  isFile,
  isRemote,
  machineKey,
  publicOverride,
  routeOf,
  settingFields,
  settingsOf,
  speaksHttp,
  takesWholePort,
} from './settings.js';

/** @import { SharedDocument } from './api.js' */
/** @import { Step } from './changes.js' */
/** @import { HashOf, Values } from './settings.js' */

/**
 * What the form begins with. A new application has only the machines and the values.
 *
 * @typedef {object} Start
 * @property {Api.Machine[]} machines
 * @property {Values} values
 * @property {string[]} [takenNames] the names that a new application should not get
 * @property {Api.Application} [application]
 * @property {SharedDocument} [document] the document that holds its settings, or would hold them
 * @property {Api.LocalFile | null} [file] its file on this machine
 * @property {boolean} [inFile] whether its settings go to the file, and not to the document
 * @property {Api.Access | null} [access]
 * @property {Api.Access['inherited']} [inherited] the filters that it has from other applications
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
  const whole = await readDocument(`static-backends/${name}`);
  const access = await find(`effective-config/${encodeURIComponent(name)}/access`);
  const inherited = access?.inherited;
  if (whole.content)
    return { machines, document: whole, inherited, values: { ...BLANK, name, ...documentFields(whole.content) } };
  const [application, document, file, definition] = await Promise.all([
    read(applicationPath(name)),
    readDocument(`applications/${name}`),
    session.owner ? readFile(name) : null,
    find(`effective-config/${encodeURIComponent(name)}/definition`),
  ]);
  const host = machines.find(one => one.member && one.member === definition?.member);
  const machine = host ? machineKey(host) : ABSENT_MACHINE;
  /** @type {Partial<Values>} */
  const route = file?.keys
    ? fileFields(file.keys)
    : { place: 'elsewhere', machine, protocol: application.protocol ?? 'http' };
  // Settings that the shared configuration already has for it are changed there.
  const settingKeys = [...Object.keys(settingsOf(BLANK, {})), 'replace', 'redirect'];
  const isShared = Object.entries(document.content ?? {}).some(([key, value]) => value && settingKeys.includes(key));
  const hasPasswordFilter = access?.defined.password && !file?.keys?.password;
  const inFile = Boolean(file?.keys) && !isShared && !hasPasswordFilter;
  const inForce = access && { ...access['in-force'], public: access.public };
  const keys = inFile ? file?.keys : { ...document.content, ...inForce };
  const location = document.content?.redirect ?? route.location ?? '';
  return {
    machines,
    application,
    document,
    file,
    inFile,
    access: inFile ? null : access,
    inherited,
    definition,
    values: { ...BLANK, name, ...settingFields(keys), ...route, location },
  };
}

/**
 * An existing application without a target answers by itself, for example with a redirect.
 *
 * @param {Start} start
 */
export const needsTarget = start => !start.document || Boolean(start.values.target);

/**
 * As with labels, a container must not get the requests for all unknown hosts by accident.
 *
 * @param {Values} values
 * @param {Start} start
 */
export const needsDomain = (values, start) =>
  !start.document && values.place === 'container' && !takesWholePort(values) && !values.path && !values.listenPort;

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
      ? !values.location.trim() && 'the redirect target'
      : values.place !== 'elsewhere' &&
        !values.target.trim() &&
        (needsTarget(start) || values.machine !== start.values.machine) &&
        (values.place === 'address' ? 'its address' : 'its port'),
    takesWholePort(values) && start.values.place !== 'elsewhere' && !values.listenPort && 'the public port',
    wantsHttps && !/.@./.test(values.email) && 'your email address',
    speaksHttp(values) &&
      values.login === 'password' &&
      values.users.some(user => !user.name || !(user.password || user.hash)) &&
      'user and password',
    speaksHttp(values) && values.login === 'service' && !values.service && 'the name of the login',
    speaksHttp(values) && values.headers.some(row => row.name && !row.value) && 'the value of the header',
  ].filter(Boolean);
  return needs.length ? `Fill in ${list(needs)}.` : null;
}

/**
 * The step that writes the file of an application of this machine. It names only the keys that have changed, so the
 * others keep their form.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {HashOf} hashOf
 */
function fileStep(values, start, hashOf) {
  /** @param {object} body */
  const step = body => ({ method: 'POST', path: 'local-applications', body });
  if (!start.file)
    return step({
      // The flag would split a path at a comma.
      application: flagOf({ ...values, path: '' }),
      settings: {
        paths: routeOf(values).paths,
        container: routeOf(values).container,
        'backend-tls': routeOf(values)['backend-tls'],
        ...settingsOf(values, {}, hashOf),
      },
    });
  /** @type {(fields: Values) => Record<string, unknown>} */
  const keysOf = fields => {
    const { container, redirect, domains, paths, protocol, 'listen-port': port, 'backend-tls': tls } = routeOf(fields);
    return {
      container,
      redirect,
      domains,
      paths,
      protocol,
      'listen-port': port,
      'backend-tls': tls,
      ...(start.inFile && settingsOf(fields, start.file?.keys ?? {}, hashOf)),
    };
  };
  const before = keysOf(start.values);
  const target = values.target === start.values.target ? '' : values.target.trim();
  const changed = Object.entries(keysOf(values)).filter(
    ([key, value]) => JSON.stringify(value) !== JSON.stringify(before[key]),
  );
  // The flag has room for only one address.
  const isList = /:\d+[\s,]/.test(target);
  if (isList) changed.push(['port', null], ['address', words(target)]);
  return (
    (target || changed.length > 0) &&
    step({
      application: `${values.name}=${isList ? '' : target}`,
      settings: Object.fromEntries(changed.map(([key, value]) => [key, value ?? null])),
      revision: start.file.revision,
    })
  );
}

/**
 * The step that saves a new address as an application of this machine, if it would mean another server elsewhere.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {Api.Keys} keys the whole application
 * @returns {Promise<Step | null>}
 */
async function localAddressStep({ name, place, target }, start, keys) {
  if (place !== 'address' || target === start.values.target) return null;
  const query = new URLSearchParams(words(target).map(address => ['address', address]));
  if (!(await read(`address-scope?${query}`)).local) return null;
  if (!(await read('session')).owner) {
    if (start.machines.filter(machine => machine.role !== 'backend').length < 2) return null;
    throw new Error(
      `${target} is a different server on each load balancer. Run 'scrimp add NAME=PORT,DOMAIN' on its machine.`,
    );
  }
  const revision = start.document?.revision?.replaceAll('"', '');
  return start.document
    ? { method: 'PUT', path: filePath(name), body: { text: JSON.stringify(keys), revision } }
    : { method: 'POST', path: 'local-applications', body: { application: name, settings: keys } };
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
 * The steps that save the form. Protection comes first, so that the application is never public without it.
 *
 * @param {Values} values
 * @param {Start} start
 * @param {boolean} wantsHttps
 * @param {Map<string, string>} hashes
 * @returns {Promise<Step[]>}
 */
export async function plan(values, start, wantsHttps, hashes) {
  const { name } = values;
  const kind = isDocument(values) ? 'static-backends' : 'applications';
  if (!start.document && (await find(applicationPath(name))))
    throw new Error(`An application named ${name} already exists; choose another name, or edit that one.`);
  await hashPasswords(values, hashes);
  const { content: before = {}, revision } = start.document ?? (await readDocument(`${kind}/${name}`));
  /** @type {HashOf} */
  const hashOf = password => hashes.get(password);
  const inFile = isFile(values) && (start.inFile ?? true);
  const settings = settingsOf(values, { ...before, ...start.access?.['in-force'] }, hashOf);
  const body = {
    ...before,
    ...(start.document?.content?.redirect && { redirect: values.location.trim() || undefined }),
    ...(isDocument(values) && routeOf(values)),
    ...settings,
    ...(start.access && accessOverride(settings, before, start.access)),
    ...(start.access && { public: publicOverride(values.public, before, start.access) }),
  };
  const local = !isRemote(values) && (await localAddressStep(values, start, body));
  const https = wantsHttps && acmeStep(values.email);
  const documentStep = !inFile &&
    JSON.stringify(body) !== JSON.stringify(before) && {
      document: `${kind}/${name}`,
      method: 'PUT',
      body,
      query: { strict: true },
      revision,
    };
  /** @type {Maybe<Step>[]} */
  const steps = local ? [https, local] : [documentStep, https, isFile(values) && fileStep(values, start, hashOf)];
  // The form of a new application has not shown the protection that its name may still have.
  return steps.filter(Boolean).map(step => (start.document ? deliberate(step) : step));
}

// The dialogs in which an operator changes one thing.
import { applicationPath, read, readDocument, readPlaces, send, settingsPath } from './api.js';
import { ask, change } from './changes.js';
import { instanceName, isHttp } from './facts.js';
import { list, plural } from './format.js';
import { titleOf } from './titles.js';
import { currentRoute, Field, html, notifyFailure, Select } from './ui.js';

/** @import { Question } from './changes.js' */

/** @typedef {keyof typeof DECISIONS} Decision */

/**
 * @param {string} application
 * @param {Api.Endpoint} endpoint
 * @param {{ state?: string | null, weight?: number }} values
 */
const ofEndpoint = (application, endpoint, values) => ({
  document: `applications/${application}`,
  body: { endpoints: { [endpoint.address]: values } },
});

/** @param {string} state */
const participle = state => (state === 'disabled' ? 'disabled' : 'drained');

const PAUSES = [
  ['draining', 'Briefly: health checks continue (drain)'],
  ['disabled', 'Longer: health checks stop too (disable)'],
];

/** @type {Omit<Question<{ state: string }>, 'title'>} */
const outOfService = {
  initial: { state: 'draining' },
  fields: field => html`<${Select} label="For how long" options=${PAUSES} ...${field('state')} />`,
  action: 'Take out of service',
};

/**
 * For an action that has to read something before it can ask.
 *
 * @template {unknown[]} Values
 * @param {(...values: Values) => Promise<unknown>} action
 * @returns {(...values: Values) => Promise<unknown>}
 */
function reading(action) {
  return (...values) => action(...values).catch(notifyFailure);
}

/** @type {Api.Endpoint['state'][]} the states in which an endpoint takes requests, at once or after a wait */
const AVAILABLE = ['fit', 'sleeping', 'held', 'unchecked'];
const MOST_NAMED = 10; // applications in a warning

/**
 * Warns of the applications that have no other instance in service than some endpoints.
 *
 * @param {(endpoint: Api.Endpoint, application: string) => boolean} isDrained
 */
export async function outageWarning(isDrained) {
  const { applications } = await read('applications');
  const titles = applications
    .filter(({ name, endpoints }) => {
      const available = endpoints.filter(({ state }) => AVAILABLE.includes(state));
      return available.length > 0 && available.every(one => isDrained(one, name));
    })
    .map(titleOf);
  const named = titles.slice(0, MOST_NAMED);
  if (titles.length > named.length) named.push(plural(titles.length - named.length, 'other'));
  return titles.length > 0 && `${list(named)} will go down, because no other instance is in service.`;
}

export const drain = reading(async (/** @type {string} */ application, /** @type {Api.Endpoint} */ endpoint) =>
  change({
    ...outOfService,
    title: `Take ${instanceName(endpoint)} out of service?`,
    text: `Work in progress is allowed to finish: ${plural(endpoint['in-flight'], 'request')} now.`,
    warning: await outageWarning((one, name) => name === application && one.address === endpoint.address),
    step: ({ state }) => ({
      ...ofEndpoint(application, endpoint, { state }),
      comment: `${instanceName(endpoint)} ${participle(state)}`,
      done: `${instanceName(endpoint)} was taken out of service`,
    }),
  }),
);

/** Drains the endpoint that a problem blames. */
export const drainAt = reading(async (/** @type {string} */ application, /** @type {string} */ address) => {
  const endpoint = (await read(applicationPath(application))).endpoints.find(one => one.address === address);
  if (!endpoint) throw new Error('This instance is gone.');
  await drain(application, endpoint);
});

/** Puts an endpoint back, or its machine if that was taken out as a whole. */
export const enable = reading(async (/** @type {string} */ application, /** @type {Api.Endpoint} */ endpoint) => {
  const machine = (await read('machines')).machines.find(
    one => one.member === endpoint.member && one.service !== 'enabled',
  );
  const own = (await readDocument(`applications/${application}`)).content?.endpoints?.[endpoint.address]?.state;
  if (machine && !own) return enableMachine(machine);
  return change({
    title: `Put ${instanceName(endpoint)} back into service?`,
    action: 'Put back',
    step: () => ({
      ...ofEndpoint(application, endpoint, { state: null }),
      comment: `${instanceName(endpoint)} put back`,
      done: `${instanceName(endpoint)} is back in service`,
    }),
  });
});

/**
 * @param {string} application
 * @param {Api.Endpoint} endpoint
 */
export function weigh(application, endpoint) {
  change({
    title: `Weight of ${instanceName(endpoint)}`,
    text: 'An instance with weight 50 gets half as many requests as one with 100.',
    initial: { weight: String(endpoint.weight) },
    fields: field => html`<${Field} label="Weight" type="number" min="0" max="1000" required ...${field('weight')} />`,
    action: 'Set weight',
    step: ({ weight }) => ({
      ...ofEndpoint(application, endpoint, { weight: Number(weight) }),
      comment: `weight of ${instanceName(endpoint)} set to ${weight}`,
      done: `${instanceName(endpoint)} now has the weight ${weight}`,
    }),
  });
}

/**
 * Whether two entries have one name although they are different machines, as with a provider's default host name.
 *
 * @type {(one: Api.Machine, other: Api.Machine) => boolean}
 */
export const areNamesakes = (one, other) =>
  one.host === other.host &&
  Boolean(one.member && other.member) &&
  one['ip-address'] !== other['ip-address'] &&
  (one.path !== 'local' || other.path !== 'local');

/** A document with the name of a machine would drain its namesakes too, so such a machine is drained by its process. */
export const drainMachine = reading(async (/** @type {Api.Machine} */ machine) => {
  const { name, host, member } = machine;
  const hasNamesake = (await read('machines')).machines.some(other => areNamesakes(machine, other));
  const limit = hasNamesake
    ? ` Another machine is also named ${name}, so this lasts only until this one restarts.`
    : '';
  change({
    ...outOfService,
    title: `Take ${name} out of service?`,
    text: `Requests in flight are allowed to finish.${limit}`,
    warning: await outageWarning(one => one.machine === host && (!hasNamesake || one.member === member)),
    step: ({ state }) => ({
      document: `members/${hasNamesake ? member : host}`,
      method: 'PUT',
      body: { state },
      comment: participle(state),
      done: `${name} was taken out of service`,
    }),
  });
});

export const enableMachine = reading(async (/** @type {Api.Machine} */ { name, host, member }) => {
  const isOwn = member && (await readDocument(`members/${member}`)).content?.state;
  change({
    title: `Put ${name} back into service?`,
    action: 'Put back',
    step: () => ({
      document: `members/${isOwn ? member : host}`,
      method: 'DELETE',
      comment: 'put back',
      done: `${name} is back in service`,
    }),
  });
});

const POLICIES = [
  ['own', 'the instance chosen by the configured policy'],
  ['p2c', 'the better of two instances (p2c)'],
  ['round-robin', 'each instance in turn (round-robin)'],
  ['least-connections', 'the instance with the fewest requests (least-connections)'],
  ['latency', 'the quickest (latency)'],
  ['hash', 'the same instance for the same client (hash)'],
  ['sticky', 'the instance of the first visit, using a cookie (sticky)'],
  ['random', 'any (random)'],
];

export const balance = reading(async (/** @type {string} */ application) => {
  const document = `applications/${application}`;
  const now = (await readDocument(document)).content?.balance;
  change({
    title: `Balancing of ${titleOf(application)}`,
    text: 'Requests in flight are not affected.',
    initial: { policy: typeof now === 'string' ? now : (now?.policy ?? 'own') },
    fields: field => html`<${Select} label="Each request goes to" options=${POLICIES} ...${field('policy')} />`,
    action: 'Change balancing',
    step: ({ policy }) => ({
      document,
      body: { balance: policy === 'own' ? null : policy },
      comment: policy === 'own' ? 'balancing reset' : `balancing set to ${policy}`,
      done: 'The balancing was changed',
    }),
  });
});

const MAINTENANCE_ENDS = [
  ['never', 'when I put it back'],
  ['30', 'in 30 minutes'],
  ['120', 'in 2 hours'],
];

/**
 * @param {Api.Application} application
 * @param {Partial<Question<{ message: string, minutes: string }>>} [wording]
 */
function takeOffline(application, wording) {
  change({
    title: `Take ${titleOf(application)} offline?`,
    text: `The application keeps running and keeps its settings.
      ${isHttp(application) ? 'Visitors see a maintenance page with your message.' : 'It gets no new connections.'}`,
    initial: { message: 'We will be back soon.', minutes: 'never' },
    fields: field => html`
      ${isHttp(application) && html`<${Field} label="Message" required ...${field('message')} />`}
      <${Select} label="Back online" options=${MAINTENANCE_ENDS} ...${field('minutes')} />`,
    action: 'Take offline',
    ...wording,
    step: ({ message, minutes }) => ({
      document: `applications/${application.name}`,
      comment: 'taken offline',
      done: `${titleOf(application)} is offline`,
      body: {
        maintenance: {
          message,
          until: minutes === 'never' ? null : new Date(Date.now() + Number(minutes) * 60e3).toISOString(),
        },
      },
    }),
  });
}

/** @param {Api.Application} application */
function putOnline(application) {
  change({
    title: `Put ${titleOf(application)} back online?`,
    action: 'Put online',
    step: () => ({
      document: `applications/${application.name}`,
      body: { maintenance: null },
      comment: 'put online',
      done: `${titleOf(application)} is back online`,
    }),
  });
}

/** @param {{ application: Api.Application }} props */
export const OfflineButton = ({ application }) => html`
  <button type="button" onClick=${() => (application.maintenance ? putOnline : takeOffline)(application)}>
    ${application.maintenance ? 'Put online…' : 'Take offline…'}
  </button>`;

/**
 * Returns where an application is defined, unless all its machines are away.
 *
 * @param {Api.Application} application
 */
async function presentPlaces({ name, endpoints }) {
  const away = (await read('machines')).machines.filter(machine => machine.state === 'away');
  if (endpoints.every(endpoint => away.some(machine => machine.name === endpoint.machine))) return [];
  return readPlaces(name);
}

/** Only an owner's removal also drops the definitions of absent machines. */
export const remove = reading(
  async (/** @type {Api.Application} */ application, /** @type {Api.Session} */ { owner }) => {
    const { name } = application;
    const isOurs = (await read(settingsPath(name))).editable;
    const places = await presentPlaces(application);
    if (!isOurs && (places.length || !owner))
      return takeOffline(application, {
        title: `${titleOf(application)} cannot be removed here`,
        text: `It is defined in ${list(places) || 'a file or by labels'}. Delete that file, flag or label
          there. Until then, you can take it offline.`,
      });
    const isShared = places.length > 1;
    return change({
      title: `Remove ${titleOf(application)}?`,
      text: isShared
        ? `It is defined in ${list(places)}. Only the entry of this load balancer is removed, so the site stays online.`
        : 'The application itself keeps running, but visitors no longer reach it. You can undo this.',
      action: `Remove ${titleOf(application)}`,
      danger: true,
      step: () => ({
        method: 'DELETE',
        done: `${isShared ? 'One entry of ' : ''}${titleOf(application)} was removed`,
        path: settingsPath(name),
      }),
      onDone: () => {
        if (currentRoute().parts.length) location.hash = '#/';
      },
    });
  },
);

/** The decisions about a version, by their names in the API: the text of the button, and what follows. */
export const DECISIONS = {
  promote: ['Promote', 'It gets all requests from now on.'],
  hold: ['Hold', 'Its share of the clients will not grow, and any automatic roll-out is paused.'],
  'roll-back': ['Roll back', 'It gets no requests until you promote or resume it.'],
  resume: ['Resume', 'The roll-out settings of the application apply again.'],
};

/**
 * @param {string} application
 * @param {string} version
 * @param {Decision} decision
 */
export function decideVersion(application, version, decision) {
  const [action, text] = DECISIONS[decision];
  change({
    title: `${action} ${version || 'the one without a version'} of ${titleOf(application)}?`,
    text,
    action,
    step: () => ({
      method: 'POST',
      path: `${applicationPath(application)}/${decision}`,
      query: { version: [version] },
      done: 'The decision was saved',
    }),
  });
}

/**
 * Orders a certificate before its time, or tries a failed order again. The load balancer keeps to the limits of the
 * authority.
 *
 * @param {Api.Certificate} certificate
 */
export function renew({ name, problem, 'not-after': end }) {
  ask({
    title: `${end ? 'Renew' : 'Order'} the certificate of ${name} now?`,
    text:
      problem || !end
        ? 'The load balancer also retries automatically.'
        : `The load balancer renews it automatically before it expires.
          The old certificate stays in use until the new one is issued.`,
    action: end ? 'Renew now' : 'Order now',
    act: async () => (await send('POST', `certificates/${encodeURIComponent(name)}/renew`)).message,
  });
}

/**
 * @param {Api.Machine | Api.Token} holder
 * @param {string} text what follows from it
 */
export function revoke({ id, name }, text) {
  ask({
    title: `Revoke ${name || id}?`,
    text: `${text} You cannot undo this.`,
    action: 'Revoke',
    danger: true,
    act: async () => {
      const answer = await send('POST', 'revocations', { name: id || name });
      const rotation = answer.rotated ? ' and changed the secret of the cluster' : '';
      return `Revoked ${answer.revoked}${rotation}: ${answer.message}`;
    },
  });
}

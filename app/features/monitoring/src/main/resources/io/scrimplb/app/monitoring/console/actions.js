// The dialogs in which an operator changes one thing.
import { applicationPath, read, readDocument, send } from './api.js';
import { ask, change } from './changes.js';
import { list, plural } from './format.js';
import { Field, html, notifyFailure, Select } from './ui.js';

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
const verb = state => (state === 'disabled' ? 'Disable' : 'Drain');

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
 * @param {string} application
 * @param {Api.Endpoint} endpoint
 */
export function drain(application, endpoint) {
  change({
    ...outOfService,
    title: `Take ${endpoint.label} out of service?`,
    text: `Work in progress is allowed to finish: ${plural(endpoint['in-flight'], 'request')} now.
      If no endpoint is left, clients get 503.`,
    step: ({ state }) => ({
      ...ofEndpoint(application, endpoint, { state }),
      comment: `${verb(state)} ${endpoint.label} for ${application}`,
    }),
  });
}

/**
 * For an action that has to read something before it can ask.
 *
 * @template {unknown[]} Values
 * @param {(...values: Values) => Promise<void>} action
 * @returns {(...values: Values) => Promise<unknown>}
 */
function reading(action) {
  return (...values) => action(...values).catch(notifyFailure);
}

/** Drains the endpoint that a problem blames. */
export const drainAt = reading(async (/** @type {string} */ application, /** @type {string} */ address) => {
  const endpoint = (await read(applicationPath(application))).endpoints.find(one => one.address === address);
  if (!endpoint) throw new Error('This endpoint is gone.');
  drain(application, endpoint);
});

/** Puts an endpoint back, or its machine if that was taken out as a whole. */
export const enable = reading(async (/** @type {string} */ application, /** @type {Api.Endpoint} */ endpoint) => {
  const machine = (await read('machines')).machines.find(
    one => one.member === endpoint.member && one.service !== 'enabled',
  );
  const own = (await readDocument(`applications/${application}`)).content?.endpoints?.[endpoint.address]?.state;
  if (machine && !own) return enableMachine(machine);
  return change({
    title: `Put ${endpoint.label} back into service?`,
    action: 'Put back',
    step: () => ({
      ...ofEndpoint(application, endpoint, { state: null }),
      comment: `Put ${endpoint.label} back for ${application}`,
    }),
  });
});

/**
 * @param {string} application
 * @param {Api.Endpoint} endpoint
 */
export function weigh(application, endpoint) {
  change({
    title: `Weight of ${endpoint.label}`,
    text: 'An endpoint with weight 50 gets half as many requests as one with 100.',
    initial: { weight: String(endpoint.weight) },
    fields: field => html`<${Field} label="Weight" type="number" min="0" max="1000" required ...${field('weight')} />`,
    action: 'Set weight',
    step: ({ weight }) => ({
      ...ofEndpoint(application, endpoint, { weight: Number(weight) }),
      comment: `Weight ${weight} for ${endpoint.label} of ${application}`,
    }),
  });
}

/**
 * @param {Api.Machine} machine
 * @param {Api.Problem[]} problems those of the cluster. An application that is in trouble may need this machine even if
 *   it has other endpoints
 */
export function drainMachine(machine, problems) {
  const troubled = (machine.applications ?? []).filter(name =>
    problems.some(({ subject }) => subject.kind === 'application' && subject.name === name),
  );
  const warning = troubled.length ? ` First check the problems of ${list(troubled)}.` : '';
  change({
    ...outOfService,
    title: `Take ${machine.name} out of service?`,
    text: `Requests in flight are allowed to finish. An application that runs nowhere else answers 503.${warning}`,
    step: ({ state }) => ({
      document: `members/${machine.host}`,
      method: 'PUT',
      body: { state },
      comment: `${verb(state)} ${machine.name}`,
    }),
  });
}

/** @param {Api.Machine} machine */
export function enableMachine(machine) {
  change({
    title: `Put ${machine.name} back into service?`,
    action: 'Put back',
    step: () => ({ document: `members/${machine.host}`, method: 'DELETE', comment: `Put ${machine.name} back` }),
  });
}

const POLICIES = [
  ['own', 'the endpoint chosen by the configured policy'],
  ['p2c', 'the better of two endpoints (p2c)'],
  ['round-robin', 'each endpoint in turn (round-robin)'],
  ['least-connections', 'the endpoint with the fewest requests (least-connections)'],
  ['latency', 'the quickest (latency)'],
  ['hash', 'the same endpoint for the same client (hash)'],
  ['sticky', 'the endpoint of the first visit, using a cookie (sticky)'],
  ['random', 'any (random)'],
];

export const balance = reading(async (/** @type {string} */ application) => {
  const document = `applications/${application}`;
  const now = (await readDocument(document)).content?.balance;
  change({
    title: `Balancing of ${application}`,
    text: 'Requests in flight are not affected.',
    initial: { policy: typeof now === 'string' ? now : (now?.policy ?? 'own') },
    fields: field => html`<${Select} label="Each request goes to" options=${POLICIES} ...${field('policy')} />`,
    action: 'Change balancing',
    step: ({ policy }) => ({
      document,
      body: { balance: policy === 'own' ? null : policy },
      comment: `Balancing of ${application}: ${policy}`,
    }),
  });
});

const MAINTENANCE_ENDS = [
  ['30', 'in 30 minutes'],
  ['120', 'in 2 hours'],
  ['never', 'when somebody ends it'],
];

/** @param {string} application */
export function startMaintenance(application) {
  change({
    title: `Close ${application} for maintenance?`,
    text: 'Clients see your message instead of the application.',
    initial: { message: 'We will be back in a few minutes.', minutes: '30' },
    fields: field => html`
      <${Field} label="Message" required ...${field('message')} />
      <${Select} label="Ends" options=${MAINTENANCE_ENDS} ...${field('minutes')} />`,
    action: 'Start maintenance',
    step: ({ message, minutes }) => ({
      document: `applications/${application}`,
      comment: `Maintenance of ${application}`,
      body: {
        maintenance: {
          message,
          until: minutes === 'never' ? null : new Date(Date.now() + Number(minutes) * 60e3).toISOString(),
        },
      },
    }),
  });
}

/** @param {string} application */
export function endMaintenance(application) {
  change({
    title: `End the maintenance of ${application}?`,
    action: 'End maintenance',
    step: () => ({
      document: `applications/${application}`,
      body: { maintenance: null },
      comment: `End maintenance of ${application}`,
    }),
  });
}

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
  const comment = `${action} ${version || 'the one without a version'} of ${application}`;
  change({
    title: `${comment}?`,
    text,
    action,
    step: () => ({
      method: 'POST',
      path: `${applicationPath(application)}/${decision}`,
      query: { version: [version] },
      comment,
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

// Wildcard certificates and their DNS providers. The API takes a token, but never returns it.
import { send } from './api.js';
import { ask, change, save, validate, write } from './changes.js';
import { acmeStep, Terms } from './settings.js';
import {
  Card,
  Copyable,
  Failure,
  Field,
  html,
  openDialog,
  Select,
  Table,
  useCanChange,
  useEffect,
  useResource,
} from './ui.js';

/** @import { Binding } from './ui.js' */

/** @typedef {{ provider: string, token: string }} Account */

/**
 * The name of each provider, and how to get a token from it.
 *
 * @type {Record<string, [name: string, hint: string]>}
 */
const PROVIDERS = {
  'built-in': ['Any provider, with an NS record', ''],
  cloudflare: ['Cloudflare', 'It needs the permissions Zone Read and DNS Edit for this zone.'],
  digitalocean: ['DigitalOcean', 'It needs the scopes to read, create and delete domain records.'],
  hetzner: ['Hetzner', 'It needs read and write access to the project that has this zone.'],
};

const DELEGATED = 'built-in';
const PROVIDER_OPTIONS = Object.entries(PROVIDERS).map(([id, [name]]) => [id, name]);

/** @param {string} name */
const pathOf = name => `wildcards/${encodeURIComponent(name)}`;

/**
 * @param {string} name
 * @param {Account} account
 */
const accountStep = (name, { provider, token }) => ({
  method: 'PUT',
  path: pathOf(name),
  body: provider === DELEGATED ? { provider } : { provider, token: token.trim() },
});

/** @param {(name: keyof Account) => Binding<string>} field */
const accountFields = field => html`
  <${Select} label="DNS provider" options=${PROVIDER_OPTIONS} ...${field('provider')} />
  ${
    field('provider').value === DELEGATED
      ? html`<p class="dim">This needs no token. The load balancer answers the CA's DNS queries on port 53, so the
        internet has to reach it. The next step shows the record to create.</p>`
      : html`<${Field} label="API token" type="password" autocomplete="new-password" required ...${field('token')}
        hint="${PROVIDERS[field('provider').value][1]} It is never shown again." />`
  }`;

/**
 * Retries a failed order. That is refused if the certificate is new, which is no error here.
 *
 * @param {string} name
 */
const retryOrder = name =>
  send('POST', `certificates/${encodeURIComponent(name)}/renew`).then(
    ({ message }) => message,
    () => null,
  );

/**
 * Shows the NS record that a wildcard needs, and checks it until it works.
 *
 * @param {{ name: string, close: () => void }} props
 */
function Delegation({ name, close }) {
  const { data, error } = useResource(`wildcards/${encodeURIComponent(name)}/delegation`, ({ state }) =>
    state === 'works' ? 60000 : 5000,
  );
  const { certificates } = useResource('certificates', 3000).data ?? {};
  const hasFailed = certificates?.some(certificate => certificate.name === name && certificate.problem);
  const works = data?.state === 'works';
  useEffect(() => {
    if (works && hasFailed) retryOrder(name);
  }, [works, hasFailed]);
  return html`
    <p>Create this record at your DNS provider. The name at its end has to lead directly to this machine, without a CDN.
      Open port 53 for UDP and TCP.</p>
    ${data && html`<${Copyable} id="ns-record" label="the record" text=${data.record} />`}
    <p role="status" class=${data && !works ? 'caution' : ''}>${data ? `Checked: ${data.message}.` : 'Checking…'}</p>
    <${Failure} error=${error} />
    <div class="buttons"><button type="button" onClick=${close}>Close</button></div>`;
}

/** @param {string} name */
const showRecord = name =>
  openDialog(`The NS record for ${name}`, close => html`<${Delegation} name=${name} close=${close} />`);

/**
 * @param {boolean} isHttpsOn whether certificates are already ordered automatically
 * @param {string} [domain] the wildcard to propose
 */
export function addWildcard(isHttpsOn, domain = '') {
  ask({
    title: 'Add a wildcard certificate',
    text: `One certificate covers all names directly below a domain.
      With a token, they need not be reachable from the internet. They stay out of the public certificate logs.`,
    initial: { domain, provider: 'cloudflare', token: '', email: '' },
    fields: field => html`
      <${Field} label="Domain" placeholder="*.example.com" required ...${field('domain')} />
      ${accountFields(field)}
      ${
        !isHttpsOn &&
        html`<${Field} label="Your email address (optional)" type="email" ...${field('email')}
        hint=${html`This turns on HTTPS for all applications. <${Terms} />`} />`
      }`,
    action: 'Get the certificate',
    async act(values) {
      const name = values.domain.trim().replace(/^(\*?\.)?/, '*.');
      // The wildcard comes first, so that the names below it are never ordered one by one.
      const https = acmeStep(values.email);
      if (!isHttpsOn) await validate(https);
      await save(accountStep(name, values), `The wildcard ${name} was added`);
      if (!isHttpsOn) await write(https);
      if (values.provider === DELEGATED) showRecord(name);
    },
  });
}

/**
 * Offers a wildcard for a domain whose own order has failed.
 *
 * @param {string} domain
 */
export function wildcardButton(domain) {
  const [, ...parent] = domain.split('.');
  const add = () => addWildcard(true, parent.length > 1 ? `*.${parent.join('.')}` : '');
  return html`<button type="button" onClick=${add}>Add a wildcard…</button>`;
}

/** @param {Api.Wildcard} wildcard */
function replaceToken({ name, provider }) {
  const isDelegated = provider === DELEGATED;
  ask({
    title: `Replace the ${isDelegated ? 'DNS provider' : 'token'} of ${name}`,
    initial: { provider, token: '' },
    fields: accountFields,
    action: isDelegated ? 'Save' : 'Save token',
    async act(values) {
      await save(accountStep(name, values), `The wildcard ${name} was changed`);
      if (values.provider === DELEGATED) showRecord(name);
      return retryOrder(name);
    },
  });
}

/** @param {Api.Wildcard} wildcard */
function remove({ name, provider }) {
  change({
    title: `Remove ${name}?`,
    text: `${provider === DELEGATED ? 'You can then delete its NS record.' : 'Its token is deleted.'}
      Each name below it then gets its own certificate, and appears in the public certificate logs.`,
    action: 'Remove',
    danger: true,
    step: () => ({ method: 'DELETE', path: pathOf(name), done: `The wildcard ${name} was removed` }),
  });
}

export function Wildcards() {
  const wildcards = useResource('wildcards', 30000).data?.wildcards ?? [];
  const canChange = useCanChange();
  if (!wildcards.length) return null;
  /** @param {Api.Wildcard} wildcard */
  const buttons = wildcard => html`
    ${
      wildcard.provider === DELEGATED
        ? html`
          <button type="button" aria-label="Check record of ${wildcard.name}"
            onClick=${() => showRecord(wildcard.name)}>
            Check record…
          </button>
          <button type="button" aria-label="Change ${wildcard.name}" onClick=${() => replaceToken(wildcard)}>
            Change…
          </button>`
        : html`
          <button type="button" aria-label="Replace token of ${wildcard.name}" onClick=${() => replaceToken(wildcard)}>
            Replace token…
          </button>`
    }
    <button type="button" aria-label="Remove ${wildcard.name}" onClick=${() => remove(wildcard)}>Remove…</button>`;
  return html`
    <${Card} id="wildcards" title="Wildcards">
      <${Table} rows=${wildcards} rowKey=${({ name }) => name} columns=${[
        ['Wildcard', ({ name }) => html`<strong>${name}</strong>`],
        ['DNS provider', ({ provider }) => PROVIDERS[provider][0]],
        canChange && ['Actions', buttons, 'actions'],
      ]} />
    <//>`;
}

// Wildcard certificates and their DNS providers. The API takes a token, but never returns it.
import { send } from './api.js';
import { ask, change, save, validate, write } from './changes.js';
import { acmeStep, Terms } from './settings.js';
import { Card, Field, html, Select, Table, useCanChange, useResource } from './ui.js';

/** @import { Binding } from './ui.js' */

/** @typedef {{ provider: string, token: string }} Account */

/**
 * The name of each provider, and how to get a token from it.
 *
 * @type {Record<string, [name: string, hint: string]>}
 */
const PROVIDERS = {
  cloudflare: ['Cloudflare', 'It needs the permissions Zone Read and DNS Edit for this zone.'],
  digitalocean: ['DigitalOcean', 'It needs the scopes to read, create and delete domain records.'],
  hetzner: ['Hetzner', 'It needs read and write access to the project that has this zone.'],
};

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
  body: { provider, token: token.trim() },
});

/** @param {(name: keyof Account) => Binding<string>} field */
const accountFields = field => html`
  <${Select} label="DNS provider" options=${PROVIDER_OPTIONS} ...${field('provider')} />
  <${Field} label="API token" type="password" autocomplete="new-password" required ...${field('token')}
    hint="${PROVIDERS[field('provider').value][1]} It is never shown again." />`;

/**
 * @param {boolean} isHttpsOn whether certificates are already ordered automatically
 * @param {string} [domain] the wildcard to propose
 */
export function addWildcard(isHttpsOn, domain = '') {
  ask({
    title: 'Add a wildcard certificate',
    text: `One certificate covers all names directly below a domain.
      They need not be reachable from the internet, and stay out of the public certificate logs.`,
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
  ask({
    title: `Replace the token of ${name}`,
    initial: { provider, token: '' },
    fields: accountFields,
    action: 'Save token',
    async act(values) {
      await save(accountStep(name, values), `The token of ${name} was replaced`);
      // This retries a failed order. It is refused if the certificate is new, which is no error here.
      return send('POST', `certificates/${encodeURIComponent(name)}/renew`).then(
        ({ message }) => message,
        () => null,
      );
    },
  });
}

/** @param {Api.Wildcard} wildcard */
function remove({ name }) {
  change({
    title: `Remove ${name}?`,
    text: `Its token is deleted.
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
    <button type="button" aria-label="Replace token of ${wildcard.name}" onClick=${() => replaceToken(wildcard)}>
      Replace token…
    </button>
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

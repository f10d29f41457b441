// The fields of the editor that say where an application runs, and where clients reach it.
import { needsDomain, needsTarget } from './editor-plan.js';
import { whyNoInvitation } from './machines.js';
import { Routes } from './overview.js';
import { isDocument, speaksHttp, Terms, takesWholePort } from './settings.js';
import { Check, Field, html, Select, Shared, useContext, useState } from './ui.js';

/** @import { SectionProps } from './editor.js' */
/** @import { Place } from './settings.js' */

const PROTOCOLS = [
  ['http', 'HTTP'],
  ['https', 'HTTPS'],
  ['h2c', 'gRPC or HTTP/2 (h2c)'],
  ['tcp', 'Raw TCP'],
  ['tls', 'TLS passthrough'],
  ['udp', 'UDP'],
];

/** Tells a user who is not the owner how to get the places that are not offered. */
function OtherPlaces() {
  const { site } = useContext(Shared);
  return site.secured
    ? html`
      <p class="dim">To add a container, a port on this machine or a new machine, log in with the link
        that <code>scrimp console</code> prints.</p>`
    : html`
      <p class="dim">This load balancer has no secret, so nobody can log in. For a port on this machine, enter an
        address such as 127.0.0.1:3000.</p>`;
}

/** @param {SectionProps} props */
export function PlacePicker({ values, field, start }) {
  const shared = useContext(Shared);
  const { owner } = shared.session;
  const backends = start.machines.filter(one => one.role === 'backend' && one.state !== 'away').map(one => one.name);
  /** @type {Maybe<[place: Place, text: string, more: string]>[]} */
  const places = [
    owner && ['container', 'A container', 'Pick it from a list'],
    owner && ['local', 'This machine', `A port on ${shared.site.self}`],
    !whyNoInvitation(shared) && ['new', 'A new machine', 'Paste one command there'],
    backends.length > 0 && ['machine', 'A joined machine', backends.slice(0, 3).join(', ')],
    ['address', 'An address', 'Any host and port'],
    ['redirect', 'A redirect', 'To another address'],
  ];
  const choices = places.filter(Boolean).map(
    ([place, text, more]) => html`
      <label>
        <input type="radio" name="place" value=${place} checked=${place === values.place}
          onChange=${() => field('place').onChange(place)} />
        <span><strong>${text}</strong><small>${more}</small></span>
      </label>`,
  );
  return html`
    <fieldset class="places"><legend>Where do requests go?</legend>${choices}</fieldset>
    ${!owner && html`<${OtherPlaces} />`}`;
}

/** @param {SectionProps & { redirect: boolean }} props */
function Target({ values, field, start, redirect }) {
  const isNew = !start.document;
  const { place } = values;
  const address = html`
    <${Field} label="Address" placeholder="10.0.0.20:8080" hint="Requests are balanced across multiple addresses."
      required=${needsTarget(start)} ...${field('target')} />`;
  const portHint =
    place === 'container' ? 'The port inside the container.' : 'The port that your application listens on.';
  const port = html`<${Field} label="Port" placeholder="3000" hint=${portHint} required ...${field('target')} />`;
  return html`
    <div class="row">
      ${isNew && html`<${Field} label="Name" placeholder=${redirect ? 'www' : 'blog'} required ...${field('name')} />`}
      ${place === 'address' && address}
      ${!isNew && place === 'container' && html`<${Field} label="Container" required ...${field('container')} />`}
      ${!isDocument(values) && needsTarget(start) && port}
    </div>`;
}

/** @param {SectionProps & { redirect: boolean }} props */
function DomainsAndPath({ values, field, start, redirect }) {
  const domains = html`
    <${Field} label="Domains" placeholder=${redirect ? 'www.example.com' : 'blog.example.com'} ...${field('domains')}
      hint=${needsDomain(values, start) ? 'Separate several with commas.' : 'Leave empty to match any domain.'} />`;
  const path = html`
    <${Field} label="Path (optional)" placeholder="/" hint="Such as /wiki, to share a domain." ...${field('path')} />`;
  return html`<div class="row">${!takesWholePort(values) && domains}${speaksHttp(values) && path}</div>`;
}

/** @param {SectionProps} props */
export function RouteFields({ values, field, start }) {
  const redirect = values.place === 'redirect' || Boolean(start.values.location && !start.values.target);
  const [isUnusual] = useState(values.protocol !== 'http' || values.listenPort !== '');
  const location = html`
    <${Field} label="Leads to" placeholder="https://example.com" required ...${field('location')}
      hint="The redirect is permanent. It keeps the path and query, unless this address has a path." />`;
  const protocol = html`
    <details open=${isUnusual}>
      <summary>Protocol and public port</summary>
      <div class="row">
        <${Select} label="The application speaks" options=${PROTOCOLS} ...${field('protocol')} />
        <${Field} label="Public port" type="number" min="1" max="65535" ...${field('listenPort')}
          placeholder=${takesWholePort(values) ? '8500' : 'default'} />
      </div>
    </details>`;
  return html`
    <${Target} ...${{ values, field, start, redirect }} />
    <${DomainsAndPath} ...${{ values, field, start, redirect }} />
    ${redirect ? location : protocol}`;
}

/**
 * Stands in for the fields if a label or another machine defines the route.
 *
 * @param {{ application: Api.Application }} props
 */
export const FixedRoute = ({ application }) => html`
  <div>
    <${Routes} application=${application} most=${10} />
    <p class="dim">Change the domain and port where they are defined, as shown on the application page. The settings
      here apply on top of that definition.</p>
  </div>`;

/** @param {SectionProps} props */
export function Https({ values, field }) {
  const email = html`
    <${Field} label="Your email address" type="email" required hint=${html`<${Terms} />`} ...${field('email')} />`;
  return html`
    <fieldset><legend>HTTPS</legend>
      <${Check} ...${field('https')}>Get certificates automatically, for all applications<//>
      <small>For a wildcard certificate, leave this off and continue on the Certificates page.</small>
      ${values.https && email}
    </fieldset>`;
}

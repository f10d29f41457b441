// The fields of the editor that say where an application runs, and where clients reach it.
import { ContainerNote, ContainerPicker } from './containers.js';
import { needsDomain, needsTarget } from './editor-plan.js';
import { PROTOCOLS, Routes, Target } from './facts.js';
import { whyNoInvitation } from './machines.js';
import { domainsOf, isLocal, isPublic, isRemote, protocolOf, speaksHttp, Terms, takesWholePort } from './settings.js';
import { Check, Failure, Field, html, Select, Shared, Switch, useContext, useResource } from './ui.js';

/** @import { SectionProps } from './editor.js' */
/** @import { Place } from './settings.js' */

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
function PlacePicker({ field, start }) {
  const shared = useContext(Shared);
  const { owner } = shared.session;
  const hasBackends = start.machines.some(machine => machine.role === 'backend' && machine.state !== 'away');
  /** @type {Maybe<[place: Place, text: string]>[]} */
  const places = [
    owner && ['container', 'Container'],
    ['address', 'Address'],
    owner && ['local', 'This machine'],
    hasBackends && ['machine', 'Joined machine'],
    !whyNoInvitation(shared) && ['new', 'New machine'],
    ['redirect', 'Redirect'],
  ];
  return html`
    <${Switch} ...${field('place')} options=${places.filter(Boolean)} />
    ${!owner && html`<${OtherPlaces} />`}`;
}

/**
 * The command for another machine has no flag for a self-signed certificate.
 *
 * @param {SectionProps} props
 */
const SelfSigned = ({ values, field }) =>
  isRemote(values)
    ? html`
      <p class="dim">If its certificate is self-signed, add <code>backend-tls: {insecure: true}</code> afterwards
        with <code>scrimp edit</code> on that machine.</p>`
    : html`
      <${Check} ...${field('selfSigned')}>
        Accept a self-signed certificate <span class="dim">(the target's identity is not checked)</span>
      <//>`;

/** @param {SectionProps} props */
function Destination(props) {
  const { values, field, set, start } = props;
  const { place } = values;
  const isContainer = place === 'container';
  const containers = useResource(isContainer ? 'containers' : null, 3000);
  const protocol = protocolOf(values);
  const isAddress = place === 'address' || (!isContainer && values.target.includes(':'));
  const [label, placeholder] = isAddress ? ['Host and port', '192.168.1.20:8080'] : ['Port', '3000'];
  return html`
    <div class="row">
      ${isContainer && html`<${ContainerPicker} values=${values} set=${set} listing=${containers.data} />`}
      <${Field} label=${label} placeholder=${placeholder} required=${needsTarget(start)} ...${field('target')} />
      <${Select} label="Target speaks" options=${Object.entries(PROTOCOLS)} disabled=${protocol !== values.protocol}
        ...${{ ...field('protocol'), value: protocol }} />
    </div>
    ${isContainer && html`<${Failure} error=${containers.error} />`}
    ${isContainer && html`<${ContainerNote} name=${values.container} listing=${containers.data} />`}
    ${isRemote(values) && html`<small>After saving, you get one command to paste on that machine.</small>`}
    ${protocol === 'https' && html`<${SelfSigned} ...${props} />`}`;
}

/** @param {SectionProps} props */
const PublicPort = ({ values, field }) => html`
  <${Field} label="Public port" type="number" min="1" max="65535" ...${field('listenPort')}
    placeholder=${takesWholePort(values) ? '8500' : 'default'} />`;

/**
 * Says which certificate visitors will get, so that nobody looks for it among the protocols of the target.
 *
 * @param {SectionProps} props
 * @param {Api.Overview['https']} https
 */
function certificateHint({ values, start }, https) {
  const domains = domainsOf(values);
  if (!speaksHttp(values)) return "HTTPS: visitors get the target's own certificate.";
  if (domains.length && domains.every(isLocal)) return 'HTTPS: certificate of the local CA.';
  if (https === 'off') {
    if (start.document) return 'HTTPS: off. Turn it on under Certificates.';
    // For a public domain, the form has a section about HTTPS.
    return !domains.some(isPublic) && 'HTTPS: off. Enter a public domain to turn it on.';
  }
  return https === 'acme' && domains.every(isPublic)
    ? 'HTTPS: automatic certificate, unless you upload one.'
    : 'HTTPS: needs a matching certificate under Certificates.';
}

/**
 * A redirect that answers in place of an application.
 *
 * @param {SectionProps} props
 */
const ActiveRedirect = ({ field, start }) =>
  start.values.location &&
  html`
    <${Field} label="Redirect to" ...${field('location')}
      hint="All visitors are redirected. Empty this field to serve the application again." />`;

/** @param {SectionProps} props */
export function RouteFields(props) {
  const { https } = useContext(Shared).site;
  const { values, field, start } = props;
  const isNew = !start.document;
  const redirect =
    values.place === 'redirect' || (values.redirected && !start.values.target && !start.values.container);
  const matchesAll = values.name && !values.domains && !needsDomain(values, start);
  const domains = html`
    <${Field} label="Domains" placeholder="example.com, www.example.com" ...${field('domains')}
      hint=${matchesAll ? 'Without a domain, it gets the requests for any domain.' : certificateHint(props, https)} />`;
  const location = html`
    <${Field} label="Redirect to" placeholder="https://example.com" required ...${field('location')}
      hint="The redirect is permanent. It keeps the path and query, unless this address has a path." />`;
  return html`
    <div class="row">
      ${takesWholePort(values) ? html`<${PublicPort} ...${props} />` : domains}
      ${isNew && html`<${Field} label="Name" placeholder=${values.name || 'automatic'} ...${field('name')} />`}
    </div>
    <fieldset><legend>Leads to</legend>
      ${isNew && html`<${PlacePicker} ...${props} />`}
      ${redirect ? location : html`<${ActiveRedirect} ...${props} /><${Destination} ...${props} />`}
    </fieldset>`;
}

/** @param {SectionProps} props */
export function PathAndPort(props) {
  const { values, field } = props;
  if (values.place === 'elsewhere' || takesWholePort(values)) return null;
  const path = html`
    <${Field} label="Path" placeholder="/" hint="Such as /wiki, to share a domain." ...${field('path')} />`;
  return html`<div class="row">${speaksHttp(values) && path}<${PublicPort} ...${props} /></div>`;
}

/**
 * Stands in for the fields if a label or another machine defines the route.
 *
 * @param {SectionProps & { application: Api.Application }} props
 */
export const FixedRoute = ({ application, ...props }) => html`
  <div>
    <${Routes} application=${application} most=${10} />
    ${application.redirect && !props.start.values.location && html`<${Target} application=${application} />`}
    <p class="dim">Change the domain and port where they are defined, as shown on the application page. The settings
      here apply on top of that definition.</p>
  </div>
  <${ActiveRedirect} ...${props} />`;

/** @param {SectionProps} props */
export function Https({ values, field }) {
  const email = html`<${Field} label="Your email address" type="email" required ...${field('email')} />`;
  return html`
    <fieldset><legend>HTTPS</legend>
      <div class="row">
        <${Check} ...${field('https')}>
          Get certificates automatically, for all applications
          <small>For a wildcard, leave this off and use the Certificates page.</small>
        <//>
        ${values.https && email}
      </div>
      ${values.https && html`<small><${Terms} /></small>`}
    </fieldset>`;
}

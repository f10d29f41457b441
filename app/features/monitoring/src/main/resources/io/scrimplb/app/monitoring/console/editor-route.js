// The fields of the editor that say where an application runs, and where clients reach it.
import { read, withQuery } from './api.js';
import { ContainerNote, ContainerPicker } from './containers.js';
import { beforeMove, isMove } from './editor-move.js';
import { hasApplication, needsDomain, needsTarget } from './editor-plan.js';
import { PROTOCOLS, Routes, Target } from './facts.js';
import { list, words, yaml } from './format.js';
import { whyNoInvitation } from './machines.js';
import {
  ABSENT_MACHINE,
  domainsOf,
  isLocal,
  isPublic,
  isRemote,
  machineKey,
  NEW_MACHINE,
  protocolOf,
  speaksHttp,
  Terms,
  THIS_MACHINE,
  takesWholePort,
} from './settings.js';
import {
  Check,
  Copyable,
  Failure,
  Field,
  html,
  Select,
  Shared,
  Switch,
  useContext,
  useEffect,
  useResource,
  useSettled,
  useState,
} from './ui.js';

/** @import { SectionProps } from './editor.js' */
/** @import { Place } from './settings.js' */
/** @import { SharedState } from './ui.js' */

/** Tells a user who is not the owner how to get the places that are not offered. */
function OtherPlaces() {
  const { site } = useContext(Shared);
  return site.secured
    ? html`
      <p class="dim">To add a container or a port of this machine, or a new machine, log in with the link
        that <code>scrimp console</code> prints.</p>`
    : html`
      <p class="dim">This load balancer has no secret, so nobody can log in. For a port on this machine, enter an
        address such as 127.0.0.1:3000.</p>`;
}

/**
 * The machines on which the user may put an application, after the one that it is on.
 *
 * @param {SectionProps['start']} start
 * @param {SharedState} shared
 * @returns {[key: string, text: string][]}
 */
export function machineOptions({ machines, values, saved }, shared) {
  const others = machines.filter(machine => !machine.self && machine.state !== 'away');
  /** @type {Maybe<[key: string, text: string]>[]} */
  const options = [
    values.machine === ABSENT_MACHINE && [ABSENT_MACHINE, 'Where it is now'],
    (shared.session.owner || !saved || values.machine === THIS_MACHINE) && [THIS_MACHINE, 'This machine'],
    ...others.map(({ name }) => /** @type {[string, string]} */ ([name, name])),
    !whyNoInvitation(shared) && [NEW_MACHINE, 'A new machine…'],
  ];
  return [...new Map(options.filter(Boolean))];
}

/** @param {SectionProps} props */
function MachinePicker({ values, field, set, start }) {
  const shared = useContext(Shared);
  const options = machineOptions(start, shared);
  /** @param {string} machine */
  function choose(machine) {
    if (start.saved && machine === start.values.machine) return set(beforeMove(values, start));
    const isOffered = shared.session.owner || machine !== THIS_MACHINE;
    const place = !isOffered ? 'address' : values.place === 'elsewhere' ? 'local' : values.place;
    return set({ machine, place, ...(start.saved && { protocol: protocolOf(start.values) }) });
  }
  if (options.length < 2 || values.place === 'redirect') return null;
  return html`<${Select} label="Machine" options=${options} ...${field('machine')} onChange=${choose} />`;
}

/** @param {SectionProps} props */
function PlacePicker({ values, field, start }) {
  const hasMachine = useContext(Shared).session.owner || values.machine !== THIS_MACHINE;
  const moves = isMove(values, start);
  const isFixed = start.place === 'elsewhere' && !moves;
  /** @type {Maybe<[place: Place, text: string]>[]} */
  const places = [
    isFixed && ['elsewhere', 'The application'],
    !isFixed && hasMachine && ['container', 'Container'],
    !isFixed && (hasMachine || start.place === 'local') && ['local', 'Port'],
    !isFixed && ['address', 'Address'],
    !moves && speaksHttp(start.values) && ['redirect', 'Redirect'],
  ];
  const options = places.filter(Boolean);
  return options.length > 1 && html`<${Switch} ...${field('place')} options=${options} />`;
}

/**
 * Asks for the machine and the kind of target.
 *
 * @param {SectionProps & { isMovable?: boolean }} props
 */
function Whereabouts({ isMovable = true, ...props }) {
  const { start } = props;
  const { owner } = useContext(Shared).session;
  return html`
    <div class="row whereabouts">
      ${isMovable && html`<${MachinePicker} ...${props} />`}
      <${PlacePicker} ...${props} />
    </div>
    ${!start.saved && !owner && html`<${OtherPlaces} />`}`;
}

/** @param {SectionProps} props */
const SelfSigned = ({ field }) => html`
  <${Check} ...${field('selfSigned')}>
    Accept a self-signed certificate <span class="dim">(the target's identity is not checked)</span>
  <//>`;

/**
 * Says what follows for a target on another machine.
 *
 * @param {SectionProps} props
 */
function RemoteNote({ values, start }) {
  const machine = start.machines.find(one => machineKey(one) === values.machine);
  if (values.place === 'container' && machine?.commands?.['sees-containers'] === false)
    return html`
      <p class="caution" role="status">Docker support is off on ${machine.name}. Start Scrimp LB there
        with <code>--docker</code>, or publish the container's port and choose Port.</p>`;
  return isMove(values, start)
    ? html`<small>It keeps its protection and settings. You get a command to paste on that machine.</small>`
    : html`<small>After saving, you get a command to paste on that machine.</small>`;
}

/** @param {SectionProps} props */
function Destination(props) {
  const { values, field, set, start } = props;
  const { place } = values;
  const isContainer = place === 'container';
  // Only the containers of this machine are known.
  const isListed = isContainer && !isRemote(values);
  const containers = useResource(isListed ? 'containers' : null, 3000);
  const protocol = protocolOf(values);
  const isAddress = place === 'address' || (!isContainer && values.target.includes(':'));
  const [label, placeholder] = isAddress ? ['Host and port', '192.168.1.20:8080'] : ['Port', '3000'];
  const container = isListed
    ? html`<${ContainerPicker} values=${values} set=${set} listing=${containers.data} />`
    : html`<${Field} label="Container" placeholder="its name in docker ps" required ...${field('container')} />`;
  return html`
    <div class="row">
      ${isContainer && container}
      <${Field} label=${label} placeholder=${placeholder} required=${needsTarget(values, start)}
        ...${field('target')} />
      <${Select} label="Target speaks" options=${Object.entries(PROTOCOLS)}
        disabled=${protocol !== values.protocol || isMove(values, start)}
        ...${{ ...field('protocol'), value: protocol }} />
    </div>
    ${isListed && html`<${Failure} error=${containers.error} />`}
    ${isListed && html`<${ContainerNote} name=${values.container} listing=${containers.data} />`}
    ${isRemote(values) && html`<${RemoteNote} ...${props} />`}
    ${protocol === 'https' && start.place !== 'elsewhere' && html`<${SelfSigned} ...${props} />`}`;
}

/** @param {SectionProps} props */
const PublicPort = ({ values, field }) => html`
  <${Field} label="Public port" type="number" min="1" max="65535" ...${field('listenPort')}
    placeholder=${takesWholePort(values) ? '8500' : 'default'} />`;

/**
 * Says which certificate visitors will get, so that nobody looks for it among the protocols of the target.
 *
 * @param {SectionProps} props
 * @param {Api.Overview} site
 */
function certificateHint({ values, start }, { https, 'local-https': localHttps }) {
  const domains = domainsOf(values);
  if (!speaksHttp(values)) return "HTTPS: visitors get the target's own certificate.";
  if (domains.length && domains.every(isLocal)) {
    if (https === 'off' && values.listenPort) return 'HTTPS: only if the public port is 443.';
    return localHttps
      ? 'HTTPS: certificate of the local CA.'
      : html`HTTPS: off until you run <code>scrimp certs ca</code>.`;
  }
  if (https === 'off') {
    if (start.saved) return 'HTTPS: off. Turn it on under Certificates.';
    // For a public domain, the form has a section about HTTPS.
    return !domains.some(isPublic) && 'HTTPS: off. Enter a public domain to turn it on.';
  }
  return https === 'acme' && domains.every(domain => isPublic(domain) || isLocal(domain))
    ? 'HTTPS: automatic certificate, unless you upload one.'
    : 'HTTPS: needs a matching certificate under Certificates.';
}

/**
 * Returns a warning if a public domain has no address. That refuses nothing, because the record may be on its way. The
 * words are those of ExplainAdvice.
 *
 * @param {string[]} domains
 */
function useDnsWarning(domains) {
  const typed = domains.filter(isPublic).join();
  const settled = useSettled(typed, 1000);
  const [unknown, setUnknown] = useState(/** @type {string[]} */ ([]));
  useEffect(() => {
    let current = true;
    /** @param {string} domain */
    const ifUnknown = domain =>
      read(withQuery('explain', { url: domain })).then(
        ({ advice }) => (advice.some(text => text.startsWith(`${domain} has no address in DNS`)) ? [domain] : []),
        () => [],
      );
    Promise.all(words(settled.toLowerCase()).map(ifUnknown)).then(found => current && setUnknown(found.flat()));
    return () => {
      current = false;
    };
  }, [settled]);
  const shown = unknown.filter(domain => words(typed.toLowerCase()).includes(domain));
  return shown.length > 0 && `No DNS record for ${list(shown)} yet. Check the spelling.`;
}

/** @param {SectionProps} props */
function Redirect({ field, start }) {
  const hint = hasApplication(start)
    ? 'All visitors are redirected. Empty this field to serve the application again.'
    : 'The redirect is permanent. It keeps the path and query, unless this address has a path.';
  return html`
    <${Field} label="Redirect to" placeholder="https://example.com" required=${!hasApplication(start)} hint=${hint}
      ...${field('location')} />`;
}

/** @param {SectionProps} props */
export function RouteFields(props) {
  const { site } = useContext(Shared);
  const { values, field, start } = props;
  const isNew = !start.saved;
  const matchesAll = values.name && !values.domains && !needsDomain(values, start);
  const dnsWarning = useDnsWarning(domainsOf(values));
  const hint = matchesAll ? 'Without a domain, it gets the requests for any domain.' : certificateHint(props, site);
  const domains = html`
    <${Field} label="Domains" placeholder="example.com, www.example.com" ...${field('domains')}
      hint=${dnsWarning ? html`<strong>${dnsWarning}</strong>` : hint} />`;
  return html`
    <div class="row">
      ${takesWholePort(values) ? html`<${PublicPort} ...${props} />` : domains}
      ${isNew && html`<${Field} label="Name" placeholder=${values.name || 'automatic'} ...${field('name')} />`}
    </div>
    <fieldset><legend>Leads to</legend>
      <${Whereabouts} ...${props} />
      <${values.place === 'redirect' ? Redirect : Destination} ...${props} />
    </fieldset>`;
}

/** @param {SectionProps} props */
export function PathAndPort(props) {
  const { values, field, start } = props;
  if (start.place === 'elsewhere' || takesWholePort(values)) return null;
  const path = html`
    <${Field} label="Path" placeholder="/" hint="Such as /wiki, to share a domain." ...${field('path')} />`;
  return html`<div class="row">${speaksHttp(values) && path}<${PublicPort} ...${props} /></div>`;
}

/**
 * Shows what another machine has defined, because a move makes that the operator's own configuration.
 *
 * @param {SectionProps} props
 */
const MovedKeys = ({ start: { definition } }) =>
  definition &&
  html`
    <p class="dim">These settings come from ${definition.place}, and move with the site:</p>
    <${Copyable} id="moved-keys" label="the settings" text=${yaml(definition.keys).join('\n')} />`;

/**
 * Stands in for the fields if a label or another machine defines the route.
 *
 * @param {SectionProps & { application: Api.Application }} props
 */
export function FixedRoute({ application, ...props }) {
  const hasChoice = machineOptions(props.start, useContext(Shared)).length > 1;
  const isMovable = hasChoice && !application.redirect && (application.machines ?? []).length < 2;
  const leadsTo = html`
    <fieldset><legend>Leads to</legend>
      <${Whereabouts} ...${props} isMovable=${isMovable} />
      ${props.values.place === 'redirect' && html`<${Redirect} ...${props} />`}
      ${isMove(props.values, props.start) && html`<${Destination} ...${props} /><${MovedKeys} ...${props} />`}
    </fieldset>`;
  return html`
  <div>
    <${Routes} application=${application} most=${10} />
    ${application.redirect && !props.start.values.location && html`<${Target} application=${application} />`}
    <p class="dim">Change the domain and port where they are defined, as shown on the application page. The settings
      here apply on top of that definition.</p>
  </div>
  ${(isMovable || speaksHttp(props.start.values)) && leadsTo}`;
}

/** @param {SectionProps} props */
export function Https({ values, field }) {
  const email = html`<${Field} label="Your email address (optional)" type="email" ...${field('email')} />`;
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

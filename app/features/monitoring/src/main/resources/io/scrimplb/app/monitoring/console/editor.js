// The form that adds or changes an application, with the same as YAML beside it.
import { applicationPath, filePath, find, read, readDocument, readFile, send } from './api.js';
import { change, save } from './changes.js';
import { ContainerPicker } from './containers.js';
import { list, quoted, words, yaml } from './format.js';
import { Invitation, Progress, whyNoInvitation } from './machines.js';
import { applicationOf, Problems, Routes } from './overview.js';
import {
  accessOverride,
  acmeStep,
  BLANK,
  documentFields,
  fileFields,
  flagOf,
  hasChecks,
  isDocument,
  isFile,
  routeOf,
  settingFields,
  settingsOf,
  speaksHttp,
  Terms,
  takesWholePort,
} from './settings.js';
import {
  applicationLink,
  Card,
  Check,
  Copyable,
  Failure,
  Field,
  html,
  Page,
  Pending,
  Select,
  Shared,
  Switch,
  useCanChange,
  useContext,
  useEffect,
  useFields,
  useRef,
  useResource,
  useState,
} from './ui.js';

const TYPING = 350; // ms without a key before a password is hashed

const PROTOCOLS = [
  ['http', 'HTTP'],
  ['https', 'HTTPS'],
  ['h2c', 'gRPC or HTTP/2 (h2c)'],
  ['tcp', 'Raw TCP'],
  ['tls', 'TLS passthrough'],
  ['udp', 'UDP'],
];

/** Whether a public authority would issue a certificate for a domain by its usual checks. */
const isPublic = domain =>
  /^[^*]+\.[a-z][\w-]+$/i.test(domain) &&
  !/\.(test|local|localhost|internal|lan|home|arpa|invalid|example)$/i.test(domain);

/** Reads what the form begins with: its values, and for an existing application the document that holds its settings. */
async function load(name, { session }) {
  const { machines } = await read('machines');
  if (!name) {
    const hasContainers = session.owner && (await read('containers')).containers.length > 0;
    return { machines, values: { ...BLANK, place: hasContainers ? 'container' : session.owner ? 'local' : 'address' } };
  }
  const whole = await readDocument(`static-backends/${name}`);
  if (whole.content) return { machines, document: whole, values: { ...BLANK, name, ...documentFields(whole.content) } };
  const [application, document, file, access] = await Promise.all([
    read(applicationPath(name)),
    readDocument(`applications/${name}`),
    session.owner && readFile(name),
    find(`effective-config/${encodeURIComponent(name)}/access`),
  ]);
  const route = file?.keys ? fileFields(file.keys) : { place: 'elsewhere', protocol: application.protocol };
  // Settings that the shared configuration already has for it are changed there.
  const isShared = [...Object.keys(settingsOf(BLANK, {})), 'replace'].some(key => document.content?.[key]);
  const hasPasswordFilter = access?.defined.password && !file?.keys?.password;
  const inFile = Boolean(file?.keys) && !isShared && !hasPasswordFilter;
  const keys = inFile ? file.keys : { ...document.content, ...access?.['in-force'] };
  return {
    machines,
    application,
    document,
    file,
    inFile,
    access: inFile ? null : access,
    values: { ...BLANK, name, ...settingFields(keys), ...route },
  };
}

/** An existing application without a target answers by itself, for example with a redirect. */
const needsTarget = start => !start.document || Boolean(start.values.target);

/** As with labels, a container must not get the requests for all unknown hosts by accident. */
const needsDomain = (values, start) =>
  !start.document && values.place === 'container' && !takesWholePort(values) && !values.path && !values.listenPort;

/** What is still missing, in words; nothing if the form is complete. */
function missing(values, start, wantsHttps) {
  const needs = [
    values.place === 'container' && !values.container.trim() && 'the container',
    !values.name && 'a name',
    needsDomain(values, start) && !values.domains.trim() && 'a domain',
    values.place === 'redirect'
      ? !values.location.trim() && 'the redirect target'
      : values.place !== 'elsewhere' &&
        !values.target.trim() &&
        needsTarget(start) &&
        (values.place === 'address' ? 'its address' : 'its port'),
    takesWholePort(values) && values.place !== 'elsewhere' && !values.listenPort && 'the public port',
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

const isRemote = ({ place }) => place === 'new' || place === 'machine';

/** The step that writes the file of an application of this machine. It names only the keys that have changed, so the others keep their form. */
function fileStep(values, start, hashOf) {
  const step = body => ({ method: 'POST', path: 'local-applications', body });
  if (!start.file)
    return step({
      application: flagOf(values),
      settings: { container: routeOf(values).container, ...settingsOf(values, {}, hashOf) },
    });
  const keysOf = fields => {
    const { container, redirect, domains, paths, protocol, 'listen-port': port } = routeOf(fields);
    return {
      container,
      redirect,
      domains,
      paths,
      protocol,
      'listen-port': port,
      ...(start.inFile && settingsOf(fields, start.file.keys, hashOf)),
    };
  };
  const before = keysOf(start.values);
  const target = values.target === start.values.target ? '' : values.target.trim();
  const changed = Object.entries(keysOf(values)).filter(
    ([key, value]) => JSON.stringify(value) !== JSON.stringify(before[key]),
  );
  return (
    (target || changed.length > 0) &&
    step({
      application: `${values.name}=${target}`,
      settings: Object.fromEntries(changed.map(([key, value]) => [key, value ?? null])),
      revision: start.file.revision,
    })
  );
}

/** Adds the passwords of the form to hashes, a map from password to hash. */
async function hashPasswords({ login, users }, hashes) {
  for (const { password } of login === 'password' ? users : []) {
    if (!password || hashes.has(password)) continue;
    const { hash } = await send('POST', 'password-hashes', { password });
    // Another call may have been quicker, and its hash is on the page already.
    if (!hashes.has(password)) hashes.set(password, hash);
  }
}

/** The steps that save the form. Protection comes first, so that the application is never public without it. */
async function plan(values, start, wantsHttps, hashes) {
  const { name } = values;
  const kind = isDocument(values) ? 'static-backends' : 'applications';
  if (!start.document && (await find(applicationPath(name))))
    throw new Error(`An application named ${name} already exists; choose another name, or edit that one.`);
  await hashPasswords(values, hashes);
  const { content: before = {}, revision } = start.document ?? (await readDocument(`${kind}/${name}`));
  const hashOf = password => hashes.get(password);
  const inFile = isFile(values) && (start.inFile ?? true);
  const settings = settingsOf(values, { ...before, ...start.access?.['in-force'] }, hashOf);
  const body = {
    ...before,
    ...(isDocument(values) && routeOf(values)),
    ...settings,
    ...(start.access && accessOverride(settings, before, start.access)),
  };
  return [
    !inFile &&
      JSON.stringify(body) !== JSON.stringify(before) && { document: `${kind}/${name}`, method: 'PUT', body, revision },
    wantsHttps && acmeStep(values.email),
    isFile(values) && fileStep(values, start, hashOf),
  ].filter(Boolean);
}

function Place({ values, field, machines }) {
  const shared = useContext(Shared);
  const backends = machines.filter(one => one.role === 'backend' && one.state !== 'away');
  const places = [
    shared.session.owner && ['container', 'A container', 'Pick it from a list'],
    shared.session.owner && ['local', 'This machine', `A port on ${shared.site.self}`],
    !whyNoInvitation(shared) && ['new', 'A new machine', 'Paste one command there'],
    backends.length > 0 && [
      'machine',
      'A joined machine',
      backends
        .slice(0, 3)
        .map(one => one.name)
        .join(', '),
    ],
    ['address', 'An address', 'Any host and port'],
    ['redirect', 'A redirect', 'To another address'],
  ].filter(Boolean);
  return html`
    <fieldset class="places"><legend>Where do requests go?</legend>${places.map(
      ([place, text, more]) => html`
      <label><input type="radio" name="place" value=${place} checked=${place === values.place} onChange=${() => field('place').onChange(place)} />
        <span><strong>${text}</strong><small>${more}</small></span></label>`,
    )}
    </fieldset>
    ${
      !shared.site.secured &&
      !shared.session.owner &&
      html`
      <p class="dim">This load balancer has no secret, so nobody can log in. For a port on this machine, enter an address such as 127.0.0.1:3000.</p>`
    }
    ${shared.site.secured && !shared.session.owner && html`<p class="dim">To add a container, a port on this machine or a new machine, log in with the link that <code>scrimp console</code> prints.</p>`}`;
}

function Route({ values, field, start }) {
  const isNew = !start.document;
  const { place, protocol } = values;
  const redirect = place === 'redirect' || Boolean(start.values.location && !start.values.target);
  const portHint =
    place === 'container' ? 'The port inside the container.' : 'The port that your application listens on.';
  const raw = takesWholePort(values);
  const [isUnusual] = useState(protocol !== 'http' || values.listenPort !== '');
  return html`
    <div class="row">
      ${isNew && html`<${Field} label="Name" placeholder=${redirect ? 'www' : 'blog'} required ...${field('name')} />`}
      ${place === 'address' && html`<${Field} label="Address" placeholder="10.0.0.20:8080" hint="Requests are balanced across multiple addresses." required=${needsTarget(start)} ...${field('target')} />`}
      ${!isNew && place === 'container' && html`<${Field} label="Container" required ...${field('container')} />`}
      ${!isDocument(values) && needsTarget(start) && html`<${Field} label="Port" placeholder="3000" hint=${portHint} required ...${field('target')} />`}
    </div>
    <div class="row">
      ${
        !raw &&
        html`<${Field} label="Domains" placeholder=${redirect ? 'www.example.com' : 'blog.example.com'}
        hint=${needsDomain(values, start) ? 'Separate several with commas.' : 'Leave empty to match any domain.'} ...${field('domains')} />`
      }
      ${speaksHttp(values) && html`<${Field} label="Path (optional)" placeholder="/" hint="Such as /wiki, to share a domain." ...${field('path')} />`}
    </div>
    ${
      redirect
        ? html`
      <${Field} label="Leads to" placeholder="https://example.com" required ...${field('location')}
        hint="The redirect is permanent. It keeps the path and query, unless this address has a path." />`
        : html`
      <details open=${isUnusual}>
        <summary>Protocol and public port</summary>
        <div class="row">
          <${Select} label="The application speaks" options=${PROTOCOLS} ...${field('protocol')} />
          <${Field} label="Public port" type="number" min="1" max="65535" placeholder=${raw ? '8500' : 'default'} ...${field('listenPort')} />
        </div>
      </details>`
    }`;
}

/** A list of rows that can be added and removed. fields makes those of one row, from a function as that of useFields. */
function Rows({ name, value: rows, onChange, blank, least = 0, fields }) {
  const field = i => key => ({
    name: `${name}-${key}`,
    value: rows[i][key],
    onChange: value => onChange(rows.map((row, k) => (k === i ? { ...row, [key]: value } : row))),
  });
  return html`
    ${rows.map(
      (row, i) => html`
      <div class="row entry">
        ${fields(field(i), row)}
        ${rows.length > least && html`<button type="button" aria-label="Remove the ${name} ${row.name}" onClick=${() => onChange(rows.filter(one => one !== row))}>Remove</button>`}
      </div>`,
    )}
    <button type="button" class="link" onClick=${() => onChange([...rows, blank])}>Add a ${name}</button>`;
}

/**
 * @param inherited kinds of protection that are in force and that this form does not set
 * @param defined the keys that the application's own definition sets, if the form does not write to that definition
 */
function Access({ values, field, inherited, defined }) {
  return html`
    <fieldset><legend>Who may use it?</legend>
      ${inherited.length > 0 && html`<p class="dim">It also remains protected by other settings: ${list(inherited)}.</p>`}
      ${defined.length > 0 && html`<p class="dim">Its labels or its file set ${list(defined)}. What you change here replaces that setting, and later changes to it there have no effect.</p>`}
      ${
        speaksHttp(values) &&
        html`
        <${Switch} ...${field('login')} options=${[['none', 'No login'], ['password', 'Password'], ['service', 'Single sign-on']]} />
        ${
          values.login === 'password' &&
          html`
          <${Rows} ...${field('users')} name="user" blank=${{ name: '', password: '' }} least=${1} fields=${(
            part,
            user,
          ) => html`
            <${Field} label="User" required ...${part('name')} />
            <${Field} label="Password" type="password" autocomplete="new-password" required=${!user.hash} placeholder=${user.hash && 'unchanged'} ...${part('password')} />`} />`
        }
        ${
          values.login === 'service' &&
          html`
          <${Field} label="Login" placeholder="sso" hint="The name of a login defined in the load balancer configuration." required ...${field('service')} />
          <div class="row">
            <${Field} label="Email addresses (optional)" placeholder="anna@example.com, @example.org" ...${field('emails')} />
            <${Field} label="Groups (optional)" placeholder="staff" ...${field('groups')} />
          </div>`
        }`
      }
      <${Field} label="Only from these networks (optional)" placeholder="203.0.113.0/24, private" ...${field('allow')} />
    </fieldset>`;
}

const headerFields = part => html`
  <${Field} label="Header" placeholder="X-Frame-Options" ...${part('name')} />
  <${Field} label="Value" placeholder="such as DENY" ...${part('value')} />`;

const Headers = ({ field }) => html`
  <fieldset><legend>Headers of responses</legend>
    <${Rows} ...${field('headers')} name="header" blank=${{ name: '', value: '' }} fields=${headerFields} />
  </fieldset>`;

const Health = ({ values, field }) => html`
  <fieldset><legend>Health check</legend>
    <${Check} ...${field('check')}>Check it regularly, and send no requests while it fails<//>
    ${
      values.check &&
      html`
      <div class="row">
        ${speaksHttp(values) && html`<${Field} label="Path to request" placeholder="/healthz" hint="Leave empty to test only the connection." ...${field('checkPath')} />`}
        <${Field} label="Every" placeholder="5s" ...${field('checkInterval')} />
      </div>`
    }
  </fieldset>`;

/** Only an owner's removal also drops the definitions of absent machines. */
function remove({ name, place }, { owner }) {
  change({
    title: `Remove ${name}?`,
    text: `The application itself keeps running; only its route${isFile({ place }) ? ' and its file go' : ' goes'}.`,
    action: `Remove ${name}`,
    danger: true,
    step: () => ({
      method: 'DELETE',
      comment: `Remove ${name}`,
      ...(owner ? { path: filePath(name) } : { document: `static-backends/${name}` }),
    }),
    onDone: () => {
      location.hash = '#/';
    },
  });
}

function Form({ start, onCommand }) {
  const { site, session } = useContext(Shared);
  const isNew = !start.document;
  const hashes = useRef(new Map()).current;
  const [values, field, set] = useFields(start.values);
  const [failure, setFailure] = useState(null);
  const [busy, setBusy] = useState(false);
  const { name, place } = values;
  const remote = isRemote(values);
  const offersHttps = isNew && site.https === 'off' && speaksHttp(values) && words(values.domains).some(isPublic);
  const wantsHttps = offersHttps && values.https;
  const lack = missing(values, start, wantsHttps);
  const ready = !lack && !busy;
  const [, setHashCount] = useState(0);
  useEffect(() => {
    const timer = setTimeout(
      () => hashPasswords(values, hashes).then(() => setHashCount(hashes.size), setFailure),
      TYPING,
    );
    return () => clearTimeout(timer);
  }, [values.login, values.users]);

  async function submit(event) {
    event.preventDefault();
    if (!ready) return;
    setBusy(true);
    try {
      const steps = await plan(values, start, wantsHttps, hashes);
      // An invitation that cannot be made should leave nothing behind.
      const invitation = place === 'new' && (await send('POST', 'invitations', {}));
      if (steps.length) await save(steps, `${remote ? 'Prepare' : isNew ? 'Add' : 'Change'} ${name}`);
      if (remote) onCommand({ name, invitation, flag: quoted(flagOf(values)), domain: words(values.domains)[0] });
      else location.hash = applicationLink(name);
    } catch (error) {
      setFailure(error.status === 412 ? new Error(`${error.message}. Reload this page to see that change`) : error);
      setBusy(false);
    }
  }

  const before = (start.inFile ? start.file.keys : start.document?.content) ?? {};
  const own = {
    password: start.values.login === 'password',
    login: start.values.login === 'service',
    // A client has to be on both lists, and the form shows only one.
    allow:
      start.values.allow && !(before.allow && start.access?.defined.allow && !start.access.replaced.includes('allow')),
  };
  const file = yaml({
    name: name || undefined,
    ...(isDocument(values) && before),
    ...routeOf(values),
    ...settingsOf(values, before, password => hashes.get(password) ?? '…'),
  }).join('\n');
  return html`
    <form class="columns editor" onSubmit=${submit}>
      <div class="card">
        ${isNew && html`<${Place} values=${values} field=${field} machines=${start.machines} />`}
        ${isNew && place === 'container' && html`<${ContainerPicker} values=${values} set=${set} />`}
        ${
          place === 'elsewhere'
            ? html`
          <div>
            <${Routes} application=${start.application} most=${10} />
            <p class="dim">Change the domain and port where they are defined, as shown on the application page. The settings here apply on top of that definition.</p>
          </div>`
            : html`<${Route} values=${values} field=${field} start=${start} />`
        }
        ${
          offersHttps &&
          html`
          <fieldset><legend>HTTPS</legend>
            <${Check} ...${field('https')}>Get certificates automatically, for all applications<//>
            <small>For a wildcard certificate, leave this off and continue on the Certificates page.</small>
            ${values.https && html`<${Field} label="Your email address" type="email" required hint=${html`<${Terms} />`} ...${field('email')} />`}
          </fieldset>`
        }
        <${Access} values=${values} field=${field} defined=${Object.keys(start.access?.defined ?? {})} inherited=${(start.application?.protection ?? []).filter(kind => !own[kind])} />
        ${speaksHttp(values) && html`<${Headers} field=${field} />`}
        ${hasChecks(values) && html`<${Health} values=${values} field=${field} />`}
        ${lack && html`<p class="dim">${lack}</p>`}
        <${Failure} error=${failure} />
        <div class="buttons">
          <button class="main" disabled=${!ready}>${busy ? 'Saving…' : remote ? 'Save and show the command' : isNew ? 'Add application' : 'Save'}</button>
          <a class="button" href=${isNew ? '#/' : applicationLink(name)}>Cancel</a>
          ${!isNew && place !== 'elsewhere' && html`<button type="button" onClick=${() => remove(values, session)}>Remove…</button>`}
        </div>
      </div>
      <div class="aside">
        <${Card} title="Equivalent YAML">
          <p class="dim">${isDocument(values) ? 'For an entry of static-backends.' : isFile(values) && start.file ? `Your changes go to ${start.file['defined-in']}, which keeps its comments.` : 'For a file in apps.d on its machine.'}</p>
          <${Copyable} id="yaml" label="the YAML" text=${file || '# Fill in the form.'} />
        <//>
      </div>
    </form>`;
}

/** The last step for an application on another machine: the command, and what has happened since. */
function Command({ name, invitation, flag, domain, machines: before }) {
  const { site } = useContext(Shared);
  const resource = useResource(applicationPath(name), 2000);
  const application = resource.data;
  const joined = useResource('machines', 2000).data?.machines.find(
    one => one.state !== 'away' && !before.some(known => known.id === one.id),
  );
  const problems = application
    ? (application.problems ?? [])
    : site.problems.filter(problem => applicationOf(problem) === name);
  return html`
    <${Card} id="paste" title="On the machine of ${name}">
      ${
        invitation
          ? html`
        <${Invitation} ...${invitation} flags=" --app ${flag}" />
        <${Progress} waiting="Waiting for the machine…" done=${joined && `${joined.name} has joined`} />`
          : html`<${Copyable} id="command" label="the command" text="sudo scrimp add ${flag}" />
        <p class="dim">With Compose, write <code>docker compose exec backend</code> for <code>sudo</code>.</p>`
      }
      <${Progress} waiting="Waiting for ${name}…" done=${application && `${name} has appeared`} />
      ${problems.length > 0 && html`<${Problems} problems=${problems} />`}
      ${domain && html`<p>The DNS record of ${domain} has to point to the load balancer, not to that machine.</p>`}
      ${application && html`<div class="buttons"><a class="button main" href=${applicationLink(name)}>Show ${name}</a></div>`}
    <//>`;
}

export function EditorPage({
  route: {
    parts: [first, edited],
  },
}) {
  const shared = useContext(Shared);
  const canChange = useCanChange();
  const name = first === 'add' ? null : edited;
  const [start, setStart] = useState({});
  const [command, setCommand] = useState(null);
  useEffect(() => {
    if (canChange) load(name, shared).then(setStart, error => setStart({ error }));
  }, []);
  return html`
    <${Page} title=${name ? `Edit ${name}` : 'Add an application'}>
      ${
        !canChange
          ? html`<p>A viewer cannot change anything. Log in as an operator.</p>`
          : command
            ? html`<${Command} ...${command} machines=${start.machines} />`
            : start.values
              ? html`<${Form} start=${start} onCommand=${setCommand} />`
              : html`<${Pending} of=${start} />`
      }
    <//>`;
}

// Converts between the fields of the editor and the configuration of an application. What the editor has no field for stays as it is.
import { words } from './format.js';
import { html } from './ui.js';

/** The fields of a new application. place is local, new, machine, address or redirect; or elsewhere, if a label or another machine defines it. */
export const BLANK = {
  place: 'local',
  name: '',
  domains: '',
  path: '',
  target: '',
  protocol: 'http',
  listenPort: '',
  location: '',
  keepPath: true,
  permanent: true,
  login: 'none',
  users: [{ name: '', password: '' }],
  service: '',
  emails: '',
  groups: '',
  allow: '',
  headers: [],
  check: false,
  checkPath: '',
  checkInterval: '',
  https: true,
  email: '',
};

const KEPT_PATH = '{path}{query}';

export const isDocument = ({ place }) => place === 'address' || place === 'redirect';
export const speaksHttp = ({ place, protocol }) => place === 'redirect' || !['tcp', 'tls', 'udp'].includes(protocol);
export const takesWholePort = ({ place, protocol }) => place !== 'redirect' && ['tcp', 'udp'].includes(protocol);
export const hasChecks = ({ place, protocol }) => place !== 'redirect' && protocol !== 'udp';

export const acmeStep = email => ({ document: 'defaults/acme', body: { email, 'agree-to-terms': true } });
export const Terms = () =>
  html`By entering it, you accept the terms of the certificate authority, which is Let's Encrypt unless you have configured another one.`;

/** A list with one element may be written without brackets. */
const listOf = value => (value == null ? [] : [value].flat());
const orNothing = values => (values.length ? values : undefined);
const hasOnly = (object, ...keys) => typeof object === 'object' && Object.keys(object).every(key => keys.includes(key));

/** The filters that the editor can show, by kind: the first of each that has no condition and no other key. */
const EDITABLE = {
  allow: () => true,
  auth: auth => hasOnly(auth, 'users') || hasOnly(auth, 'login', 'emails', 'groups'),
  headers: headers => !headers.response?.status,
  respond: respond => hasOnly(respond, 'status', 'location') && Boolean(respond.location),
};
/** The filters in front of which a new one goes. */
const BEFORE = { allow: ['auth', 'headers', 'respond', 'rewrite'], auth: ['respond'] };
const editable = (filters, kind) =>
  listOf(filters).find(filter => hasOnly(filter, kind) && filter[kind] && EDITABLE[kind](filter[kind]));

function headerRows(headers = {}) {
  return Object.entries(headers).flatMap(([message, changes]) =>
    Object.entries(changes).flatMap(([action, names]) =>
      (action === 'remove' ? listOf(names).map(name => [name, '']) : Object.entries(names)).map(([name, value]) => ({
        kind: `${message} ${action}`,
        name,
        value: String(value),
      })),
    ),
  );
}

function headersOf(rows) {
  const headers = {};
  for (const { kind, name, value } of rows.filter(row => row.name)) {
    const [message, action] = kind.split(' ');
    headers[message] ??= {};
    const changes = headers[message];
    changes[action] = action === 'remove' ? [...(changes.remove ?? []), name] : { ...changes[action], [name]: value };
  }
  return Object.keys(headers).length ? headers : undefined;
}

/** The fields for the filters and the health check of a document. */
export function settingFields({ filters, health } = {}) {
  const auth = editable(filters, 'auth')?.auth;
  return {
    login: auth?.users ? 'password' : auth ? 'service' : 'none',
    users: auth?.users ? Object.entries(auth.users).map(([name, hash]) => ({ name, hash, password: '' })) : BLANK.users,
    service: auth?.login ?? '',
    emails: listOf(auth?.emails).join(', '),
    groups: listOf(auth?.groups).join(', '),
    allow: listOf(editable(filters, 'allow')?.allow).join(', '),
    headers: headerRows(editable(filters, 'headers')?.headers),
    check: Boolean(health),
    checkPath: health?.path ?? '',
    checkInterval: health?.interval ?? '',
  };
}

/** The fields for a document in static-backends. */
export function documentFields(content) {
  const port = content.port ?? content['application-port'];
  const addresses = content.addresses ?? content.address ?? (port && `127.0.0.1:${port}`);
  const respond = !addresses && editable(content.filters, 'respond')?.respond;
  return {
    ...settingFields(content),
    place: respond ? 'redirect' : 'address',
    domains: listOf(content.domains ?? content.domain).join(', '),
    path: listOf(content.paths).join(', '),
    target: listOf(addresses).join(', '),
    protocol: content.protocol ?? 'http',
    listenPort: String(content['listen-port'] ?? ''),
    ...(respond && {
      location: respond.location.replace(/\{path}\{query}$/, ''),
      keepPath: respond.location.endsWith(KEPT_PATH),
      permanent: [301, 308].includes(Number(respond.status)),
    }),
  };
}

/** The fields for where an application in a file runs, and where clients reach it. */
export function fileFields(keys) {
  const target =
    keys.port ??
    keys['application-port'] ??
    keys.files?.dir ??
    keys.files ??
    listOf(keys.address ?? keys.addresses).join(', ');
  return {
    place: 'local',
    target,
    protocol: keys.protocol ?? 'http',
    listenPort: keys['listen-port'] ?? '',
    domains: listOf(keys.domains ?? keys.domain).join(', '),
    path: listOf(keys.paths).join(', '),
  };
}

const domainsOf = values => (takesWholePort(values) ? [] : words(values.domains));
const pathsOf = values =>
  speaksHttp(values) ? words(values.path).map(path => (path.startsWith('/') ? path : `/${path}`)) : [];

export function flagOf(values) {
  const { name, protocol, listenPort } = values;
  const domains = domainsOf(values);
  const paths = pathsOf(values);
  const routes = (domains.length || !paths.length ? domains : ['']).flatMap(domain =>
    (paths.length ? paths : ['']).map(path => domain + path),
  );
  return [
    `${name}=${values.target.trim()}${protocol === 'http' ? '' : `/${protocol}`}${listenPort && `@${listenPort}`}`,
    ...routes,
  ].join(',');
}

function authOf({ login, users, service, emails, groups }, hashOf) {
  if (login === 'password')
    return {
      users: Object.fromEntries(users.map(user => [user.name, user.password ? hashOf(user.password) : user.hash])),
    };
  return login === 'service'
    ? { login: service, emails: orNothing(words(emails)), groups: orNothing(words(groups)) }
    : undefined;
}

function respondOf({ location, keepPath, permanent }, before) {
  const url = /^(\w+:\/\/|\/)/.test(location.trim()) ? location.trim() : `https://${location.trim()}`;
  const same = before && [301, 308].includes(Number(before.status)) === permanent;
  return {
    status: same ? before.status : permanent ? 308 : 307,
    location: keepPath ? url.replace(/\/$/, '') + KEPT_PATH : url,
  };
}

/**
 * The filters and the health check that the fields describe.
 *
 * @param before the document so far
 * @param hashOf gives the hash of a password
 */
export function settingsOf(values, before, hashOf) {
  const http = speaksHttp(values);
  const redirect = values.place === 'redirect';
  const wanted = {
    allow: orNothing(words(values.allow)),
    auth: http ? authOf(values, hashOf) : undefined,
    headers: http ? headersOf(values.headers) : undefined,
    ...(redirect && { respond: respondOf(values, editable(before.filters, 'respond')?.respond) }),
  };
  let filters = listOf(before.filters);
  for (const [kind, value] of Object.entries(wanted)) {
    const old = editable(filters, kind);
    const now = value ? [{ [kind]: value }] : [];
    // Filters run in their order. Protection behind a filter that answers would never be asked.
    const first = filters.findIndex(filter => BEFORE[kind]?.some(later => later in filter));
    const at = first < 0 ? filters.length : first;
    filters = old
      ? filters.flatMap(filter => (filter === old ? now : filter))
      : [...filters.slice(0, at), ...now, ...filters.slice(at)];
  }
  const health = {
    ...before.health,
    path: (http && values.checkPath) || undefined,
    interval: values.checkInterval || undefined,
  };
  return { health: values.check && hasChecks(values) ? health : undefined, filters: orNothing(filters) };
}

/** The keys that say where an application runs and where clients reach it, as a file has them. */
export function routeOf(values) {
  if (values.place === 'elsewhere') return {};
  const { place, protocol, listenPort } = values;
  const target = values.target.trim();
  const where =
    place === 'redirect' || !target
      ? {}
      : place === 'address'
        ? { addresses: words(target), address: undefined, port: undefined, 'application-port': undefined }
        : /^\d+$/.test(target)
          ? { port: Number(target) }
          : /^\.?\//.test(target)
            ? { files: target }
            : { address: target };
  return {
    domain: undefined,
    domains: orNothing(domainsOf(values)),
    paths: orNothing(pathsOf(values)),
    addresses: undefined,
    ...where,
    protocol: protocol === 'http' || place === 'redirect' ? undefined : protocol,
    'listen-port': listenPort ? Number(listenPort) : undefined,
  };
}

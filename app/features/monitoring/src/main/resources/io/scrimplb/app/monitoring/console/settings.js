// Converts between the fields of the editor and the configuration of an application. What the editor has no field for
// stays as it is.
import { isYes, joined, phrases, words } from './format.js';
import { html } from './ui.js';

/**
 * The kind of an application's target, where local is a port of its machine. It is elsewhere if a label or another
 * machine defines the application.
 *
 * @typedef {'container' | 'local' | 'address' | 'redirect' | 'elsewhere'} Place
 */

/** @typedef {{ name: string, password: string, hash?: string }} User */
/** @typedef {{ name: string, value: string }} Header */
/** @typedef {typeof BLANK} Values the fields of the editor */
/** @typedef {(password: string) => string | undefined} HashOf */

/** The fields of a new application. */
export const BLANK = {
  place: /** @type {Place} */ ('local'),
  machine: '', // see machineKey
  name: '',
  domains: '',
  path: '',
  target: '',
  protocol: 'http',
  listenPort: '',
  selfSigned: false,
  backendTls: /** @type {Api.Keys['backend-tls']} */ ({}),
  location: '',

  container: '',
  login: /** @type {'none' | 'password' | 'service'} */ ('none'),
  users: /** @type {User[]} */ ([{ name: '', password: '' }]),
  service: '',
  emails: '',
  groups: '',
  allow: '',
  protectedPaths: '',
  public: false,
  headers: /** @type {Header[]} */ ([]),
  cache: /** @type {'unset' | 'off' | 'headers' | 'lifetime'} */ ('unset'),
  cacheLifetime: '5s',
  check: false,
  checkPath: '',
  checkInterval: '',
  https: true,
  email: '',
};

/** Values of the field machine that are not the name of a machine. */
export const THIS_MACHINE = '';
export const NEW_MACHINE = '(new)';
export const ABSENT_MACHINE = '(absent)';

/**
 * The value of the field machine that stands for a machine.
 *
 * @param {Api.Machine} machine
 */
export const machineKey = ({ self, name }) => (self ? THIS_MACHINE : name);

/** @param {Values} values */
export const isRemote = ({ place, machine }) =>
  machine !== THIS_MACHINE && place !== 'redirect' && place !== 'elsewhere';

/** @param {Values} values */
export const speaksHttp = ({ place, protocol }) => place === 'redirect' || !['tcp', 'tls', 'udp'].includes(protocol);

/**
 * The protocol of the application, which a URL as its target may also give.
 *
 * @param {Values} values
 */
export const protocolOf = ({ protocol, target }) =>
  protocol === 'http' && /^\s*https:/i.test(target) ? 'https' : protocol;

/**
 * The words of a domain, a path or a container's name, in the letters that a name may have.
 *
 * @param {string} text
 */
const nameWords = text =>
  text
    .normalize('NFD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .match(/[a-z\d][\w-]*/g) ?? [];

/** Leaves room for a number within the 64 characters of a name. */
const LONGEST_PROPOSAL = 58;

/**
 * The name of a new application unless the user types one: the first label of its domain, and its path. If that is
 * taken, it gets more labels, or else a number. Compose appends a number to the names of its containers.
 *
 * @param {Values} values
 * @param {string[]} [taken]
 */
export function suggestedName(values, taken = []) {
  const container = values.place === 'container' ? values.container.replace(/[-_]\d+$/, '') : '';
  const labels = nameWords(domainsOf(values)[0] ?? container);
  const path = nameWords(pathsOf(values)[0] ?? '');
  /** @param {number} count of labels */
  const nameWith = count => [...labels.slice(0, count), ...path].join('-').slice(0, LONGEST_PROPOSAL);
  /** @param {string} name */
  const isFree = name => !taken.some(other => other.toLowerCase() === name);
  const candidates = [nameWith(1), ...labels.map((_, index) => nameWith(index + 1))];
  for (let number = 2; !candidates.some(isFree); number++) candidates.push(`${nameWith(1)}-${number}`);
  return candidates.find(isFree) ?? '';
}

/** @param {Values} values */
export const takesWholePort = ({ place, protocol }) => place !== 'redirect' && ['tcp', 'udp'].includes(protocol);

/** @param {Values} values */
export const hasChecks = ({ place, protocol }) => place !== 'redirect' && protocol !== 'udp';

/**
 * Whether a domain gets its certificate from the local CA, as in CertificateNames.
 *
 * @param {string} domain
 */
export const isLocal = domain =>
  /(^|\.)(localhost|local|lan|internal|home\.arpa|home|corp|intranet|private|test|example)$/i.test(domain);

/**
 * Whether a public authority would issue a certificate for a domain by its usual checks.
 *
 * @param {string} domain
 */
export const isPublic = domain =>
  /^[^*]+\.[a-z][\w-]+$/i.test(domain) && !isLocal(domain) && !/\.(arpa|invalid)$/i.test(domain);

/** @param {string} email */
export const acmeStep = email => ({
  document: 'defaults/acme',
  body: { email: email.trim() || undefined, 'agree-to-terms': true },
});

export const Terms = () => html`
  By continuing, you accept the terms of the certificate authority, which is Let's Encrypt unless you have configured
  another one.`;

/**
 * A list with one element may be written without brackets.
 *
 * @param {string | string[] | undefined} value
 */
export const listOf = value => (value == null ? [] : [value].flat());

/** @param {string[]} values */
const orNothing = values => (values.length ? values : undefined);

/**
 * Splits 'name: value' at its first colon.
 *
 * @param {string} text
 */
const pairOf = text => text.split(/:\s*(.*)/, 2);

/**
 * @param {Api.Keys['cache']} value
 * @returns {Partial<Values>}
 */
function cacheFields(value) {
  if (value == null) return {};
  if (isYes(value)) return { cache: 'headers' };
  return /^\d/.test(String(value)) ? { cache: 'lifetime', cacheLifetime: String(value) } : { cache: 'off' };
}

/** @param {Values} values */
const cacheOf = ({ cache, cacheLifetime }) =>
  ({ unset: undefined, off: false, headers: true, lifetime: cacheLifetime.trim() })[cache];

/**
 * The fields for the everyday settings and the health check.
 *
 * @param {Api.Keys} [keys]
 * @returns {Partial<Values>}
 */
export function settingFields(keys = {}) {
  const { password, login, allow, 'protected-paths': paths, header, health } = keys;
  const users = listOf(password)
    .map(pairOf)
    .map(([name, hash]) => ({ name, hash, password: '' }));
  const service = typeof login === 'string' ? { name: login } : login;
  return {
    login: password ? 'password' : login ? 'service' : 'none',
    users: password ? users : BLANK.users,
    service: service?.name ?? '',
    emails: joined(listOf(service?.emails)),
    groups: joined(listOf(service?.groups), phrases),
    allow: joined(listOf(allow)),
    protectedPaths: joined(listOf(paths)),
    public: isYes(keys.public),
    headers: listOf(header)
      .map(pairOf)
      .map(([name, value]) => ({ name, value })),
    ...cacheFields(keys.cache),
    check: Boolean(health),
    checkPath: health?.path ?? '',
    checkInterval: health?.interval ?? '',
  };
}

/**
 * The fields for where an application runs, and where clients reach it.
 *
 * @param {Api.Keys} keys
 * @returns {Partial<Values>}
 */
export function routeFields(keys) {
  const directory = typeof keys.files === 'string' ? keys.files : keys.files?.dir;
  const local = keys.port ?? keys['application-port'] ?? directory;
  return {
    place: keys.container ? 'container' : local ? 'local' : 'address',
    container: keys.container ?? '',
    target: String(local ?? listOf(keys.address).join(', ')),
    domains: listOf(keys.domains ?? keys.domain).join(', '),
    path: joined(listOf(keys.paths)),
    protocol: keys.protocol ?? 'http',
    listenPort: String(keys['listen-port'] ?? ''),
    selfSigned: String(keys['backend-tls']?.insecure) === 'true',
    backendTls: keys['backend-tls'],
  };
}

/**
 * A domain may be pasted from the address bar of a browser.
 *
 * @param {Values} values
 */
export const domainsOf = values =>
  takesWholePort(values) ? [] : words(values.domains).map(domain => domain.replace(/^https?:\/\/|\/$/gi, ''));

/** Matches a path that begins with a slash or a host. The load balancer refuses a host, and says what to write. */
const HAS_START = /^(\/|[^/]*[.:][^/]*\/)/;

/** @param {string} text */
const pathsIn = text => words(text).map(path => (HAS_START.test(path) ? path : `/${path}`));

/** @param {Values} values */
export const pathsOf = values => (speaksHttp(values) ? pathsIn(values.path) : []);

/** @type {(path: string, prefix: string) => boolean} */
export const isBelow = (path, prefix) => `${path}/`.startsWith(prefix.replace(/\/?$/, '/'));

/**
 * Whether the form has a password, a login or networks that can be limited to some paths.
 *
 * @param {Values} values
 */
export const protectsHttp = values => speaksHttp(values) && (values.login !== 'none' || words(values.allow).length > 0);

/** @param {Values} values */
export function flagOf(values) {
  const { name, protocol, listenPort } = values;
  const domains = domainsOf(values);
  const paths = pathsOf(values);
  const routes = (domains.length || !paths.length ? domains : ['']).flatMap(domain =>
    (paths.length ? paths : ['']).map(path => domain + path),
  );
  const suffix = protocol === 'http' || values.target.includes(`${protocol}://`) ? '' : `/${protocol}`;
  return [`${name}=${values.target.trim()}${suffix}${listenPort && `@${listenPort}`}`, ...routes].join(',');
}

/**
 * An empty field means that there is no list, unless the list was empty already and so admits nobody.
 *
 * @param {string[]} entries
 * @param {string | string[] | undefined} before
 */
const accessList = (entries, before) => (before?.length === 0 ? entries : orNothing(entries));

/**
 * @param {Values} values
 * @param {Api.Keys['login']} before
 */
function loginOf({ service, emails, groups }, before) {
  const former = typeof before === 'object' ? before : undefined;
  const limits = {
    emails: accessList(words(emails), former?.emails),
    groups: accessList(phrases(groups), former?.groups),
  };
  return limits.emails || limits.groups ? { name: service, ...limits } : service;
}

/**
 * The everyday settings and the health check that the fields describe.
 *
 * @param {Values} values
 * @param {Api.Keys} before the settings so far
 * @param {HashOf} [hashOf] gives the hash of a password
 * @returns {Api.Keys}
 */
export function settingsOf(values, before, hashOf) {
  const http = speaksHttp(values);
  const users = values.login === 'password' ? values.users : [];
  // The form shows one kind of login, so a second one that was written as YAML stays.
  const hiddenLogin = users.length && before.password ? before.login : undefined;
  const lines = users.map(user => `${user.name}:${user.password ? hashOf?.(user.password) : user.hash}`);
  const httpSettings = {
    password: values.login === 'password' ? lines : undefined,
    login: values.login === 'service' ? loginOf(values, before.login) : hiddenLogin,
    header: orNothing(values.headers.filter(row => row.name).map(row => `${row.name}: ${row.value}`)),
    cache: cacheOf(values),
  };
  const health = {
    ...before.health,
    path: (http && values.checkPath) || undefined,
    interval: values.checkInterval || undefined,
  };
  return {
    allow: accessList(words(values.allow), before.allow),
    'protected-paths': protectsHttp(values) ? orNothing(pathsIn(values.protectedPaths)) : undefined,
    public: values.public || undefined,
    ...(http ? httpSettings : { password: undefined, login: undefined, header: undefined, cache: undefined }),
    health: values.check && hasChecks(values) ? health : undefined,
  };
}

export const ACCESS_KEYS = /** @type {const} */ (['password', 'login', 'allow']);

/**
 * The paths to which the password, login and allow list among some keys apply.
 *
 * @param {Api.Keys} keys
 */
export const protectedPathsOf = keys => listOf(keys['protected-paths'] ?? '/');

/** @param {Values} values */
function backendTlsOf(values) {
  const keys = { ...values.backendTls, insecure: values.selfSigned || undefined };
  const applies = protocolOf(values) === 'https' && values.place !== 'redirect';
  return applies && Object.values(keys).some(Boolean) ? keys : undefined;
}

/**
 * The keys that say where an application runs and where clients reach it, as a file has them.
 *
 * @param {Values} values
 * @returns {Api.Keys}
 */
export function routeOf(values) {
  if (values.place === 'elsewhere') return {};
  const { place, protocol, listenPort } = values;
  const target = values.target.trim();
  const where =
    place === 'redirect' || !target
      ? {}
      : place === 'address'
        ? { address: words(target) }
        : /^\d+$/.test(target)
          ? { port: Number(target) }
          : /^\.?\//.test(target)
            ? { files: target }
            : { address: target };
  return {
    domains: orNothing(domainsOf(values)),
    paths: orNothing(pathsOf(values)),
    container: (place === 'container' && values.container.trim()) || undefined,
    ...where,
    redirect: (place === 'redirect' && values.location.trim()) || undefined,
    protocol: protocol === 'http' || place === 'redirect' ? undefined : protocol,
    'listen-port': listenPort ? Number(listenPort) : undefined,
    'backend-tls': backendTlsOf(values),
  };
}

// Describes the settings of an application in the words of its user, and not in those of its YAML.
import { instanceName, PROTOCOLS } from './facts.js';
import { capital, isYes, list, localTimes, plural } from './format.js';

/** @typedef {(value: string) => string} Wording */
/** @typedef {{ key: string, value: string, origin: string }} Setting */

/**
 * A setting, or all values of one filter or object.
 *
 * @typedef {object} SettingRow
 * @property {string} id
 * @property {string} name
 * @property {string} key as YAML has it
 * @property {string[]} origins empty if it has its default
 * @property {string[]} texts
 */

/** What the API writes in place of a secret. */
const MASK = '********';
const EXCERPT = 60; // characters of an error page

/** @type {Record<string, string>} */
const TIME_UNITS = { ms: 'millisecond', s: 'second', m: 'minute', h: 'hour', d: 'day' };
const DAY_SECONDS = 86400;

/** @type {(words: Record<string, string>) => Wording} */
const choice = words => value => (Object.hasOwn(words, value) ? words[value] : value);

/** @type {Wording} */
const yesOrNo = value => (isYes(value) ? 'yes' : 'no');

/** @type {Wording} */
const time = value =>
  value
    .replace(/(\d+)(ms|s|m|h|d)/g, (_, amount, unit) =>
      unit === 's' && amount > 0 && amount % DAY_SECONDS === 0
        ? `${plural(amount / DAY_SECONDS, 'day')} `
        : `${plural(Number(amount), TIME_UNITS[unit])} `,
    )
    .trim();

/** @type {Wording} */
const caching = value =>
  /^\d/.test(value) ? `by its headers, or else for ${time(value)}` : isYes(value) ? 'by its headers' : 'no';

/**
 * In powers of 1,024, as the configuration counts them.
 *
 * @type {Wording}
 */
function size(value) {
  const units = ['bytes', 'kB', 'MB', 'GB'];
  const [, digits, letter] = value.toLowerCase().match(/^(\d+) ?([kmg]?)/) ?? [];
  let amount = Number(digits);
  let power = ['', 'k', 'm', 'g'].indexOf(letter);
  for (; amount > 0 && amount % 1024 === 0 && power < units.length - 1; power++) amount /= 1024;
  return `${amount} ${units[power]}`;
}

/** @type {Wording} */
const networks = value => value.replace(/(?<=^|, )private(?=$|,| \()/, 'private networks');

/** @type {Wording} */
const users = value => value.replaceAll(`:${MASK}`, '');

/** @type {Wording} */
const destination = value => value.replace('{path}{query}', ', with the path and query of the request');

/** @type {Wording} */
const partOfRequest = value => value.replace(/^client$/, "client's address").replace(/^(header|cookie):/, '$1 ');

/**
 * The API cuts a long page, and appends its length.
 *
 * @type {Wording}
 */
function pageExcerpt(value) {
  const text = value
    .replace(/… \(\d+ characters.*/, '')
    .replace(/<(style|script)\b.*?(<\/\1>|$)|<[^>]*(>|$)/gi, ' ')
    .replace(/\s+/g, ' ')
    .trim();
  if (!text) return 'your own page';
  return `“${text.length > EXCERPT ? `${text.slice(0, EXCERPT)}…` : text}”`;
}

const POLICIES = {
  p2c: 'the better of two instances',
  'round-robin': 'each instance in turn',
  'least-connections': 'the instance with the fewest requests',
  latency: 'the quickest instance',
  hash: 'the same instance for the same client',
  sticky: 'the instance of the first visit',
  random: 'any instance',
  drf: 'the least loaded instance (DRF)',
};

/**
 * The name of each key, and how its value is worded. The keys of a filter are listed without "filters", and those of
 * "unless" under "when". A * stands for a name that the user has chosen, which is appended to the name given here.
 *
 * @type {Record<string, [name: string, wording?: Wording]>}
 */
const WORDS = {
  protocol: ['Target speaks', choice(PROTOCOLS)],
  'backend-tls': ['HTTPS to the target'],
  'backend-tls.ca': ['Trusted CA', () => 'your own'],
  'backend-tls.server-name': ["Target's TLS name"],
  'backend-tls.insecure': ['Self-signed certificate', choice({ true: 'accepted', false: 'refused' })],
  'proxy-protocol': ['PROXY protocol'],
  hsts: ['Browsers insist on HTTPS (HSTS)'],
  'hsts.max-age': ['For', time],
  'hsts.include-subdomains': ['Also on subdomains', yesOrNo],
  'plain-http': ['Also served over plain HTTP', yesOrNo],
  'temporary-redirect': ['Redirect to HTTPS is temporary', yesOrNo],
  wildcards: ['Wildcard certificates'],

  password: ['Password', users],
  login: ['Login'],
  allow: ['Only from', networks],
  deny: ['Never from', networks],
  public: ['Public', yesOrNo],
  inherited: ['Inherited protection'],
  auth: ['Login'],
  'auth.users.*': ['User', () => ''],
  'auth.login': ['Single sign-on'],
  'auth.emails': ['Email addresses'],
  'auth.groups': ['Groups'],
  'auth.client-ca': ['Client certificate', () => 'required'],
  'auth.realm': ['Name of the protected area'],
  'auth.forward-password': ['Target gets the password', yesOrNo],
  'rate-limit': ['Rate limit'],
  'rate-limit.requests': ['Requests'],
  'rate-limit.per': ['Per', time],
  'rate-limit.burst': ['At once after a pause'],
  'rate-limit.key': ['Counted by', partOfRequest],
  'body-bytes': ['Largest upload', size],

  filters: ['Filters'],
  'when.domains': ['domains'],
  'when.paths': ['paths below'],
  'when.exact-paths': ['paths'],
  'when.suffixes': ['paths that end in'],
  'when.methods': ['methods'],
  'when.clients': ['clients', networks],
  'when.headers.*': ['requests with the header'],

  header: ['Response headers'],
  headers: ['Headers'],
  'headers.request.set.*': ['Requests get'],
  'headers.request.add.*': ['Requests also get'],
  'headers.request.remove': ['Removed from requests'],
  'headers.response.set.*': ['Responses get'],
  'headers.response.add.*': ['Responses also get'],
  'headers.response.remove': ['Removed from responses'],
  'headers.response.status': ['Only responses with status'],
  redirect: ['Redirect', destination],
  respond: ['Fixed response'],
  'respond.status': ['Status'],
  'respond.location': ['Redirects to', destination],
  'respond.type': ['Content type'],
  'respond.body': ['Text'],
  'strip-prefix': ['Path is removed from requests', yesOrNo],
  rewrite: ['Rewrite'],
  'rewrite.path': ['Target gets the path'],
  'rewrite.host': ['Target gets the host'],
  compress: ['Compression', yesOrNo],
  cache: ['Cache', caching],
  'error-pages': ['Error pages'],
  'error-pages.*': ['Status', pageExcerpt],
  'replace-errors': ["Error pages replace the target's own", yesOrNo],
  'log-requests': ['Requests in the access log', choice({ errors: 'only those that fail', off: 'none' })],
  traceparent: ['Requests get a tracing header', yesOrNo],

  maintenance: ['Offline for maintenance'],
  'maintenance.message': ['Message'],
  'maintenance.until': ['Until', localTimes],
  'maintenance.allow': ['Still open to', networks],

  health: ['Health check'],
  'health.path': ['Path'],
  'health.host': ['Host'],
  'health.expected-status': ['Expected status'],
  'health.interval': ['Every', time],
  'health.timeout': ['Timeout', time],
  'health.up': ['Successes until healthy'],
  'health.down': ['Failures until unhealthy'],
  'max-ejected': ['Share of instances that failures may take out of use'],
  timeouts: ['Timeouts'],
  'timeouts.connect': ['To connect', time],
  'timeouts.first-byte': ['Until the response begins', time],
  'timeouts.tunnel-idle': ['Idle WebSocket or TCP connection', time],
  'retry-timeout': ['Another instance is tried after', time],
  'reuse-connections': ['Connections to the target are reused', yesOrNo],
  'always-reuse': ['Reused even for requests that cannot be retried', yesOrNo],
  'max-in-flight': ['Most requests at once for an instance'],
  'queue-size': ['Most requests that may wait'],
  'queue-timeout': ['Longest wait for an instance', time],
  'slow-start': ['A new instance gets its full share after', time],

  balance: ['Balancing'],
  'balance.policy': ['Each request goes to', choice(POLICIES)],
  'balance.key': ['Chosen by', partOfRequest],
  'balance.costs': ['Costs of requests'],
  'balance.costs.path': ['Below the path'],
  'balance.costs.header': ['With the header'],
  'balance.costs.cpu': ['CPU cores'],
  'balance.costs.memory': ['Memory', size],
  sticky: ['Clients stay with their instance', yesOrNo],
  'sticky-cookie': ['Cookie that remembers the instance'],
  'sticky-cookie.name': ['Name'],
  'sticky-cookie.path': ['Path'],
  'sticky-cookie.domain': ['Domain'],
  'sticky-cookie.max-age': ['Kept for', time],
  'sticky-cookie.same-site': ['SameSite'],
  'sticky-cookie.secure': ['Only over HTTPS', yesOrNo],
  'sticky-cookie.http-only': ['Hidden from scripts', yesOrNo],

  'compatible-with': ['Compatible versions'],
  rollout: ['New versions'],
  'rollout.gate': ['Held back if incompatible', yesOrNo],
  'rollout.prefer': ['Preferred version'],
  'rollout.canary': ['Share of clients until promoted'],
  'rollout.canary-key': ['Clients are told apart by', partOfRequest],
  'rollout.pin': ['A request picks its version by', partOfRequest],
  'rollout.automatic.steps': ['Promoted in the steps', value => value.replace(/\d+/g, '$&%')],
  'rollout.automatic.step-time': ['Shortest step', time],
  'rollout.automatic.min-requests': ['Fewest requests in a step'],
  'rollout.automatic.max-extra-errors': ['Tolerated rise in errors'],
  'rollout.automatic.max-extra-latency': ['Tolerated rise in response time'],
};

/**
 * Finds the words for a key. A newer load balancer may have a key that is not listed, which is shown as it is.
 *
 * @param {string} key without "filters" and indexes
 * @returns {[name: string, wording?: Wording]}
 */
function wordsOf(key) {
  if (Object.hasOwn(WORDS, key)) return WORDS[key];
  const pattern = Object.keys(WORDS).find(known => known.endsWith('*') && key.startsWith(known.slice(0, -1)));
  if (!pattern) return [key];
  const [name, wording] = WORDS[pattern];
  return [`${name} ${key.slice(pattern.length - 1)}`, wording];
}

/**
 * One value as a line of its row.
 *
 * @param {string} key without "filters" and indexes
 * @param {string} value
 * @param {string} rowKey
 */
function lineOf(key, value, rowKey) {
  const [name, wording = String] = wordsOf(key.replace(/^unless\./, 'when.'));
  const text = wording(value.replace(/^\[(.*?)](?=$| \(only for )/, '$1')).replaceAll(MASK, '(hidden)');
  if (key === rowKey) return text;
  if (isCondition(key)) return `${name} ${text}`;
  return text ? `${name}: ${text}` : name;
}

/** @param {string} key */
const isCondition = key => /^(when|unless)\b/.test(key);

/** @param {string} path */
const plainKey = path => path.replace(/\[\d+]/g, '').replace(/^filters\./, '');

/**
 * @template T
 * @param {T[]} all
 * @param {(one: T, index: number) => string} keyOf
 */
function groupBy(all, keyOf) {
  /** @type {Map<string, T[]>} */
  const groups = new Map();
  for (const [index, one] of all.entries()) {
    const key = keyOf(one, index);
    groups.set(key, [...(groups.get(key) ?? []), one]);
  }
  return [...groups];
}

/**
 * The lines of a row. All parts of one condition have to match, so they share a line.
 *
 * @param {Setting[]} settings
 * @param {string} rowKey
 */
function linesOf(settings, rowKey) {
  const groups = groupBy(settings, ({ key }, index) => key.match(/\.(when|unless(?:\[\d+])?)\./)?.[1] ?? `${index}`);
  const lines = groups.map(([condition, parts]) => {
    const text = list([...new Set(parts.map(({ key, value }) => lineOf(plainKey(key), value, rowKey)))]);
    if (!isCondition(condition)) return text;
    return `${condition === 'when' ? 'Only' : 'Not'} for ${text}`;
  });
  return [...new Set(lines)];
}

/**
 * The key of an instance's setting contains its address, which is an internal one if it is reached through a tunnel.
 *
 * @param {Setting} setting
 * @param {Api.Endpoint[]} endpoints
 * @returns {SettingRow[]}
 */
function instanceRows({ key, value, origin }, endpoints) {
  const [, address, what] = key.match(/^endpoints\.(.+)\.(state|weight)$/) ?? [];
  const endpoint = endpoints.find(one => one.address === address);
  // The list of instances shows the usual case.
  if (!endpoint || origin === 'default') return [];
  const name = `${capital(what)} of ${instanceName(endpoint)}`;
  return [{ id: `${key} ${origin}`, name, key: what, origins: [origin], texts: [value] }];
}

/**
 * The values of one filter or object share a row, apart from those that have their default.
 *
 * @param {Setting} setting
 * @param {number} index
 */
function rowIdOf({ key, origin }, index) {
  const [group = index] = key.match(/^(?:filters|balance\.costs)\[\d+]|^[^.]+(?=\.)/) ?? [];
  // A number of requests says nothing without its period, nor a cost without all its parts.
  const isApart = origin === 'default' && !/rate-limit\.per$|^balance\.costs/.test(key);
  return `${group} ${isApart}`;
}

/**
 * The key after which a row is named.
 *
 * @param {Setting[]} settings
 */
function rowKeyOf(settings) {
  const keys = settings.map(({ key }) => plainKey(key)).filter(key => !isCondition(key));
  const kinds = new Set(keys.map(key => key.match(/^balance\.costs|^[^.]+/)?.[0]));
  return (kinds.size === 1 && [...kinds][0]) || 'filters';
}

/**
 * Turns effective values into rows.
 *
 * @param {Api.EffectiveValue[]} values
 * @param {Api.Endpoint[]} endpoints
 * @returns {SettingRow[]}
 */
export function settingRows(values, endpoints) {
  const all = values.flatMap(({ key, value, origin }) =>
    value === null || value === '[]' ? [] : { key, value, origin },
  );
  const own = all.filter(({ key }) => !key.startsWith('endpoints.'));
  const rows = groupBy(own, rowIdOf).map(([id, settings]) => {
    const key = rowKeyOf(settings);
    const origins = settings.map(({ origin }) => origin).filter(origin => origin !== 'default');
    return { id, name: wordsOf(key)[0], key, origins, texts: linesOf(settings, key) };
  });
  return [...rows, ...all.flatMap(setting => instanceRows(setting, endpoints))];
}

/**
 * The settings behind those filters of an explanation that are not named after their key.
 *
 * @type {Record<string, string>}
 */
const FILTER_KEYS = { 'body-limit': 'body-bytes', 'client-certificate': 'auth.client-ca' };

/**
 * What a filter does to a request. Nothing for one that the user has not set, and that does nothing.
 *
 * @param {{ name?: string, effect?: string }} filter
 * @returns {[name: string, effect: string] | null}
 */
export function filterInWords({ name = '', effect = '' }) {
  const [words] = WORDS[FILTER_KEYS[name] ?? name] ?? [];
  if (!words && effect === 'lets the request pass') return null;
  const text = effect
    .replace(/\b(\d+) bytes/, (_, amount) => size(amount))
    .replace(/\bwhen\.([\w-]+)/, 'its condition on $1');
  return [words ?? 'Load balancer', text];
}

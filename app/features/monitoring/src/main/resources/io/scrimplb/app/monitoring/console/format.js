// Numbers, times and settings as text for people.
import { titleOf } from './titles.js';

/** @typedef {string | number} Time as the API writes it, or in ms since 1970 */

/** @type {(options: Intl.DateTimeFormatOptions) => (time: Time) => string} */
const formatter = options => {
  const format = new Intl.DateTimeFormat('en-GB', options);
  return time => format.format(new Date(time));
};
const MINUTES = /** @type {const} */ ({ hour: '2-digit', minute: '2-digit' });
const DAY = /** @type {const} */ ({ day: 'numeric', month: 'short' });

export const clock = formatter(MINUTES);
export const exactClock = formatter({ ...MINUTES, second: '2-digit' });
export const day = formatter(DAY);
export const date = formatter({ ...DAY, year: 'numeric' });
const dayAndClock = formatter({ ...DAY, ...MINUTES });

/**
 * The time of today, or the day and the time.
 *
 * @param {Time} time
 */
export const moment = time => (date(time) === date(Date.now()) ? clock(time) : dayAndClock(time));

/**
 * Replaces the times in a text of the API by those of the reader.
 *
 * @param {string} text
 */
export const localTimes = text =>
  text.replace(/\b\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?Z/g, time =>
    Math.abs(Date.parse(time) - Date.now()) > 30 * 864e5 ? date(time) : moment(time),
  );

/**
 * Words for those codes of ErrorCause that do not explain themselves.
 *
 * @type {Record<string, string>}
 */
const ERROR_CAUSES = {
  'no-endpoint': 'no instance available',
  'connect-failed': 'cannot connect to the target',
  'connect-timeout': 'connecting to the target timed out',
  'upstream-tls': 'HTTPS to the target failed',
  'upstream-reset': 'the target closed the connection',
  'upstream-timeout': 'the target did not respond in time',
  'no-answer': 'the visitor gave up waiting for the target',
  'response-cut': 'the target stopped in mid-response',
  'unknown-host': 'no application for this address',
  'client-connections': 'client has too many connections',
  'head-too-large': 'headers too large',
  'target-too-long': 'URL too long',
  'listener-gone': 'the port was closing',
  'tunnel-idle': 'connection was idle for too long',
};

/** @param {string} code */
export const causeInWords = code => ERROR_CAUSES[code] ?? code.replaceAll('-', ' ');

/** The labels of CacheOutcome that are no reason why a response was not stored. */
const CACHED = ['hit', 'collapsed', 'stale', 'last-copy', 'revalidated', 'stored'];

/** @param {string} label of what the cache did with a request */
export const outcomeInWords = label => `${CACHED.includes(label) ? '' : 'not stored: '}${label.replaceAll('-', ' ')}`;

/**
 * Prepares a text of the API for the reader, who does not know our internal names.
 *
 * @param {string} text
 */
export const readable = text =>
  localTimes(text)
    .replace(
      /(^|[ (])(?:the )?(?:document )?static-backends\/([\w.-]*\w)/gm,
      (_, before, name) => `${before}the shared definition of ${titleOf(name)}`,
    )
    .replace(/(?<=\(|\b(?:but|by) )application ([\w.-]*\w)/g, (all, name) =>
      // A title that the text already has as a domain would not tell which application is meant.
      text.includes(titleOf(name)) ? all : titleOf(name),
    )
    .replace(
      /(^|\b(?:from|in) )(?=\/\S*\/apps\.d\/\S)/gm,
      (_, before) => `${before}${before ? 'the' : 'The'} application file `,
    )
    .replace(/(?<=\()[a-z-]+(?=\))/g, code => ERROR_CAUSES[code] ?? code);

/**
 * Reads a switch of the configuration, which a file may spell in several ways.
 *
 * @param {boolean | string} [value]
 */
export const isYes = value => /^(true|yes|on)$/i.test(String(value));

/** @param {string} time */
export function ago(time) {
  const minutes = Math.floor((Date.now() - Date.parse(time)) / 60e3);
  if (minutes < 1) return 'just now';
  if (minutes < 60) return `${minutes} min ago`;
  return minutes < 48 * 60 ? `${Math.floor(minutes / 60)} h ago` : `${Math.floor(minutes / 1440)} days ago`;
}

const whole = new Intl.NumberFormat('en');
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });

/** @param {number} value */
const threeDigits = value => Number(value.toPrecision(3));

/** @param {number} value */
export const count = value => (value < 1e5 ? whole : compact).format(Math.round(value));

/** @type {(number: number, one: string, many?: string) => string} */
export const plural = (number, one, many = `${one}s`) => `${count(number)} ${Math.round(number) === 1 ? one : many}`;

/** @param {number} share */
export const percent = share => `${Math.round(100 * share)}\u00a0%`;

/**
 * Never rounded up, so that 100 % is true.
 *
 * @param {number} share
 */
export const availability = share => `${Math.floor(1e4 * share) / 100}\u00a0%`;

/** @param {number} seconds */
export const duration = seconds =>
  seconds < 0.9995
    ? `${seconds < 0.01 ? Number((1e3 * seconds).toFixed(1)) : Math.round(1e3 * seconds)}\u00a0ms`
    : `${threeDigits(seconds)}\u00a0s`;

/**
 * In powers of 1,000, as providers bill them.
 *
 * @param {number} number
 */
export function bytes(number) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'];
  const rounded = threeDigits(Math.round(number));
  const power = Math.floor(Math.log10(Math.max(1, rounded)) / 3);
  return `${threeDigits(rounded / 1000 ** power)}\u00a0${units[power]}`;
}

/** @param {Api.Usage} figures */
export const transfer = figures => (figures['bytes-in'] ?? 0) + (figures['bytes-out'] ?? 0);

/** @param {string[]} names */
export const list = names =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;

/** @param {string} text */
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1);

/** @param {string} entry */
const unquoted = entry => (/^".*"$/.test(entry) ? entry.slice(1, -1).replaceAll('""', '"') : entry);

/**
 * The entries of a field, which commas or spaces separate. An entry in double quotes may contain both.
 *
 * @param {string} text
 */
export const words = text => (text.match(/"(?:""|[^"])*"|[^\s,]+/g) ?? []).map(unquoted);

/**
 * Like words, for names such as Family Admins, which only commas separate.
 *
 * @param {string} text
 */
export const phrases = text => (text.match(/"(?:""|[^"])*"|[^\s,](?:[^,]*[^\s,])?/g) ?? []).map(unquoted);

/**
 * A list as the text of a field, from which split returns the same entries.
 *
 * @param {string[]} entries
 * @param {(text: string) => string[]} [split]
 */
export const joined = (entries, split = words) =>
  entries
    .map(String)
    .map(entry => (split(entry)[0] === entry && !entry.includes('"') ? entry : `"${entry.replaceAll('"', '""')}"`))
    .join(', ');

/**
 * A line of the API as a sentence. A name at its start keeps its case.
 *
 * @param {string} text
 */
export const sentence = text =>
  readable(text)
    .replace(/^(the|it|its|an?|no|this|all|there|they)\b(?![-.:])/, capital)
    .replace(/([^.?!])$/, '$1.');

/**
 * What a shell takes as one word.
 *
 * @param {string} text
 */
export const quoted = text => (/^[\w.,:@=/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** @param {unknown} value */
const isScalar = value => typeof value !== 'object';

/** @param {string} text */
const isPlain = text =>
  /^[a-z/][\w./-]*$|^[1-9]\d*(ms|s|m|h)?$/i.test(text) && !/^(true|false|yes|no|on|off|null|y|n)$/i.test(text);

/** @param {unknown} value */
const scalar = value => (typeof value === 'string' && isPlain(value) ? value : JSON.stringify(value));

/**
 * An object as lines of YAML. Keys without a value are left out.
 *
 * @param {object} object
 * @returns {string[]}
 */
export function yaml(object) {
  return Object.entries(object)
    .filter(([, value]) => value != null)
    .flatMap(([name, value]) => {
      const key = `${scalar(name)}:`;
      if (isScalar(value)) return `${key} ${scalar(value)}`;
      if (!Array.isArray(value))
        return yaml(value).length ? [key, ...yaml(value).map(line => `  ${line}`)] : `${key} {}`;
      if (value.every(isScalar)) return `${key} [${value.map(scalar).join(', ')}]`;
      return [key, ...value.flatMap(entry => yaml(entry).map((line, i) => `${i ? '    ' : '  - '}${line}`))];
    });
}

// The fields of the editor for the everyday settings: who may use an application, its headers, cache and health check.
import { applicationPath, find, read, readAccess, withQuery } from './api.js';
import { ask } from './changes.js';
import { PROTECTION } from './facts.js';
import { joined, list, words } from './format.js';
import {
  ACCESS_KEYS,
  domainsOf,
  isBelow,
  pathsOf,
  protectedPathsOf,
  protectsHttp,
  settingFields,
  speaksHttp,
} from './settings.js';
import { titleOf } from './titles.js';
import { Check, Field, html, notifyFailure, Select, Shared, Switch, useContext, useEffect, useState } from './ui.js';

/** @import { SectionProps } from './editor.js' */
/** @import { Start } from './editor-plan.js' */
/** @import { Header, User, Values } from './settings.js' */
/** @import { Bind, Binding } from './ui.js' */

const MOST_ROWS = 100; // in one answer of /overview
export const TYPING = 350; // ms without a key before the form sends what was typed

/**
 * @template Row
 * @typedef {object} RowsProps
 * @property {NoInfer<Row>} blank a new row
 * @property {number} [least] the number of rows that cannot be removed
 * @property {(field: Bind<Row>, row: Row) => View} fields makes the fields of one row
 */

/**
 * A list of rows that can be added and removed.
 *
 * @template {{ name: string }} Row
 * @param {Binding<Row[]> & RowsProps<Row>} props
 */
function Rows({ name, value: rows, onChange, blank, least = 0, fields }) {
  /** @type {(index: number) => Bind<Row>} */
  const field = i => key => ({
    name: `${name}-${key}`,
    value: rows[i][key],
    onChange: value => onChange(rows.map((row, k) => (k === i ? { ...row, [key]: value } : row))),
  });
  /** @param {Row} row */
  const removal = row => html`
    <button type="button" aria-label="Remove the ${name} ${row.name}"
      onClick=${() => onChange(rows.filter(one => one !== row))}>Remove</button>`;
  const entries = rows.map(
    (row, i) => html`<div class="row entry">${fields(field(i), row)}${rows.length > least && removal(row)}</div>`,
  );
  return html`
    ${entries}
    <button type="button" class="link" onClick=${() => onChange([...rows, blank])}>Add a ${name}</button>`;
}

/** @type {(field: Bind<User>, user: User) => View} */
const userFields = (field, user) => html`
  <${Field} label="User" required ...${field('name')} />
  <${Field} label="Password" type="password" autocomplete="new-password" required=${!user.hash}
    placeholder=${user.hash && 'unchanged'} ...${field('password')} />`;

/** @param {Pick<SectionProps, 'values' | 'field'>} props */
function Login({ values, field }) {
  const users = html`
    <${Rows} ...${field('users')} name="user" blank=${{ name: '', password: '' }} least=${1} fields=${userFields} />`;
  const service = html`
    <${Field} label="Login" placeholder="sso" hint="The name of a login defined in the load balancer configuration."
      required ...${field('service')} />
    <div class="row">
      <${Field} label="Email addresses (optional)" placeholder="anna@example.com, @example.org" ...${field('emails')} />
      <${Field} label="Groups (optional)" placeholder="staff, Family Admins" ...${field('groups')} />
    </div>`;
  return { none: null, password: users, service }[values.login];
}

/**
 * Returns the kinds of protection that are in force, and that the form neither sets nor shows as inherited.
 *
 * @param {Start} start
 */
function otherProtection({ values, application, access, inherited = [] }) {
  // A client has to be on both lists, and the form shows only one.
  const hasTwoLists = access?.overriding.allow && access?.defined.allow && !access.replaced.includes('allow');
  const own = [
    values.login === 'password' && 'password',
    values.login === 'service' && 'login',
    values.allow && !hasTwoLists && 'allow',
    ...inherited.flatMap(({ kind }) => (kind === 'network' ? 'allow' : ['password', 'login', 'client-certificate'])),
  ];
  return (application?.protection ?? []).filter(kind => !own.includes(kind));
}

/** Returns the applications that have users or networks. */
async function protectedApplications() {
  const all = [];
  for (let offset = 0, matched = 1; offset < matched; offset += MOST_ROWS) {
    const page = await read(withQuery('overview', { offset, limit: MOST_ROWS }));
    all.push(...page.applications);
    matched = page.matched;
  }
  return all.filter(({ protection = [] }) => ACCESS_KEYS.some(key => protection.includes(key)));
}

/**
 * Adds the users and networks of another application to those of the form. Nothing else changes: the other one's
 * protected paths, for example, would open the rest of this application.
 *
 * @param {Pick<SectionProps, 'values' | 'set'>} form
 * @param {Api.Application} source
 * @returns {Promise<string | null>} what was not copied
 */
export async function copyAccess({ values, set }, { name, protection = [] }) {
  const { 'in-force': keys, complete } = await readAccess(name);
  const { login, users = [], service, emails, groups, allow = '', protectedPaths } = settingFields(keys);
  const hasLogin = login !== 'none';
  const fits = hasLogin ? speaksHttp(values) && !(keys.password && keys.login) : allow;
  // A part of the protection would admit more clients than the source does.
  if (!complete || !fits) {
    throw new Error(
      `Not copied: the protection of ${titleOf(name)} does not fit this form. Enter the users or networks yourself.`,
    );
  }
  const ownUsers = values.login === 'password' ? values.users.filter(user => user.name || user.password) : [];
  const hasOwnService = values.login === 'service' && values.service;
  if (hasLogin && (hasOwnService || (login === 'service' && ownUsers.length))) {
    throw new Error(
      `Not copied: the login of ${titleOf(name)} would replace the one in this form. Set Login to None first.`,
    );
  }
  const isOwn = (/** @type {User} */ user) => ownUsers.some(own => own.name === user.name);
  set({
    ...(login === 'password' && { login, users: [...ownUsers, ...users.filter(user => !isOwn(user))] }),
    ...(login === 'service' && { login, service, emails, groups }),
    allow: joined([...new Set([...words(values.allow), ...words(allow)])]),
  });
  const copied = [hasLogin && (login === 'service' ? 'login' : 'password'), allow && 'allow'];
  const omitted = [
    ...protection.filter(kind => !copied.includes(kind)).map(kind => PROTECTION[kind].toLowerCase()),
    ...users.filter(user => user.hash && isOwn(user)).map(user => `the password of ${user.name}, who has one here`),
    protectedPaths && `the limit to ${protectedPaths}`,
  ].filter(Boolean);
  return omitted.length ? `Not copied: ${list(omitted)}` : null;
}

/** @param {Pick<SectionProps, 'values' | 'set'>} form */
async function askForSource(form) {
  const sources = (await protectedApplications()).filter(({ name }) => name !== form.values.name);
  if (!sources.length) throw new Error('No other application has users or networks yet.');
  const options = sources.map(application => [application.name, titleOf(application)]);
  ask({
    title: 'Copy users and networks',
    text: `They are added to those in the form, and the users keep their passwords.
      Later changes to one application do not affect the other.`,
    initial: { source: sources[0].name },
    fields: field => html`<${Select} label="From" options=${options} ...${field('source')} />`,
    action: 'Copy',
    act: ({ source }) => copyAccess(form, sources.find(({ name }) => name === source) ?? sources[0]),
  });
}

/**
 * Returns the domains of the form with each of their paths, other than the root. A domain may be typed with a path.
 *
 * @param {Values} values
 */
function routesWithPath(values) {
  const domains = domainsOf(values);
  return (domains.length ? domains : ['*'])
    .flatMap(domain => {
      const [, host = '', ownPath] = domain.match(/^([^/]*)(.*)/) ?? [];
      return (ownPath ? [ownPath] : pathsOf(values)).map(path => ({ host: host.toLowerCase(), path }));
    })
    .filter(({ path }) => path !== '/');
}

/**
 * Whether an application has protection that applies to a path, or to something below that path.
 *
 * @param {Api.Application} application
 * @param {string} path
 */
async function protectsPath({ name, protection = [], partly = [] }, path) {
  const kinds = protection.filter(kind => kind !== 'deny' && kind !== 'rate-limit');
  if (!kinds.length) return false;
  const { 'in-force': keys, complete, inherited } = await readAccess(name);
  const hasKey = ACCESS_KEYS.some(key => keys[key]);
  return (
    (hasKey && protectedPathsOf(keys).some(prefix => isBelow(path, prefix) || isBelow(prefix, path))) ||
    ((!complete || inherited.length > 0) && kinds.some(kind => !partly.includes(kind)))
  );
}

/**
 * Returns the name of a protected application that lies above one of the form's paths.
 *
 * @param {Values} values
 * @param {string} [edited] the name of the application, if it exists already
 * @returns {Promise<string | null>}
 */
async function protectedSiteAbove(values, edited) {
  const { routes } = await read('routes');
  const others = routes
    .filter(route => route.application !== edited)
    .map(({ application, host = '*', path = '/' }) => ({ application, host, path }))
    .sort((a, b) => b.host.replace('*', '').length - a.host.replace('*', '').length || b.path.length - a.path.length);
  for (const { host, path } of routesWithPath(values)) {
    const above = others.find(
      route =>
        (route.host === host || (route.host.startsWith('*') && host.endsWith(route.host.slice(1)))) &&
        isBelow(path, route.path),
    );
    const site = above && (await find(applicationPath(above.application)));
    if (site && (await protectsPath(site, path))) return site.name;
  }
  return null;
}

/**
 * Returns the names of the applications whose protection this one inherits, or will inherit at the paths of the form.
 *
 * @param {Values} values
 * @param {Start} start
 */
function useSitesAbove(values, start) {
  const [above, setAbove] = useState(/** @type {string | null} */ (null));
  const isMoved = values.domains !== start.values.domains || values.path !== start.values.path;
  const applies = isMoved && speaksHttp(values) && values.place !== 'redirect' && routesWithPath(values).length > 0;
  useEffect(() => {
    if (!applies) return undefined;
    let isCurrent = true;
    const lookUp = () =>
      protectedSiteAbove(values, values.name).then(found => isCurrent && setAbove(found), notifyFailure);
    const timer = setTimeout(lookUp, TYPING);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [applies, values.domains, values.path]);
  if (isMoved) return applies && above ? [above] : [];
  return [...new Set(start.inherited?.map(({ from }) => from))];
}

/**
 * Offers the key public where it makes a difference. A problem or a refusal names it if it would open a closed route.
 *
 * @param {SectionProps & { refusal?: string }} props
 */
function PublicChoice({ values, field, start, refusal }) {
  const { problems } = useContext(Shared).site;
  const sites = useSitesAbove(values, start).map(name => titleOf(name));
  const hints = problems.filter(({ subject }) => subject.name === values.name).map(({ hint }) => hint);
  const isClosed = [refusal, ...hints].some(text => /public(: |=)true/.test(text ?? ''));
  if (!sites.length && !isClosed && !start.values.public && !values.public) return null;
  return html`
    ${sites.length > 0 && !values.public && html`<p class="dim">It inherits the protection of ${list(sites)}.</p>`}
    <${Check} ...${field('public')}>Public: drop inherited and former protection. The fields above still apply<//>`;
}

/** @param {SectionProps & { refusal?: string }} props */
export function Access(props) {
  const { values, field, set, start } = props;
  const others = otherProtection(start);
  // The keys that the application's own definition sets, if the form does not write to that definition.
  const defined = ACCESS_KEYS.filter(key => start.access?.defined[key]);
  const othersNote = html`<p class="dim">It also remains protected by other settings: ${list(others)}.</p>`;
  const definedNote = html`
    <p class="dim">Its labels or its file set ${list(defined)}. What you change here replaces that setting, and later
      changes to it there have no effect.</p>`;
  const logins = html`
    <div class="field login"><span>Login</span>
      <${Switch} ...${field('login')}
        options=${[['none', 'None'], ['password', 'Password'], ['service', 'Single sign-on']]} />
      <${Login} values=${values} field=${field} />
    </div>`;
  const copy = html`
    <button type="button" class="link corner" onClick=${() => askForSource({ values, set }).catch(notifyFailure)}>
      Copy from another application…
    </button>`;
  const paths = html`
    <${Field} label="Protect only these paths (optional)" placeholder="such as /admin" ...${field('protectedPaths')}
      hint=${values.protectedPaths && 'The login and networks above do not apply to other paths.'} />`;
  return html`
    <fieldset><legend>Protection</legend>
      ${useContext(Shared).site.totals.applications > (start.saved ? 1 : 0) && copy}
      ${others.length > 0 && othersNote}
      ${defined.length > 0 && definedNote}
      <div class="row">
        ${speaksHttp(values) && logins}
        <${Field} label="Only from these networks (optional)" placeholder="such as 192.168.1.0/24"
          ...${field('allow')} />
      </div>
      ${protectsHttp(values) && paths}
      <${PublicChoice} ...${props} />
    </fieldset>`;
}

/** @param {Bind<Header>} field */
const headerFields = field => html`
  <${Field} label="Header" placeholder="X-Frame-Options" ...${field('name')} />
  <${Field} label="Value" placeholder="such as DENY" ...${field('value')} />`;

/** @param {SectionProps} props */
export const ResponseHeaders = ({ field }) => html`
  <fieldset><legend>Response headers</legend>
    <${Rows} ...${field('headers')} name="header" blank=${{ name: '', value: '' }} fields=${headerFields} />
  </fieldset>`;

/** @param {SectionProps} props */
export function Caching({ values, field, start }) {
  const isUnset = start.values.cache === 'unset';
  // Without the key, a label, a filter or the defaults decide. Usually they leave the cache off.
  const isOffAnyway = isUnset && start.saved && !start.isCached;
  /** @type {[Values['cache'], string][]} */
  const options = [
    [isOffAnyway ? 'unset' : 'off', 'Off'],
    ['headers', 'By its headers'],
    ['lifetime', 'With a lifetime'],
  ];
  if (isUnset && !isOffAnyway) options.unshift(['unset', start.saved ? 'As set elsewhere' : 'Default']);
  const lifetime = html`
    <${Field} label="Lifetime" placeholder="5s" required ...${field('cacheLifetime')}
      hint="For successful responses that state none. Visitors may see a page that is this old." />`;
  const note = html`<p class="dim">Stores the responses whose headers allow it, such as Cache-Control: max-age.</p>`;
  return html`
    <fieldset><legend>Cache</legend>
      <${Switch} ...${field('cache')} options=${options} />
      ${values.cache === 'headers' && note}
      ${values.cache === 'lifetime' && lifetime}
    </fieldset>`;
}

/** @param {SectionProps} props */
export function Health({ values, field }) {
  const path = html`
    <${Field} label="Path to request" placeholder="/healthz" hint="Leave empty to test only the connection."
      ...${field('checkPath')} />`;
  const interval = html`<${Field} label="Every" placeholder="5s" ...${field('checkInterval')} />`;
  return html`
    <fieldset><legend>Health check</legend>
      <${Check} ...${field('check')}>Check it regularly, and send no requests while it fails<//>
      ${values.check && html`<div class="row">${speaksHttp(values) && path}${interval}</div>`}
    </fieldset>`;
}

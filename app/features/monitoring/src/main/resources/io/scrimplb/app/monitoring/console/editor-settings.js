// The fields of the editor for the everyday settings: who may use an application, its headers and its health check.
import { read, withQuery } from './api.js';
import { ask } from './changes.js';
import { PROTECTION, titleOf } from './facts.js';
import { list } from './format.js';
import { ACCESS_KEYS, settingFields, speaksHttp } from './settings.js';
import { Check, Field, html, notifyFailure, Select, Shared, Switch, useContext } from './ui.js';

/** @import { SectionProps } from './editor.js' */
/** @import { Start } from './editor-plan.js' */
/** @import { Header, User } from './settings.js' */
/** @import { Bind, Binding } from './ui.js' */

const MOST_ROWS = 100; // in one answer of /overview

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
      <${Field} label="Groups (optional)" placeholder="staff" ...${field('groups')} />
    </div>`;
  return { none: null, password: users, service }[values.login];
}

/**
 * Returns the kinds of protection that are in force, and that the form does not set.
 *
 * @param {Start} start
 */
function inheritedProtection({ values, application, access, document }) {
  // A client has to be on both lists, and the form shows only one.
  const hasTwoLists = document?.content?.allow && access?.defined.allow && !access.replaced.includes('allow');
  const own = [
    values.login === 'password' && 'password',
    values.login === 'service' && 'login',
    values.allow && !hasTwoLists && 'allow',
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
 * Asks for another application, and fills the fields with its users and networks. What it lacks stays as it is.
 *
 * @param {Pick<SectionProps, 'values' | 'set'>} form
 */
async function copyAccess({ values, set }) {
  const sources = (await protectedApplications()).filter(({ name }) => name !== values.name);
  if (!sources.length) throw new Error('No other application has users or networks yet.');
  const options = sources.map(application => [application.name, titleOf(application)]);
  ask({
    title: 'Copy users and networks',
    text: 'The users keep their passwords. Later changes to one application do not affect the other.',
    initial: { source: sources[0].name },
    fields: field => html`<${Select} label="From" options=${options} ...${field('source')} />`,
    action: 'Copy',
    async act({ source }) {
      const { 'in-force': keys, complete } = await read(`effective-config/${encodeURIComponent(source)}/access`);
      const { login, users, service, emails, groups, allow } = settingFields(keys);
      const hasLogin = login !== 'none';
      const fits = hasLogin ? speaksHttp(values) && !(keys.password && keys.login) : allow;
      // A part of the protection would admit more clients than the source does.
      if (!complete || !fits) {
        throw new Error(
          `Not copied: the protection of ${source} does not fit this form. Enter the users or networks yourself.`,
        );
      }
      set({ ...(hasLogin && { login, users, service, emails, groups }), ...(allow && { allow }) });
      const copied = [hasLogin && (login === 'service' ? 'login' : 'password'), allow && 'allow'];
      const others = sources.find(({ name }) => name === source)?.protection?.filter(kind => !copied.includes(kind));
      return others?.length ? `Not copied: ${list(others.map(kind => PROTECTION[kind].toLowerCase()))}` : null;
    },
  });
}

/** @param {SectionProps} props */
export function Access({ values, field, set, start }) {
  const inherited = inheritedProtection(start);
  // The keys that the application's own definition sets, if the form does not write to that definition.
  const defined = Object.keys(start.access?.defined ?? {});
  const inheritedNote = html`<p class="dim">It also remains protected by other settings: ${list(inherited)}.</p>`;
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
    <button type="button" class="link corner" onClick=${() => copyAccess({ values, set }).catch(notifyFailure)}>
      Copy from another application…
    </button>`;
  return html`
    <fieldset><legend>Protection</legend>
      ${useContext(Shared).site.totals.applications > (start.document ? 1 : 0) && copy}
      ${inherited.length > 0 && inheritedNote}
      ${defined.length > 0 && definedNote}
      <div class="row">
        ${speaksHttp(values) && logins}
        <${Field} label="Only from these networks (optional)" placeholder="such as 192.168.1.0/24"
          ...${field('allow')} />
      </div>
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

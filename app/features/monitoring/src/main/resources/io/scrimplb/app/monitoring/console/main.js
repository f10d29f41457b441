// The frame of the console: who is logged in, the navigation, and which page the address names.
import { forgetToken, keepToken, read, send, withQuery } from './api.js';
import { ApplicationPage } from './application.js';
import { PAGE_SIZE } from './applications.js';
import { EditorPage } from './editor.js';
import { EventsPage } from './events.js';
import { moment, sentence } from './format.js';
import { BansPage, CertificatesPage } from './lists.js';
import { MachinesPage } from './machines.js';
import { headline, OverviewPage, ProblemsPage } from './overview.js';
import { RequestsPage } from './requests.js';
import { SourcePage } from './source.js';
import { setTitles, titleOf } from './titles.js';
import { TokensPage } from './tokens.js';
import {
  currentRoute,
  Failure,
  Field,
  html,
  ignoreRepeatedClick,
  Mark,
  Notice,
  Page,
  Pending,
  pace,
  render,
  Shared,
  SPANS,
  useEffect,
  useEvent,
  useFields,
  useMemo,
  useRef,
  useResource,
  useSettled,
  useState,
} from './ui.js';
import { confirmLeaving, mayFollow } from './unsaved.js';

/** @import { ApiError } from './api.js' */
/** @import { Route, RouteProps, Span } from './ui.js' */

/** @typedef {[section: string | null, title: string, page: (props: RouteProps) => View]} Destination */
/** @typedef {Api.Session & { error?: Error }} Identity who is logged in, or else how to log in and what has failed */
/** @typedef {{ token?: string, user?: string, password?: string }} Credentials */

const TITLES_PAUSE = 3600e3; // ms; the overview tells when they change

/** @type {Destination[]} */
const NAVIGATION = [
  ['', 'Applications', OverviewPage],
  ['machines', 'Machines', MachinesPage],
  ['certificates', 'Certificates', CertificatesPage],
  ['requests', 'Requests', RequestsPage],
  ['events', 'Events', EventsPage],
  ['tokens', 'Tokens', TokensPage],
  ['bans', 'Bans', BansPage],
];

const NotFound = () => html`<${Page} title="There is no such page"><p><a href="#/">Go to the applications</a></p><//>`;

/**
 * The entry of the navigation to which an address belongs, its title, and its page.
 *
 * @param {string[]} parts
 * @returns {Destination}
 */
function pageOf([first = '', name, action]) {
  if (first === 'apps' && action === 'yaml') return ['', titleOf(name), SourcePage];
  if (first === 'apps' && name) return ['', titleOf(name), action === 'edit' ? EditorPage : ApplicationPage];
  if (first === 'add') return ['', 'Add an application', EditorPage];
  if (first === 'problems') return ['', 'Problems', ProblemsPage];
  return NAVIGATION.find(([path]) => path === first) ?? [null, 'No such page', NotFound];
}

/**
 * A choice of the reader that the browser remembers.
 *
 * @template {string} T
 * @param {string} key
 * @param {T[]} allowed
 * @param {T} otherwise
 * @returns {[T, (chosen: T) => void]}
 */
function usePreference(key, allowed, otherwise) {
  const [value, setValue] = useState(localStorage.getItem(key));
  return [
    allowed.find(one => one === value) ?? otherwise,
    chosen => {
      localStorage.setItem(key, chosen);
      setValue(chosen);
    },
  ];
}

const Brand = () =>
  html`<a class="brand" href="#/"><img src="/console/icon.svg" alt="" width="28" height="28" />Scrimp LB</a>`;

const DARK_SYSTEM = matchMedia('(prefers-color-scheme: dark)');

function ThemeButton() {
  const [chosen, choose] = usePreference('scrimp-theme', ['light', 'dark'], '');
  // Not read for each rendering, because Chromium sends no event for a change that a script has already seen.
  const [isSystemDark, setSystemDark] = useState(() => DARK_SYSTEM.matches);
  const other = (chosen ? chosen === 'dark' : isSystemDark) ? 'light' : 'dark';
  useEffect(() => {
    const follow = () => setSystemDark(DARK_SYSTEM.matches);
    follow();
    DARK_SYSTEM.addEventListener('change', follow);
    return () => DARK_SYSTEM.removeEventListener('change', follow);
  }, []);
  useEffect(() => {
    document.documentElement.dataset.theme = chosen;
  }, [chosen]);
  return html`<button type="button" class="link" onClick=${() => choose(other)}>Use ${other} colours</button>`;
}

/** @param {{ section: string | null }} props */
const Navigation = ({ section }) => html`
  <nav aria-label="Pages">${NAVIGATION.map(
    ([path, name]) => html`<a href="#/${path}" aria-current=${path === section ? 'page' : null}>${name}</a>`,
  )}</nav>`;

/** @param {{ since?: number, error: Error }} props */
const Outdated = ({ since = Date.now(), error }) => html`
  <p class="failure" role="alert">
    No updates since ${moment(since)}: ${sentence(error.message)} The page keeps trying.
  </p>`;

/** @param {Api.Session} session */
function describeSession({ name, role }) {
  const who = name === 'console' ? '' : ` as ${name}`;
  return `Logged in${who}. You can ${role === 'viewer' ? 'only look' : 'make changes'}.`;
}

/**
 * @typedef {object} ConsoleProps
 * @property {Api.Session} session
 * @property {Route} route
 * @property {() => void} onLogOut
 */

/** @param {ConsoleProps} props */
function Console({ session, route, onLogOut }) {
  const [span, setSpan] = usePreference('scrimp-span', /** @type {Span[]} */ (Object.keys(SPANS)), '24h');
  const [section, , Shown] = pageOf(route.parts);
  const address = route.parts.join('/');
  const main = useRef(/** @type {HTMLElement | null} */ (null));
  // Other pages read the first rows too, so that the list is there when the user returns to it.
  const { filter, page } = Shown === OverviewPage ? route.query : /** @type {Route['query']} */ ({});
  const rows = { filter, offset: PAGE_SIZE * Math.max(0, Math.floor(Number(page)) - 1 || 0), limit: PAGE_SIZE };
  const overview = useResource(useSettled(withQuery('overview', { span, ...rows }), 150), pace);
  const version = overview.data?.['titles-version'];
  const naming = useResource(version ? 'titles' : null, TITLES_PAUSE, version);
  useMemo(() => setTitles(naming.data?.titles ?? {}), [naming.data]);
  const site = naming.data || naming.error ? overview.data : undefined;
  const lost = overview.error;
  const [, title] = pageOf(route.parts); // now that the titles are set
  const state = site && headline(site, lost);

  useEffect(() => {
    document.title = `${Shown === OverviewPage && state ? state.text : title} \u00b7 Scrimp LB`;
  });
  useEffect(() => {
    main.current?.focus({ preventScroll: true });
    document.querySelector('nav [aria-current]')?.scrollIntoView({ inline: 'center' });
    scrollTo(0, 0);
  }, [address]);
  useEvent('keydown', event => {
    const search = document.getElementById('filter');
    const isTyping = event.target instanceof Element && event.target.closest('input, select, textarea, dialog');
    if (event.key !== '/' || !search || isTyping) return;
    event.preventDefault();
    search.focus();
  });

  return html`
    <header>
      <${Brand} />
      <${Navigation} section=${section} />
      ${state && html`<a id="state" href="#/problems"><${Mark} state=${state.mark} />${state.short}</a>`}
    </header>
    <main ref=${main} tabindex="-1" class=${site && lost ? 'stale' : ''}>
      ${site && lost && html`<${Outdated} since=${overview.since} error=${lost} />`}
      ${
        site
          ? html`
        <${Shared.Provider} value=${{ session, site, lost, span, setSpan }}>
          <${Shown} key=${address} route=${route} />
        <//>`
          : html`<${Pending} of=${overview} />`
      }
    </main>
    <footer>
      <span>${site && !lost && `Live from ${site.self}. `}${describeSession(session)}</span>
      <${ThemeButton} />
      <button type="button" class="link" onClick=${onLogOut}>Log out</button>
    </footer>
    <${Notice} />`;
}

/**
 * Makes a session, or keeps a token. Returns who the user is then.
 *
 * @param {Credentials} credentials
 */
async function logIn({ token, ...credentials }) {
  forgetToken();
  keepToken(token ?? (await send('POST', 'session', credentials)).token, token == null);
  /** @type {Identity} */
  const session = await read('session').catch(error => ({ error }));
  if (session.name) return session;
  forgetToken();
  throw session.error ?? new Error('The token is wrong, or has expired.');
}

/** @param {Identity & { onSession: (session: Identity) => void }} props */
function LoginPage({
  ways = [],
  'login-url': loginUrl,
  'link-command': linkCommand = 'scrimp console',
  error: first,
  onSession,
}) {
  const [values, field] = useFields({ user: '', password: '', token: '' });
  const [error, setError] = useState(first);
  /** @type {(credentials: Credentials) => (event: Event) => void} */
  const submit = credentials => event => {
    event.preventDefault();
    logIn(credentials).then(onSession, setError);
  };
  const hasUsers = ways.includes('password');
  useEffect(() => {
    document.title = 'Log in \u00b7 Scrimp LB';
  }, []);
  return html`
    <main id="login" class="card">
      <${Brand} />
      <h1>Log in</h1>
      <${Failure} error=${error} />
      ${loginUrl && html`<a class="button main" href=${loginUrl}>Log in with your account</a>`}
      ${
        hasUsers &&
        html`
        <form onSubmit=${submit({ user: values.user, password: values.password })}>
          <${Field} label="User" autocomplete="username" required ...${field('user')} />
          <${Field} label="Password" type="password" autocomplete="current-password" required
            ...${field('password')} />
          <button class=${loginUrl ? '' : 'main'}>Log in</button>
        </form>`
      }
      <p>Run <code>${linkCommand}</code> on the load balancer. It prints a link that logs you in.</p>
      <details>
        <summary>Use a token</summary>
        <form onSubmit=${submit({ token: values.token })}>
          <${Field} label="Token" type="password" required
            hint="The admin-token, or one that was created under Tokens." ...${field('token')} />
          <button>Use this token</button>
        </form>
      </details>
    </main>`;
}

/** The browser and its system, by which the list of sessions tells this one from others. */
function device() {
  /** @param {[mark: string, name?: string][]} known the first match counts, because browsers also name others */
  function nameAmong(known) {
    const [mark, name = mark] = known.find(([one]) => navigator.userAgent.includes(one)) ?? [];
    return name;
  }
  const browser = nameAmong([['Edg', 'Edge'], ['Firefox'], ['Chrome'], ['Safari']]) ?? 'A browser';
  const system = nameAmong([['Android'], ['iPhone'], ['iPad'], ['Windows'], ['Mac'], ['Linux']]);
  return system ? `${browser} on ${system}` : browser;
}

function Root() {
  const [route, setRoute] = useState(currentRoute);
  const [session, setSession] = useState(/** @type {Identity | null} */ (null));
  const ticket = route.parts[0] === 'login' ? route.parts[1] : null;

  /** @param {Error} [error] */
  async function identify(error) {
    try {
      setSession({ ...(await read('session')), error });
    } catch (thrown) {
      const failure = /** @type {ApiError} */ (thrown);
      if (failure.status === 401) forgetToken();
      setSession(known => (known?.name ? known : { error: failure }));
      setTimeout(identify, 3000, error);
    }
  }
  async function logOut() {
    await send('DELETE', 'session').catch(() => {}); // a typed token has no session
    forgetToken();
    await identify();
  }

  useEvent('hashchange', event => mayFollow(event) && setRoute(currentRoute()));
  useEvent('signed-out', () => identify(new Error('The session has ended; log in again.')));
  useEffect(() => {
    if (ticket) {
      history.replaceState(null, '', '#/');
      setSession(null);
      send('POST', 'session', { ticket, device: device() })
        .then(({ token }) => keepToken(token, true))
        .then(() => identify(), identify)
        .then(() => setRoute(currentRoute()));
    } else if (!session) {
      identify();
    }
  }, [ticket]);

  if (!session || ticket) return html`<main><${Pending} of=${{}} /></main>`;
  return session.name
    ? html`<${Console} session=${session} route=${route} onLogOut=${() => confirmLeaving(logOut)} />`
    : html`<${LoginPage} key=${session.error?.message} ...${session} onSession=${setSession} />`;
}

addEventListener('click', ignoreRepeatedClick, { capture: true });
render(html`<${Root} />`, /** @type {HTMLElement} */ (document.getElementById('console')));

// The form that adds or changes an application, with the less common settings folded away.
import { ApiError, send } from './api.js';
import { ask, save, takeoversOf, validate } from './changes.js';
import { Reopening } from './closed.js';
import { Command } from './editor-command.js';
import { beforeMove, existingApplication, isMove, prepareMove } from './editor-move.js';
import { hashPasswords, load, missing, plan } from './editor-plan.js';
import { atFields, checkTarget } from './editor-refusal.js';
import { FixedRoute, Https, machineOptions, PathAndPort, RouteFields } from './editor-route.js';
import { Access, Caching, Health, ResponseHeaders, TYPING } from './editor-settings.js';
import { yaml } from './format.js';
import { useInvitationHost } from './machines.js';
import {
  domainsOf,
  hasChecks,
  isPublic,
  isRemote,
  NEW_MACHINE,
  protocolOf,
  routeOf,
  settingsOf,
  speaksHttp,
  suggestedName,
  takesWholePort,
} from './settings.js';
import { titleOf } from './titles.js';
import {
  applicationLink,
  Copyable,
  html,
  Page,
  Pending,
  Refusal,
  Shared,
  useCanChange,
  useContext,
  useEffect,
  useFields,
  useRef,
  useResource,
  useState,
} from './ui.js';

/** @import { Prepared } from './editor-command.js' */
/** @import { Step } from './changes.js' */
/** @import { Start } from './editor-plan.js' */
/** @import { Values } from './settings.js' */
/** @import { Bind, RouteProps, SharedState } from './ui.js' */

/**
 * What each part of the form gets.
 *
 * @typedef {object} SectionProps
 * @property {Values} values
 * @property {Bind<Values>} field
 * @property {(changes: Partial<Values>) => void} set changes several fields
 * @property {Start} start
 */

/**
 * Asks before a protocol that has no logins is saved.
 *
 * @param {Values} values
 * @param {() => Promise<void>} act saves the form
 */
function confirmLossOfLogin({ name, login, protocol, allow }, act) {
  const what = login === 'password' ? 'password' : 'login';
  ask({
    title: `Delete the ${what} of ${titleOf(name)}?`,
    text: `Only HTTP can ask for a ${what}. With ${protocol.toUpperCase()},
      everybody ${allow.trim() ? `in ${allow}` : 'who reaches the port'} can connect without it.`,
    action: `Delete the ${what} and save`,
    danger: true,
    act,
  });
}

/**
 * Asks before a redirect takes the domain of a running application.
 *
 * @param {string[]} takeovers
 * @param {() => Promise<void>} act saves the form
 */
const confirmTakeover = (takeovers, act) =>
  ask({ title: 'Redirect a running site?', warning: takeovers.join(' '), action: 'Redirect it', danger: true, act });

/** @type {(step: Step) => Step} */
const takingOver = step => ({ ...step, body: { .../** @type {object} */ (step.body), 'take-over': true } });

/**
 * Returns a map from the passwords of the form to their hashes, which is filled while the user types.
 *
 * @param {Values} values
 * @param {(error: Error) => void} onFailure
 */
function useHashes(values, onFailure) {
  const hashes = useRef(/** @type {Map<string, string>} */ (new Map())).current;
  const [, setHashCount] = useState(0);
  useEffect(() => {
    const timer = setTimeout(
      () => hashPasswords(values, hashes).then(() => setHashCount(hashes.size), onFailure),
      TYPING,
    );
    return () => clearTimeout(timer);
  }, [values.login, values.users]);
  return hashes;
}

/** @param {{ values: Values, start: Start, hashes: Map<string, string> }} props */
function EquivalentYaml({ values, start, hashes }) {
  const before = start.saved?.settings ?? {};
  const text = yaml({
    name: values.name || undefined,

    ...routeOf(values),
    ...settingsOf(values, before, password => hashes.get(password) ?? '…'),
  }).join('\n');
  const purpose =
    start.saved?.kind === 'local-applications'
      ? `It is defined in the application file ${start.saved.place}, which keeps its comments.`
      : 'The fields of this form, as an application file has them.';
  return html`
    <fieldset><legend>Equivalent YAML</legend>
      <p class="dim">${purpose}</p>
      <${Copyable} id="yaml" label="the YAML" text=${text || '# Fill in the form.'} />
    </fieldset>`;
}

/**
 * Leads from a new application to the move of the one that has its name or its domain.
 *
 * @param {{ name: string, values: Values }} props
 */
function MoveProposal({ name, values }) {
  const { machine, place, container, target } = values;
  const query = new URLSearchParams({ machine, place, container, target });
  return html`
    <div class="caution" role="status">
      <p>${domainsOf(values)[0] ?? name} exists already. If you move it, it keeps its protection and settings.</p>
      <div class="buttons"><a class="button main" href="${applicationLink(name)}/edit?${query}">Move it…</a></div>
    </div>`;
}

/**
 * The fields with the move that the address of the page proposes, if there is one.
 *
 * @param {Start} start
 * @param {Record<string, string | undefined>} query
 * @param {SharedState} shared
 * @returns {Values}
 */
function withProposedMove(start, { machine, place, container = '', target = '' }, shared) {
  const isOffered = machineOptions(start, shared).some(([key]) => key === machine);
  const isTarget = place === 'container' || place === 'local' || place === 'address';
  if (machine == null || !isOffered || !isTarget || machine === start.values.machine) return start.values;
  return { ...start.values, machine, place, container, target, protocol: protocolOf(start.values) };
}

/**
 * What another machine needs to know about a new application. Its other settings are in the shared configuration.
 *
 * @param {Values} values
 * @returns {Api.Keys}
 */
function remoteKeys(values) {
  const { domains, paths, protocol, 'listen-port': port, 'backend-tls': tls } = routeOf(values);
  return { domains, paths, protocol, 'listen-port': port, 'backend-tls': tls };
}

/** @param {{ start: Start, query: RouteProps['route']['query'], onPrepared: (application: Prepared) => void }} props */
function Form({ start, query, onPrepared }) {
  const shared = useContext(Shared);
  const { site } = shared;
  const isNew = !start.saved;
  const [typed, field, set] = useFields(withProposedMove(start, query, shared));
  const values = { ...typed, name: typed.name || suggestedName(typed, start.takenNames) };
  const [failure, setFailure] = useState(/** @type {Error | null} */ (null));
  const [busy, setBusy] = useState(false);
  const form = useRef(/** @type {HTMLFormElement | null} */ (null));
  const hashes = useHashes(values, setFailure);
  const { name, place, machine } = values;
  const title = isNew ? (domainsOf(values)[0] ?? name) + values.path : titleOf(name);
  const remote = isRemote(values);
  const moves = isMove(values, start);
  const invites = remote && machine === NEW_MACHINE;
  const mayMove = isNew && place !== 'redirect' && (remote || start.machines.length > 1);
  const routes = useResource(mayMove ? 'routes' : null, 15000).data?.routes ?? [];
  const existing = mayMove && existingApplication({ ...values, name: typed.name }, routes);
  const offersHttps = isNew && site.https === 'off' && speaksHttp(values) && domainsOf(values).some(isPublic);
  const wantsHttps = offersHttps && values.https;
  const { hosts, needed, hostField } = useInvitationHost(domainsOf(values).find(isPublic));
  const lack = missing(values, start, wantsHttps);
  const ready = !lack && !busy && !(existing && remote);

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    if (!ready) return;
    if (values.login !== 'none' && !speaksHttp(values)) confirmLossOfLogin(values, () => store());
    else store();
  }

  async function store(takesOver = false) {
    setBusy(true);
    try {
      checkTarget(values);
      const step = moves ? null : await plan(values, start, wantsHttps, hashes);
      const takeovers = step && place === 'redirect' && !takesOver ? takeoversOf(await validate(takingOver(step))) : [];
      if (takeovers.length) {
        setBusy(false);
        confirmTakeover(takeovers, () => store(true));
        return;
      }
      // An invitation that cannot be made should leave nothing behind.
      const invitation = invites ? await send('POST', 'invitations', { hosts }) : undefined;
      const done = isNew && !remote ? `${title} was added` : `The settings of ${title} were saved`;
      if (step) await save(takesOver ? takingOver(step) : step, done);
      const move = moves ? await prepareMove(values, start, hashes) : undefined;
      const container = place === 'container' ? values.container.trim() : '';
      const wanted = { name, target: values.target.trim(), container, keys: move?.keys ?? remoteKeys(values) };
      if (remote || move) onPrepared({ wanted, machine, invitation, former: move?.former });
      else location.hash = applicationLink(name);
    } catch (thrown) {
      const error = /** @type {Error} */ (thrown);
      const isOutdated = error instanceof ApiError && error.status === 412;
      setFailure(
        isOutdated ? new Error(`${error.message}. Reload this page to see that change`) : atFields(error, form.current),
      );
      setBusy(false);
    }
  }

  const section = { values, field, set, start };
  const route =
    start.place === 'elsewhere' && start.application
      ? html`<${FixedRoute} application=${start.application} ...${section} />`
      : html`<${RouteFields} ...${section} />`;
  const saving = remote ? 'Save and show the command' : isNew ? 'Add application' : 'Save';
  const action = moves ? `Move to ${invites ? 'a new machine' : machine || 'this machine'}` : saving;
  const { path, listenPort, headers, check, cache } = start.values;
  const hasPort = listenPort && !takesWholePort(start.values);
  const hasMore = Boolean(path || headers.length || check || cache !== 'unset' || hasPort);
  return html`
    <form class="card" ref=${form} onSubmit=${submit}>
      ${route}
      ${existing && html`<${MoveProposal} name=${existing} values=${values} />`}
      ${invites && needed && hostField}
      <${Access} ...${section} refusal=${failure?.message} />
      ${offersHttps && html`<${Https} ...${section} />`}
      <details id="more" class="fold" open=${hasMore}>
        <summary>More settings</summary>
        <div>
          <${PathAndPort} ...${section} />
          ${speaksHttp(values) && html`<${ResponseHeaders} ...${section} />`}
          ${speaksHttp(values) && values.place !== 'redirect' && html`<${Caching} ...${section} />`}
          ${hasChecks(values) && html`<${Health} ...${section} />`}
          <${EquivalentYaml} values=${moves ? beforeMove(values, start) : values} start=${start} hashes=${hashes} />
        </div>
      </details>
      <${Refusal} error=${failure} />
      ${failure && html`<${Reopening} refusal=${failure.message} />`}
      <div class="buttons">
        <button class="main" disabled=${!ready}>${busy ? 'Saving…' : action}</button>
        <a class="button" href=${isNew ? '#/' : applicationLink(name)}>Cancel</a>
        ${lack && html`<p class="dim">${lack}</p>`}
      </div>
    </form>`;
}

/** @param {RouteProps} props */
export function EditorPage({ route }) {
  const { session } = useContext(Shared);
  const canChange = useCanChange();
  const name = route.parts[0] === 'add' ? null : route.parts[1];
  const [{ start, error }, setLoaded] = useState(/** @type {{ start?: Start, error?: Error }} */ ({}));
  const [prepared, setPrepared] = useState(/** @type {Prepared | null} */ (null));
  useEffect(() => {
    if (!canChange) return;
    load(name, session).then(
      loaded => setLoaded({ start: loaded }),
      failure => setLoaded({ error: failure }),
    );
  }, []);
  function content() {
    if (!canChange) return html`<p>A viewer cannot change anything. Log in as an operator.</p>`;
    if (!start) return html`<${Pending} of=${{ error }} />`;
    if (prepared) return html`<${Command} ...${prepared} machines=${start.machines} />`;
    return html`<${Form} start=${start} query=${route.query} onPrepared=${setPrepared} />`;
  }
  return html`
    <div class="editor"><${Page} title=${name ? `Edit ${titleOf(name)}` : 'Add an application'}>${content()}<//></div>`;
}

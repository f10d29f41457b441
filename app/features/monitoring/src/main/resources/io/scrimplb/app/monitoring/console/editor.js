// The form that adds or changes an application, with the less common settings folded away.
import { ApiError, send } from './api.js';
import { ask, save } from './changes.js';
import { Command } from './editor-command.js';
import { hashPasswords, load, missing, plan } from './editor-plan.js';
import { atFields } from './editor-refusal.js';
import { FixedRoute, Https, PathAndPort, RouteFields } from './editor-route.js';
import { Access, Health, OpenPathNote, ResponseHeaders, TYPING } from './editor-settings.js';
import { quoted, yaml } from './format.js';
import { useInvitationHost } from './machines.js';
import {
  domainsOf,
  flagOf,
  hasChecks,
  isDocument,
  isFile,
  isPublic,
  isRemote,
  routeOf,
  settingsOf,
  speaksHttp,
  suggestedName,
  takesWholePort,
} from './settings.js';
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
  useState,
} from './ui.js';

/** @import { Prepared } from './editor-command.js' */
/** @import { Start } from './editor-plan.js' */
/** @import { Values } from './settings.js' */
/** @import { Bind, RouteProps } from './ui.js' */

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
    title: `Delete the ${what} of ${name}?`,
    text: `Only HTTP can ask for a ${what}. With ${protocol.toUpperCase()},
      everybody ${allow.trim() ? `in ${allow}` : 'who reaches the port'} can connect without it.`,
    action: `Delete the ${what} and save`,
    danger: true,
    act,
  });
}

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
  const before = (start.inFile ? start.file?.keys : start.document?.content) ?? {};
  const text = yaml({
    name: values.name || undefined,
    ...(isDocument(values) && before),
    ...routeOf(values),
    ...settingsOf(values, before, password => hashes.get(password) ?? '…'),
  }).join('\n');
  const purpose = isDocument(values)
    ? 'It is saved in the configuration that all load balancers share.'
    : isFile(values) && start.file
      ? `Your changes go to the application file ${start.file['defined-in']}, which keeps its comments.`
      : 'For an application file on its machine.';
  return html`
    <fieldset><legend>Equivalent YAML</legend>
      <p class="dim">${purpose}</p>
      <${Copyable} id="yaml" label="the YAML" text=${text || '# Fill in the form.'} />
    </fieldset>`;
}

/** @param {{ start: Start, onPrepared: (application: Prepared) => void }} props */
function Form({ start, onPrepared }) {
  const { site } = useContext(Shared);
  const isNew = !start.document;
  const [typed, field, set] = useFields(start.values);
  const values = { ...typed, name: typed.name || suggestedName(typed) };
  const [failure, setFailure] = useState(/** @type {Error | null} */ (null));
  const [busy, setBusy] = useState(false);
  const form = useRef(/** @type {HTMLFormElement | null} */ (null));
  const hashes = useHashes(values, setFailure);
  const { name, place } = values;
  const remote = isRemote(values);
  const offersHttps = isNew && site.https === 'off' && speaksHttp(values) && domainsOf(values).some(isPublic);
  const wantsHttps = offersHttps && values.https;
  const { hosts, needed, hostField } = useInvitationHost(domainsOf(values).find(isPublic));
  const lack = missing(values, start, wantsHttps);
  const ready = !lack && !busy;

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    if (!ready) return;
    if (values.login !== 'none' && !speaksHttp(values)) confirmLossOfLogin(values, store);
    else store();
  }

  async function store() {
    setBusy(true);
    try {
      const steps = await plan(values, start, wantsHttps, hashes);
      // An invitation that cannot be made should leave nothing behind.
      const invitation = place === 'new' ? await send('POST', 'invitations', { hosts }) : undefined;
      if (steps.length)
        await save(steps, isNew && !remote ? `${domainsOf(values)[0] ?? name} was added` : 'The settings were saved');
      if (remote) onPrepared({ name, invitation, flag: quoted(flagOf(values)), domain: domainsOf(values)[0] });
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
    place === 'elsewhere' && start.application
      ? html`<${FixedRoute} application=${start.application} ...${section} />`
      : html`<${RouteFields} ...${section} />${place === 'new' && needed && hostField}`;
  const action = remote ? 'Save and show the command' : isNew ? 'Add application' : 'Save';
  const { path, listenPort, headers, check } = start.values;
  const hasMore = Boolean(path || headers.length || check || (listenPort && !takesWholePort(start.values)));
  return html`
    <form class="card" ref=${form} onSubmit=${submit}>
      ${route}
      <${Access} ...${section} />
      ${offersHttps && html`<${Https} ...${section} />`}
      <details id="more" class="fold" open=${hasMore}>
        <summary>More settings</summary>
        <div>
          <${PathAndPort} ...${section} />
          ${speaksHttp(values) && html`<${ResponseHeaders} ...${section} />`}
          ${hasChecks(values) && html`<${Health} ...${section} />`}
          <${EquivalentYaml} values=${values} start=${start} hashes=${hashes} />
        </div>
      </details>
      <${OpenPathNote} ...${section} />
      <${Refusal} error=${failure} />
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
    return html`<${Form} start=${start} onPrepared=${setPrepared} />`;
  }
  return html`
    <div class="editor"><${Page} title=${name ? `Edit ${name}` : 'Add an application'}>${content()}<//></div>`;
}

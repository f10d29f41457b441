// The page that edits an application as YAML. The load balancer checks the text while it is typed.
import { read, settingsPath } from './api.js';
import { save, validate } from './changes.js';
import { sentence } from './format.js';
import { titleOf } from './titles.js';
import {
  applicationLink,
  html,
  Mark,
  notifyFailure,
  Page,
  Pending,
  useCanChange,
  useEffect,
  useEvent,
  useRef,
  useSettled,
  useState,
} from './ui.js';
import { useUnsavedInput } from './unsaved.js';

/** @import { Step } from './changes.js' */
/** @import { RouteProps } from './ui.js' */

/**
 * @typedef {object} Source
 * @property {string} text
 * @property {string} kind local-applications, or the kind of its document
 * @property {string} lead says where the changes go
 * @property {(text: string) => Step} step makes the step that saves a text
 */

/** @typedef {{ line: number, message: string }} SourceError the line is NaN if it is not known */
/** @typedef {Api.Reference['keys']} Keys */

const HSTS = 'Tells browsers to use only HTTPS for 180 days (HSTS).';

/**
 * Settings on top of another definition have no key for HSTS.
 *
 * @param {string} kind
 */
const examplesFor = kind => [
  ['body-bytes: 100MB', 'Limits the size of uploads.'],
  ['error-pages: {502-504: "<h1>Back soon</h1>"}', 'Shows your own page while the application is down.'],
  ...(kind === 'applications'
    ? [
        [
          'header: ["Strict-Transport-Security: max-age=15552000"]',
          `${HSTS} Other response headers go in the same list.`,
        ],
      ]
    : [
        ['hsts: {max-age: 180d}', HSTS],
        ['header: ["X-Frame-Options: DENY"]', 'Sets a header in every response.'],
      ]),
  ['allow: [192.0.2.0/24]', 'Admits only these networks.'],
  ['strip-prefix: true', "Removes the application's path from requests."],
  ['compress: true', 'Compresses text and JSON.'],
  ['health: {path: /healthz}', 'Checks the application every 5 seconds.'],
];

/**
 * Reads the text to edit.
 *
 * @param {string} name
 * @returns {Promise<Source>}
 */
async function load(name) {
  const path = settingsPath(name);
  const { kind, place, text, revision } = await read(path);
  const lead = {
    'local-applications': `Changes go to the application file ${place}.`,
    'static-backends': 'Changes go to the shared configuration, which keeps no comments.',
    applications: 'Its domain and port are defined elsewhere. These settings apply on top of that definition.',
  }[kind];
  return { kind, lead, text, step: edited => ({ path, query: { unprotect: true }, body: { text: edited, revision } }) };
}

/**
 * Splits a refusal into errors. Those that begin with FILE:LINE:COLUMN get a line number.
 *
 * @param {Error} failure
 * @returns {SourceError[]}
 */
function errorsOf(failure) {
  return failure.message.split('\n').map(text => {
    const [, line, message = text] = text.match(/^[^:]+:(\d+):\d+:? (.*)/) ?? [];
    return { line: Number(line), message };
  });
}

/**
 * The key of the reference that an error is about: the one that it suggests, or else the one that it names, or the
 * nearest above that.
 *
 * @param {string} message
 * @param {Keys} keys
 */
function keyOf(message, keys) {
  const [, named = ''] = message.match(/^(\S+): /) ?? [];
  const [, suggested] = message.match(/did you mean "(.+?)"/) ?? [];
  const written = named.replace(/^\[\d+]\.|\[\d+]/g, '');
  const path = suggested ? written.replace(/[^.]*$/, suggested) : written;
  return keys.filter(({ key }) => `${path}.`.startsWith(`${key}.`)).at(-1)?.key;
}

/** @param {string[]} example */
const showExample = ([text, effect]) => html`<p><code>${text}</code><small>${effect}</small></p>`;

/** @param {string} [key] */
function showReference(key) {
  document.getElementById('reference')?.setAttribute('open', '');
  const entry = key ? document.getElementById(`key-${key}`) : document.querySelector('#reference summary');
  /** @type {HTMLElement | null} */ (entry)?.focus();
}

/** @param {{ keys: Keys }} props */
function Reference({ keys }) {
  /** @param {Keys[number]} entry */
  const show = ({ key, type, 'default-value': value, description }) => html`
    <p id="key-${key}" tabindex="-1"><code>${key}</code> <span class="dim">${type}</span>
      <small>${description}${value && ` Default: ${value}.`}</small></p>`;
  return html`
    <details id="reference" class="fold">
      <summary>Reference of all keys</summary>
      <div tabindex="0" role="group" aria-label="Keys">${keys.map(show)}</div>
    </details>`;
}

/** @type {{ name: string, source: string, text: string } | null} */
let interrupted = null;

/**
 * The text in the editor. It outlasts a login that the end of the session forces in between.
 *
 * @param {string} name
 * @param {Source} source
 */
function useText(name, source) {
  const resumed = interrupted?.name === name && interrupted.source === source.text ? interrupted.text : source.text;
  const state = useState(resumed);
  const [text] = state;
  useEffect(() => {
    interrupted = null;
  }, []);
  const keep = () => {
    interrupted = { name, source: source.text, text };
  };
  useEvent('signed-out', keep, [text]);
  return state;
}

/** @param {{ name: string, source: Source }} props */
function Editor({ name, source }) {
  const [text, setText] = useText(name, source);
  const markSaved = useUnsavedInput(text !== source.text);
  const [checked, setChecked] = useState({ text, errors: /** @type {SourceError[]} */ ([]) });
  const [busy, setBusy] = useState(false);
  const settled = useSettled(text, 500);
  const input = useRef(/** @type {HTMLTextAreaElement | null} */ (null));
  const lines = text.split('\n');
  const { errors } = checked;
  const [keys, setKeys] = useState(/** @type {Keys} */ ([]));

  useEffect(() => {
    read(`reference/${source.kind}`).then(answer => setKeys(answer.keys), notifyFailure);
  }, []);

  useEffect(() => {
    let current = true;
    validate(source.step(settled))
      .then(() => [], errorsOf)
      .then(found => current && setChecked({ text: settled, errors: found }));
    return () => {
      current = false;
    };
  }, [settled]);

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    setBusy(true);
    try {
      await save(source.step(text), `The settings of ${titleOf(name)} were saved`);
      markSaved();
      location.hash = applicationLink(name);
    } catch (failure) {
      setChecked({ text, errors: errorsOf(/** @type {Error} */ (failure)) });
      setBusy(false);
    }
  }

  /** @param {number} line */
  function goTo(line) {
    const end = lines.slice(0, line).join('\n').length;
    input.current?.setSelectionRange(end, end);
    input.current?.focus();
  }

  /** @type {(line: string, index: number) => View} */
  const showLine = (line, index) =>
    html`<div class=${errors.some(error => error.line === index + 1) ? 'error' : ''}>${line || ' '}</div>`;
  /** @param {SourceError} error */
  function showError({ line, message }) {
    const link = html`<button type="button" class="link" onClick=${() => goTo(line)}>Line ${line}</button>`;
    const key = keyOf(message, keys);
    const reference = html`
      <button type="button" class="link" onClick=${() => showReference(key)}>Reference${key && ` for ${key}`}</button>`;
    const text = sentence(message.replace(/^filters\[\d+]\./, ''));
    return html`<p class="failure">${line > 0 && link} ${text} ${reference}</p>`;
  }
  const verdict =
    checked.text === text ? html`<${Mark} state="ok" />No errors` : html`<${Mark} state="waiting" />Checking…`;
  return html`
    <div class="columns">
      <form class="card" onSubmit=${submit}>
        <div class="source">
          <div aria-hidden="true">${lines.map(showLine)}</div>
          <textarea ref=${input} name="text" aria-label="YAML of ${titleOf(name)}" aria-describedby="verdict"
            aria-invalid=${errors.length > 0} autocapitalize="off" autocomplete="off" spellcheck=${false}
            value=${text} onInput=${event => setText(event.target.value)} />
        </div>
        <div id="verdict" role="status">
          ${errors.length ? errors.map(showError) : html`<p class="named dim">${verdict}</p>`}
        </div>
        <div class="buttons">
          <button class="main" disabled=${busy || text === source.text}>${busy ? 'Saving…' : 'Save'}</button>
          <a class="button" href=${applicationLink(name)}>Cancel</a>
        </div>
      </form>
      <section id="examples" class="card" aria-label="Reference and examples">
        <${Reference} keys=${keys} />
        <h2>Examples</h2>
        ${examplesFor(source.kind).map(showExample)}
        <p class="dim">Set passwords in the form, which hashes them. Directories, sockets and units can be set
          only on the machine itself.</p>
      </section>
    </div>`;
}

/** @param {RouteProps} props */
export function SourcePage({ route }) {
  const [, name] = route.parts;

  const canChange = useCanChange();
  const [{ source, error }, setLoaded] = useState(/** @type {{ source?: Source, error?: Error }} */ ({}));
  useEffect(() => {
    if (!canChange) return;
    load(name).then(
      loaded => setLoaded({ source: loaded }),
      failure => setLoaded({ error: failure }),
    );
  }, []);
  const content = source ? html`<${Editor} name=${name} source=${source} />` : html`<${Pending} of=${{ error }} />`;
  return html`
    <${Page} title="Edit ${titleOf(name)} as YAML" lead=${source?.lead}>
      ${canChange ? content : html`<p>A viewer cannot change anything. Log in as an operator.</p>`}
    <//>`;
}

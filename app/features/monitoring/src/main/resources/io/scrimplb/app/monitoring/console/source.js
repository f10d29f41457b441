// The page that edits an application as YAML. The load balancer checks the text while it is typed.
import { applicationPath, filePath, read, readDocument, readFile } from './api.js';
import { save, validate } from './changes.js';
import { sentence, yaml } from './format.js';
import {
  applicationLink,
  html,
  Mark,
  Page,
  Pending,
  Shared,
  useCanChange,
  useContext,
  useEffect,
  useRef,
  useSettled,
  useState,
} from './ui.js';

const EXAMPLES = [
  ['allow: [192.0.2.0/24]', 'Admits only these networks.'],
  ['header: ["X-Frame-Options: DENY"]', 'Sets a header in every response.'],
  ['strip-prefix: true', "Removes the application's path from requests."],
  ['compress: true', 'Compresses text and JSON.'],
  ['health: {path: /healthz}', 'Checks the application every 5 seconds.'],
];

function documentSource(document, { content = {}, revision }, lead) {
  return {
    lead,
    text: yaml(content)
      .map(line => `${line}\n`)
      .join(''),
    step: text => ({ document, method: 'PUT', body: text.trim() ? text : '{}', query: { format: 'yaml' }, revision }),
  };
}

/** Reads the text to edit. The result also has a description, and a function that makes the step to save a text. */
async function load(name, { owner }) {
  const whole = await readDocument(`static-backends/${name}`);
  if (whole.content)
    return documentSource(
      `static-backends/${name}`,
      whole,
      'Changes go to the shared configuration, which keeps no comments.',
    );
  const file = owner && (await readFile(name));
  if (file) {
    const step = text => ({ method: 'PUT', path: filePath(name), body: { text, revision: file.revision } });
    return { text: file.text, lead: `Changes go to ${file['defined-in']}.`, step };
  }
  const [settings] = await Promise.all([readDocument(`applications/${name}`), read(applicationPath(name))]);
  return documentSource(
    `applications/${name}`,
    settings,
    'Its domain and port are defined elsewhere. These settings apply on top of that definition.',
  );
}

/** Splits a refusal into errors. Those that begin with FILE:LINE:COLUMN get a line number. */
function errorsOf(failure) {
  return failure.message.split('\n').map(text => {
    const [, line, message = text] = text.match(/^[^:]+:(\d+):\d+:? (.*)/) ?? [];
    return { line: Number(line), message: message.replace(/^filters\[\d+]\./, '') };
  });
}

function Editor({ name, source }) {
  const [text, setText] = useState(source.text);
  const [checked, setChecked] = useState({ text, errors: [] });
  const [busy, setBusy] = useState(false);
  const settled = useSettled(text, 500);
  const input = useRef();
  const lines = text.split('\n');
  const { errors } = checked;

  useEffect(() => {
    let current = true;
    validate(source.step(settled))
      .then(() => [], errorsOf)
      .then(found => current && setChecked({ text: settled, errors: found }));
    return () => {
      current = false;
    };
  }, [settled]);

  async function submit(event) {
    event.preventDefault();
    setBusy(true);
    try {
      await save([source.step(text)], `Change ${name}`);
      location.hash = applicationLink(name);
    } catch (failure) {
      setChecked({ text, errors: errorsOf(failure) });
      setBusy(false);
    }
  }

  function goTo(line) {
    const end = lines.slice(0, line).join('\n').length;
    input.current.setSelectionRange(end, end);
    input.current.focus();
  }

  const showLine = (line, index) =>
    html`<div class=${errors.some(error => error.line === index + 1) ? 'error' : ''}>${line || ' '}</div>`;
  const showError = ({ line, message }) => html`
    <p class="failure">
      ${line > 0 && html`<button type="button" class="link" onClick=${() => goTo(line)}>Line ${line}</button>`} ${sentence(message)}
    </p>`;
  const [mark, verdict] = checked.text === text ? ['ok', 'No errors'] : ['waiting', 'Checking…'];
  return html`
    <div class="columns">
      <form class="card" onSubmit=${submit}>
        <div class="source">
          <div aria-hidden="true">${lines.map(showLine)}</div>
          <textarea ref=${input} name="text" aria-label="YAML of ${name}" aria-describedby="verdict" aria-invalid=${errors.length > 0}
            autocapitalize="off" autocomplete="off" spellcheck=${false} value=${text} onInput=${event => setText(event.target.value)} />
        </div>
        <div id="verdict" role="status">
          ${errors.length ? errors.map(showError) : html`<p class="named dim"><${Mark} state=${mark} />${verdict}</p>`}
        </div>
        <div class="buttons">
          <button class="main" disabled=${busy || text === source.text}>${busy ? 'Saving…' : 'Save'}</button>
          <a class="button" href=${applicationLink(name)}>Cancel</a>
        </div>
      </form>
      <section class="card" aria-label="Examples">
        <h2>Examples</h2>
        ${EXAMPLES.map(([example, effect]) => html`<p><code>${example}</code><small>${effect}</small></p>`)}
        <p class="dim">Set passwords in the form, which hashes them. Directories, sockets and units can be set only on the machine itself.</p>
      </section>
    </div>`;
}

export function SourcePage({ route }) {
  const [, name] = route.parts;
  const { session } = useContext(Shared);
  const canChange = useCanChange();
  const [source, setSource] = useState({});
  useEffect(() => {
    if (canChange) load(name, session).then(setSource, error => setSource({ error }));
  }, []);
  const content = source.step ? html`<${Editor} name=${name} source=${source} />` : html`<${Pending} of=${source} />`;
  return html`
    <${Page} title="Edit ${name} as YAML" lead=${source.lead}>
      ${canChange ? content : html`<p>A viewer cannot change anything. Log in as an operator.</p>`}
    <//>`;
}

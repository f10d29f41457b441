// Certificates that the user uploads. The load balancer checks them, and never returns a key.
import { send, withQuery } from './api.js';
import { change, save } from './changes.js';
import { date } from './format.js';
import {
  Card,
  Failure,
  html,
  Mark,
  named,
  notifyFailure,
  openDialog,
  Table,
  useCanChange,
  useEffect,
  useFields,
  useResource,
  useSettled,
  useState,
} from './ui.js';

/** @import { Binding } from './ui.js' */

/** @typedef {{ certificate: string, key: string }} Texts */
/** @typedef {{ of?: Texts, outcome?: Api.UploadChange, error?: Error }} Verdict */
/** @typedef {{ isAutomatic: boolean, replaces?: string }} UploadProps */

const PATH = 'uploaded-certificates';
const DRY_RUN = { 'dry-run': true };
/** The API takes 256 KiB for both fields together. */
const MAX_FILE_BYTES = 100 * 1024;

/**
 * A field for PEM text, which is pasted or comes from files.
 *
 * @param {Binding<string> & { label: string, hint: string, pasted: boolean, multiple?: boolean }} props
 */
function PemField({ label, hint, pasted, multiple, name, value, onChange }) {
  /** @param {HTMLInputElement} input */
  async function readFiles(input) {
    const files = Array.from(input.files ?? []);
    const isTooLarge = files.some(file => file.size > MAX_FILE_BYTES);
    const texts = isTooLarge ? [] : await Promise.all(files.map(file => file.text().catch(() => '')));
    const text = texts.join('\n');
    input.setCustomValidity(text ? '' : 'Choose a readable PEM file of at most 100 KB.');
    input.reportValidity();
    onChange(text);
  }
  const control = pasted
    ? html`<textarea name=${name} rows="3" required autocomplete="off" autocapitalize="off" spellcheck=${false}
        placeholder="-----BEGIN …" value=${value} onInput=${event => onChange(event.target.value)} />`
    : html`<input type="file" name=${name} required multiple=${multiple}
        onChange=${event => readFiles(event.target)} />`;
  return html`<label class="field pem"><span>${label}</span>${control}<small>${hint}</small></label>`;
}

/** @param {{ outcome: Api.UploadChange }} props */
const Findings = ({ outcome: { certificate, warnings } }) => html`
  ${named(
    'ok',
    certificate.hosts.join(', '),
    html`<small>Valid until ${date(certificate['not-after'])}. The key matches.</small>`,
  )}
  ${warnings.map(warning => html`<div class="named"><${Mark} state="warning" /><div>${warning}</div></div>`)}`;

/** @param {UploadProps & { close: () => void }} props */
function UploadForm({ isAutomatic, replaces, close }) {
  const [values, field, set] = useFields({ certificate: '', key: '' });
  const [pasted, setPasted] = useState(false);
  const [verdict, setVerdict] = useState(/** @type {Verdict} */ ({}));
  const [busy, setBusy] = useState(false);
  const settled = useSettled(values);
  const { outcome, error } = verdict.of === values ? verdict : /** @type {Verdict} */ ({});
  const isChecking = values.certificate && values.key && !error;
  const action = replaces ? 'Replace' : 'Upload';

  useEffect(() => {
    if (!settled.certificate || !settled.key) return undefined;
    let current = true;
    send('POST', withQuery(PATH, DRY_RUN), { ...settled, replaces }).then(
      found => current && setVerdict({ of: settled, outcome: found }),
      failure => current && setVerdict({ of: settled, error: failure }),
    );
    return () => {
      current = false;
    };
  }, [settled]);

  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    if (!outcome) return;
    setBusy(true);
    try {
      const step = { method: 'POST', path: PATH, body: { ...values, replaces } };
      await save(step, `The certificate of ${outcome.certificate.name} was uploaded`);
      close();
    } catch (failure) {
      setVerdict({ ...verdict, error: /** @type {Error} */ (failure) });
      setBusy(false);
    }
  }

  function switchInput() {
    set({ certificate: '', key: '' });
    setPasted(!pasted);
  }

  const renewal = isAutomatic
    ? 'Before it expires, automatic certificates take over for your public domains.'
    : 'It is not renewed automatically. You get a warning before it expires.';
  return html`
    <form onSubmit=${submit}>
      <p>${renewal}</p>
      <${PemField} label="Certificate" pasted=${pasted} multiple ...${field('certificate')}
        hint="With its intermediates: fullchain.pem, or both the .crt and the CA's bundle." />
      <${PemField} label="Private key" pasted=${pasted} ...${field('key')}
        hint="Without a passphrase. It is never shown again." />
      <button type="button" class="link" onClick=${switchInput}>
        ${pasted ? 'Choose files instead' : 'Paste the text instead'}
      </button>
      <div class="findings" role="status">
        ${outcome ? html`<${Findings} outcome=${outcome} />` : isChecking && named('waiting', 'Checking…')}
      </div>
      <${Failure} error=${error} />
      <div class="buttons">
        <button class="main" disabled=${busy || !outcome}>${action}${outcome?.warnings.length ? ' anyway' : ''}</button>
        <button type="button" onClick=${close}>Cancel</button>
      </div>
    </form>`;
}

/** @param {UploadProps} props */
export function uploadCertificate(props) {
  const title = props.replaces ? `Replace ${props.replaces}` : 'Upload a certificate';
  openDialog(title, close => html`<${UploadForm} ...${props} close=${close} />`);
}

/** @param {string} name */
async function remove(name) {
  const path = /** @type {const} */ (`${PATH}/${encodeURIComponent(name)}`);
  const { warnings } = await send('DELETE', withQuery(path, DRY_RUN));
  change({
    title: `Remove ${name}?`,
    text: ['The certificate and its key are deleted.', ...warnings].join(' '),
    action: 'Remove',
    danger: true,
    step: () => ({ method: 'DELETE', path, done: `The certificate of ${name} was removed` }),
  });
}

/** @type {(name: string, isAutomatic: boolean) => View} */
export const uploadButtons = (name, isAutomatic) => html`
  <button type="button" aria-label="Replace ${name}"
    onClick=${() => uploadCertificate({ isAutomatic, replaces: name })}>Replace…</button>
  <button type="button" aria-label="Remove ${name}"
    onClick=${() => remove(name).catch(notifyFailure)}>Remove…</button>`;

/**
 * The uploads that are no longer served, and therefore not in the list of certificates.
 *
 * @param {{ isAutomatic: boolean }} props
 */
export function SupersededUploads({ isAutomatic }) {
  const uploads = useResource(PATH, 10000).data?.certificates.filter(upload => upload.superseded) ?? [];
  const canChange = useCanChange();
  if (!uploads.length) return null;
  return html`
    <${Card} id="superseded" title="Uploads that other certificates have replaced">
      <${Table} rows=${uploads} rowKey=${({ name }) => name} columns=${[
        ['Certificate', ({ name }) => html`<strong>${name}</strong>`],
        ['Valid until', upload => date(upload['not-after'])],
        canChange && ['Actions', ({ name }) => uploadButtons(name, isAutomatic), 'actions'],
      ]} />
    <//>`;
}

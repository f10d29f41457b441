// Every change shows its effect before it is made. A change of a document can be undone after.
//
// A change is a list of steps. Each is a request {method, path, body, query}, or has the name of a document in place of the path.
// A step may have a summary, which the preview shows if the API names no effect.
// A step that is a probe is never made; the preview only shows what it would take away.
import { ApiError, documentPath, readDocument, refresh, send, withQuery } from './api.js';
import { localTimes } from './format.js';
import { Failure, html, notify, openDialog, useEffect, useFields, useRef, useState } from './ui.js';

const TYPING = 350; // ms without a key before the effect is asked for

const request = ({ method = 'PATCH', document, path = documentPath(document), body, query, revision }, more) =>
  send(method, withQuery(path, { ...query, ...more }), body, revision);

/**
 * What a change would do. Returns {steps, effects, losses} or {error}, with current false while that is about older input.
 *
 * @param plan gives the steps, or a promise of them; null while the input is incomplete
 * @param input a text that changes whenever the steps would
 */
export function usePreview(plan, input) {
  const [preview, setPreview] = useState({});
  useEffect(() => {
    let wanted = true;
    const show = found => wanted && setPreview({ ...found, input });
    const timer = setTimeout(async () => {
      try {
        const steps = plan && await plan(), effects = [], losses = [];
        for (const step of steps ?? []) {
          const answer = await request(step, { 'dry-run': true });
          losses.push(...answer['takes-away'] ?? []);
          if (!step.probe) effects.push(...answer.effects.filter(line => !losses.includes(line)));
          if (step.summary && !answer.effects.length) effects.push(step.summary);
        }
        show({ steps: steps?.filter(step => !step.probe), effects, losses });
      } catch (error) {
        show({ error });
      }
    }, 'input' in preview ? TYPING : 0);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [input]);
  return { ...preview, current: preview.input === input };
}

export function Effects({ preview: { steps, effects, losses, error, current }, none = 'Nothing changes.' }) {
  return html`
    <div class="effects ${current ? '' : 'stale'}" aria-live="polite">
      <${Failure} error=${error} />
      ${steps && losses.length > 0 && html`
        <div class="losses"><strong>This change removes access or protection</strong><ul>${losses.map(line => html`<li>${localTimes(line)}</li>`)}</ul></div>`}
      ${steps && effects.length > 0 && html`<ul>${effects.map(line => html`<li>${localTimes(line)}</li>`)}</ul>`}
      ${steps && !effects.length && !losses.length && html`<p class="dim">${none}</p>`}
    </div>`;
}

/** Makes the change that a preview has shown. That may be long ago, so this fails with 409 if it would take more away by now. */
export async function save({ steps, losses }, comment) {
  const answers = [], confirmed = new Set();
  for (const step of steps) {
    const answer = await request(step, { 'dry-run': true }), unseen = answer['takes-away']?.find(line => !losses.includes(line));
    if (unseen) throw new ApiError(409, `nothing was changed, because the preview did not show this effect: ${unseen}`);
    if (answer['needs-confirmation']) confirmed.add(step);
  }
  try {
    for (const step of steps) answers.push(await request(step, { comment: step.document && comment, confirm: confirmed.has(step) }));
  } finally {
    refresh();
  }
  const { message } = answers.at(-1), { document } = steps[0];
  notify(message ? `${comment}: ${message}` : `${comment}: done`,
    steps.length === 1 && document ? () => undo(document, comment, answers[0].revision) : null);
}

/** Asks whether to take back a revision of a document. That fails if the document has a newer one. */
export function undo(document, what, revision) {
  change({
    title: 'Undo this change?', text: what, action: 'Undo',
    step: () => ({ document, method: 'POST', path: `${documentPath(document)}/revert`, revision: `"${revision}"`, comment: `Undo: ${what}` }),
  });
}

function ChangeForm({ text, initial = {}, fields, action, step, onDone, close }) {
  const [values, field] = useFields(initial), [failure, setFailure] = useState(null), [busy, setBusy] = useState(false);
  const [attempt, setAttempt] = useState(0), revisions = useRef({});

  /** The revision is read once, so that nobody overwrites what somebody else has changed while the dialog was open. */
  async function plan() {
    const wanted = step(values);
    if (wanted.document) wanted.revision ??= revisions.current[wanted.document] ??= (await readDocument(wanted.document)).revision;
    return [wanted];
  }
  const preview = usePreview(Object.values(values).includes('') ? null : plan, JSON.stringify([values, attempt]));
  const ready = preview.current && preview.steps && !busy;

  async function submit(event) {
    event.preventDefault();
    if (!ready) return;
    setBusy(true);
    try {
      await save(preview, preview.steps[0].comment);
      close();
      onDone?.();
    } catch (error) {
      revisions.current = {};
      setFailure(error.status === 412 || error.status === 409 ? new Error(`${error.message}. Review the effects again before you continue`) : error);
      setAttempt(attempt + 1);
      setBusy(false);
    }
  }
  return html`
    <form onSubmit=${submit}>
      ${text && html`<p>${text}</p>`}
      ${fields?.(field)}
      <${Effects} preview=${preview} />
      <${Failure} error=${failure} />
      <${Buttons} action=${action} ready=${ready} danger=${preview.losses?.length > 0} close=${close} />
    </form>`;
}

const Buttons = ({ action, ready, danger, close }) => html`
  <div class="buttons">
    <button class=${danger ? 'danger' : 'main'} disabled=${!ready}>${action}</button>
    <button type="button" onClick=${close}>Cancel</button>
  </div>`;

/**
 * Asks before a change of one step, and shows what it will do for each input.
 *
 * @param initial the values of the fields, by name; all are required
 * @param fields makes the fields; see useFields
 * @param step makes the step from the values, with a comment that says what it does
 * @param onDone is called after the change; optional
 */
export const change = ({ title, ...form }) => openDialog(title, close => html`<${ChangeForm} ...${form} close=${close} />`);

function AskForm({ text, initial = {}, fields, action, danger, act, close }) {
  const [values, field] = useFields(initial), [failure, setFailure] = useState(null), [busy, setBusy] = useState(false);
  async function submit(event) {
    event.preventDefault();
    setBusy(true);
    try {
      notify(await act(values));
      refresh();
      close();
    } catch (error) {
      setFailure(error);
      setBusy(false);
    }
  }
  return html`
    <form onSubmit=${submit}>
      <p>${text}</p>
      ${fields?.(field)}
      <${Failure} error=${failure} />
      <${Buttons} action=${action} ready=${!busy} danger=${danger} close=${close} />
    </form>`;
}

/** Asks before something that has no preview. act does it, and returns what was done. */
export const ask = ({ title, ...form }) => openDialog(title, close => html`<${AskForm} ...${form} close=${close} />`);

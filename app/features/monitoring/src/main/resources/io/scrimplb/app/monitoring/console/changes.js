// Dialogs that make a change, which is a list of steps. A change of a document can be undone afterwards.
import { ApiError, documentPath, readDocument, refresh, send, withQuery } from './api.js';
import { html, notify, notifyFailure, openDialog, Refusal, useFields, useState } from './ui.js';

/** @import { Query } from './api.js' */
/** @import { Bind } from './ui.js' */

/**
 * One request of a change.
 *
 * @typedef {object} Step
 * @property {string} [method] PATCH by default
 * @property {string} [document] the name of the shared document that it changes
 * @property {string} [path] that of the document by default
 * @property {object | string} [body]
 * @property {Query} [query]
 * @property {string | null} [revision] the step fails if the document has another one by now
 */

/**
 * What a dialog asks.
 *
 * @template Values
 * @typedef {object} Question
 * @property {string} title
 * @property {string} [text]
 * @property {string} action the text of the button
 * @property {boolean} [danger] whether the action destroys something; a dialog without fields then begins on Cancel
 * @property {Values} [initial] the values of the fields, by name
 * @property {(field: Bind<Values>) => View} [fields]
 */

/**
 * Performs an action, and may return a message for the user.
 *
 * @template Values
 * @typedef {{ act: (values: Values) => Promise<string | null | void> }} Action
 */

/**
 * @template Values
 * @typedef {object} OneStep
 * @property {(values: Values) => Step & { comment: string }} step makes the step, with a comment that says what it does
 * @property {() => void} [onDone] is called after the change
 */

/** @type {(step: Step, more: Query) => Promise<Api.Change>} */
const request = ({ method = 'PATCH', document = '', path = documentPath(document), body, query, revision }, more) =>
  send(method, withQuery(path, { ...query, ...more }), body, revision);

/**
 * Throws the error that a step would cause, and changes nothing.
 *
 * @param {Step} step
 */
export const validate = step => request(step, { 'dry-run': true });

/**
 * Makes a change. If it has several steps, all are validated first, so that a mistake does not leave it half done.
 *
 * @param {Step[]} steps
 * @param {string} comment
 */
export async function save(steps, comment) {
  /** @type {Api.Change[]} */
  const answers = [];
  if (steps.length > 1) for (const step of steps) await validate(step);
  try {
    for (const step of steps) answers.push(await request(step, { comment: step.document && comment }));
  } finally {
    refresh();
  }
  const { notes, message = notes?.join('; ') } = answers[answers.length - 1];
  const { document } = steps[0];
  notify(
    message ? `${comment}: ${message}` : `${comment}: done`,
    steps.length === 1 && document ? () => undo(document, comment, answers[0].revision) : null,
  );
}

/**
 * Asks whether to take back a revision of a document. That fails if the document has a newer one.
 *
 * @param {string} document
 * @param {string} what
 * @param {string | undefined} revision
 */
export function undo(document, what, revision) {
  change({
    title: 'Undo this change?',
    text: what,
    action: 'Undo',
    step: () => ({
      document,
      method: 'POST',
      path: `${documentPath(document)}/revert`,
      revision: `"${revision}"`,
      comment: `Undo: ${what}`,
    }),
  });
}

/**
 * Asks before a change of one step.
 *
 * @template Values
 * @param {Question<Values> & OneStep<Values>} change
 */
export function change({ step, onDone, ...form }) {
  // The revision is read when the dialog opens, so that a change made by somebody else in the meantime is not
  // overwritten.
  const { document } = step(form.initial ?? /** @type {Values} */ ({}));
  const readRevision = async () => document && (await readDocument(document)).revision;
  /** @param {string | null | undefined} revision */
  const open = revision =>
    ask({
      ...form,
      async act(values) {
        const wanted = { revision, ...step(values) };
        try {
          await save([wanted], wanted.comment);
        } catch (error) {
          if (!(error instanceof ApiError) || error.status !== 412) throw error;
          revision = await readRevision();
          throw new Error(`${error.message}. Review that change before you continue`);
        }
        onDone?.();
      },
    });
  readRevision().then(open, notifyFailure);
}

/**
 * @template Values
 * @param {Omit<Question<Values>, 'title'> & Action<Values> & { close: () => void }} props
 */
function AskForm({ text, initial = /** @type {Values} */ ({}), fields, action, danger, act, close }) {
  const [values, field] = useFields(initial);
  const [failure, setFailure] = useState(/** @type {Error | null} */ (null));
  const [busy, setBusy] = useState(false);
  /** @param {Event} event */
  async function submit(event) {
    event.preventDefault();
    setBusy(true);
    try {
      const done = await act(values);
      if (done) notify(done);
      refresh();
      close();
    } catch (error) {
      setFailure(/** @type {Error} */ (error));
      setBusy(false);
    }
  }
  return html`
    <form onSubmit=${submit}>
      ${text && html`<p>${text}</p>`}
      ${fields?.(field)}
      <${Refusal} error=${failure} />
      <div class="buttons">
        <button class=${danger ? 'danger' : 'main'} disabled=${busy}>${action}</button>
        <button type="button" autofocus=${danger && !fields} onClick=${close}>Cancel</button>
      </div>
    </form>`;
}

/**
 * Asks before an action.
 *
 * @template Values
 * @param {Question<Values> & Action<Values>} question
 */
export const ask = ({ title, ...form }) => openDialog(title, close => html`<${AskForm} ...${form} close=${close} />`);

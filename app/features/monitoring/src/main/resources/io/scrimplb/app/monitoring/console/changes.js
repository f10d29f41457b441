// Dialogs that make a change, which is one request. It can be undone afterwards.
import { ApiError, documentPath, readDocument, refresh, relativePath, request, withQuery } from './api.js';
import { PROTECTION } from './facts.js';
import { list, sentence } from './format.js';
import { titleOf } from './titles.js';
import { html, notify, notifyFailure, openDialog, Refusal, useFields, useState } from './ui.js';

/** @import { Query } from './api.js' */
/** @import { Bind } from './ui.js' */

/**
 * The request of a change.
 *
 * @typedef {object} Step
 * @property {string} [method] PATCH by default
 * @property {string} [document] the name of the shared document that it changes
 * @property {string} [path] that of the document by default
 * @property {object | string} [body]
 * @property {Query} [query]
 * @property {string} [comment] for its event, if the changed keys do not tell the purpose
 * @property {string | null} [revision] the step fails if the document has another one by now
 */

/**
 * What a dialog asks.
 *
 * @template Values
 * @typedef {object} Question
 * @property {string} title
 * @property {string} [text]
 * @property {Maybe<string>} [warning]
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
 * @property {(values: Values) => Step & { done: string }} step makes the step, with the sentence for its success
 * @property {() => void} [onDone] is called after the change
 */

/** @type {(step: Step, more: Query) => ReturnType<typeof request>} */
const perform = ({ method = 'PATCH', document = '', path = documentPath(document), body, query, revision }, more) =>
  request(method, withQuery(path, { ...query, ...more }), body, revision);

/**
 * Throws the error that a step would cause, and changes nothing.
 *
 * @param {Step} step
 * @returns {Promise<Api.Change>}
 */
export const validate = async step => (await perform(step, { 'dry-run': true })).content;

/** @param {Api.LostProtection[number]} loss */
const removesProtection = ({ protection }) => protection.length > 0;

/**
 * What an answer adds to the fact that the change was made.
 *
 * @param {Api.Change} answer
 */
export function remarksOf({ notes, missing, message }) {
  if (notes) return notes;
  const isSavedEverywhere = missing ? Object.keys(missing).length === 0 : message === 'saved';
  return message && !isSavedEverywhere ? [message] : [];
}

/**
 * Makes a change without telling the user.
 *
 * @param {Step} step
 */
export const write = step => perform(step, { comment: step.comment });

/**
 * Makes a change, and tells the user.
 *
 * @param {Step} step
 * @param {string} done the sentence that says what has happened
 */
export async function save(step, done) {
  const { content, undoPath } = await write(step).finally(refresh);
  notify([done, ...remarksOf(content)].map(sentence).join(' '), undoPath ? () => undo(undoPath, done) : null);
}

/**
 * Says which running applications would lose routes to a redirect.
 *
 * @param {Api.Change} preview
 */
export const takeoversOf = ({ takeovers = [] }) =>
  takeovers.map(text => `${text.split('. ')[0]}. Its visitors will be redirected.`);

/** @param {Api.LostProtection[number]} loss */
function describeLoss({ application, protection }) {
  if (!protection.length)
    return `${titleOf(application)} will accept users, passwords or networks that it refuses now.`;
  const kinds = protection.map(kind => (kind === 'refusal' ? 'fixed refusal' : PROTECTION[kind].toLowerCase()));
  return `${titleOf(application)} will lose its ${list(kinds)}.`;
}

/**
 * Asks whether to take back a change, and warns if that removes protection. The load balancer refuses if something has
 * been edited since.
 *
 * @param {string} path of the call, as the API gives it
 * @param {string} what describes the change
 */
export async function undo(path, what) {
  const step = { method: 'POST', path: relativePath(path) };
  try {
    const preview = await validate(step);
    const losses = preview['lost-protection'] ?? [];
    const opens = losses.some(removesProtection);
    const warnings = [
      ...losses.map(describeLoss),
      ...(opens ? ['Strangers may then get in.'] : []),
      ...takeoversOf(preview),
    ];
    ask({
      title: 'Undo this change?',
      text: sentence(what),
      warning: warnings.join(' '),
      action: opens ? 'Undo and remove the protection' : 'Undo',
      danger: warnings.length > 0,
      act: () => save(step, 'The change was undone'),
    });
  } catch (error) {
    notify(sentence(/** @type {Error} */ (error).message));
  }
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
          await save(wanted, wanted.done);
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
function AskForm({ text, warning, initial = /** @type {Values} */ ({}), fields, action, danger, act, close }) {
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
      ${warning && html`<p class="caution">${warning}</p>`}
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

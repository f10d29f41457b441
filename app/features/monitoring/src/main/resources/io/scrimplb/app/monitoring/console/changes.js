// Dialogs that make a change. A change of a document can be undone afterwards.
//
// A change is a list of steps. Each is a request {method, path, body, query}, or has the name of a document in place of the path.
import { documentPath, readDocument, refresh, send, withQuery } from './api.js';
import { Failure, html, notify, openDialog, useFields, useState } from './ui.js';

const request = ({ method = 'PATCH', document, path = documentPath(document), body, query, revision }, more) =>
  send(method, withQuery(path, { ...query, ...more }), body, revision);

/** Throws the error that a step would cause, and changes nothing. */
export const validate = step => request(step, { 'dry-run': true });

/** Makes a change. If it has several steps, all are validated first, so that a mistake does not leave it half done. */
export async function save(steps, comment) {
  const answers = [];
  if (steps.length > 1) for (const step of steps) await validate(step);
  try {
    for (const step of steps) answers.push(await request(step, { comment: step.document && comment }));
  } finally {
    refresh();
  }
  const { message } = answers.at(-1);
  const { document } = steps[0];
  notify(
    message ? `${comment}: ${message}` : `${comment}: done`,
    steps.length === 1 && document ? () => undo(document, comment, answers[0].revision) : null,
  );
}

/** Asks whether to take back a revision of a document. That fails if the document has a newer one. */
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
 * @param initial the values of the fields, by name; all are required
 * @param fields makes the fields; see useFields
 * @param step makes the step from the values, with a comment that says what it does
 * @param onDone is called after the change; optional
 */
export function change({ step, onDone, ...form }) {
  // The revision is read when the dialog opens, so that a change made by somebody else in the meantime is not overwritten.
  const { document } = step(form.initial ?? {});
  const readRevision = async () => document && (await readDocument(document)).revision;
  const open = revision =>
    ask({
      ...form,
      async act(values) {
        const wanted = { revision, ...step(values) };
        try {
          await save([wanted], wanted.comment);
        } catch (error) {
          if (error.status !== 412) throw error;
          revision = await readRevision();
          throw new Error(`${error.message}. Review that change before you continue`);
        }
        onDone?.();
      },
    });
  readRevision().then(open, error => notify(error.message));
}

function AskForm({ text, initial = {}, fields, action, danger, act, close }) {
  const [values, field] = useFields(initial);
  const [failure, setFailure] = useState(null);
  const [busy, setBusy] = useState(false);
  async function submit(event) {
    event.preventDefault();
    setBusy(true);
    try {
      const done = await act(values);
      if (done) notify(done);
      refresh();
      close();
    } catch (error) {
      setFailure(error);
      setBusy(false);
    }
  }
  return html`
    <form onSubmit=${submit}>
      ${text && html`<p>${text}</p>`}
      ${fields?.(field)}
      <${Failure} error=${failure} />
      <div class="buttons">
        <button class=${danger ? 'danger' : 'main'} disabled=${busy}>${action}</button>
        <button type="button" onClick=${close}>Cancel</button>
      </div>
    </form>`;
}

/** Asks before an action. act performs it, and may return a message for the user. */
export const ask = ({ title, ...form }) => openDialog(title, close => html`<${AskForm} ...${form} close=${close} />`);

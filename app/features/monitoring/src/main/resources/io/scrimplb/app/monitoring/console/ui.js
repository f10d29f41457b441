// The parts from which all pages are made. Preact treats every text as text, so nothing that another machine says
// becomes markup.
import { read, withQuery } from './api.js';
import { sentence } from './format.js';

/** @import { ApiError, Query } from './api.js' */

/**
 * @typedef {object} SharedState
 * @property {Api.Session} session
 * @property {Api.Overview} site
 * @property {ApiError} [lost] why the site is out of date
 * @property {Span} span
 * @property {(span: Span) => void} setSpan
 */

/** @typedef {keyof typeof SPANS} Span */
/** @typedef {keyof typeof MARKS} MarkState */
/** @typedef {{ parts: string[], query: Record<string, string | undefined> }} Route */
/** @typedef {{ route: Route }} RouteProps */

export const { render } = preact;
export const { useContext, useEffect, useMemo, useRef, useState } = preactHooks;
export const html = htm.bind(preact.h);

/** What every page knows: the session, the answer of /overview as site, and the time span. */
export const Shared = preact.createContext(/** @type {SharedState} */ ({}));
export const useCanChange = () => useContext(Shared).session.role === 'operator';

/**
 * The ms between two readings of the overview: 3 s up to 200 applications, 15 s from 1,000 on, because each reading
 * passes over all.
 *
 * @param {Api.Overview} site
 */
export const pace = site => Math.min(15000, Math.max(3000, 15 * site.totals.applications));

export const SPANS = { '15m': '15 minutes', '1h': 'hour', '24h': '24 hours', '30d': '30 days' };

/**
 * The address after the '#': its parts, and the parameters.
 *
 * @returns {Route}
 */
export function currentRoute() {
  const [path, query] = location.hash.slice(1).split('?');
  let parts;
  try {
    parts = path.split('/').filter(Boolean).map(decodeURIComponent);
  } catch {
    parts = [path];
  }
  // An alert links to an application as /#blog.
  return {
    parts: path && !path.startsWith('/') ? ['apps', ...parts] : parts,
    query: Object.fromEntries(new URLSearchParams(query)),
  };
}

/**
 * The present address with changed parameters.
 *
 * @param {Query} changes
 */
export const linkWith = changes =>
  withQuery(location.hash.split('?')[0] || '#/', { ...currentRoute().query, ...changes });

/**
 * Changes parameters of the address, without a new entry in the history of the browser.
 *
 * @param {Query} changes
 */
export function setQuery(changes) {
  history.replaceState(null, '', linkWith(changes));
  dispatchEvent(new Event('hashchange'));
}

/** @param {string} name */
export const applicationLink = name => `#/apps/${encodeURIComponent(name)}`;

/**
 * @template {keyof WindowEventMap} Type
 * @param {Type} type
 * @param {(event: WindowEventMap[Type]) => void} listener
 * @param {unknown[]} [dependencies]
 */
export function useEvent(type, listener, dependencies = []) {
  preactHooks.useLayoutEffect(() => {
    addEventListener(type, listener);
    return () => removeEventListener(type, listener);
  }, dependencies);
}

/**
 * Lets a double click act once. Its second click would repeat the action, or hit what the first one has brought up,
 * such as the button that confirms a dialog. Only a control with data-repeats counts every click.
 *
 * @param {MouseEvent} event
 */
export function ignoreRepeatedClick(event) {
  const control = event.target instanceof Element && event.target.closest('a, button, summary');
  if (event.detail < 2 || !control || control.hasAttribute('data-repeats')) return;
  event.preventDefault();
  event.stopPropagation();
}

/**
 * What has been read. The last data stay when a reading fails or the path changes.
 *
 * @template T
 * @typedef {object} Resource
 * @property {T} [data]
 * @property {string} [path] from which the data were read
 * @property {ApiError} [error]
 * @property {number} [since] the time of the first failure
 */

/**
 * Reads a resource while the page is visible, and after each change.
 *
 * @template {string} Path
 * @param {Path | null} path null to read nothing
 * @param {number | ((data: Api.Answer<'GET', Path>, took: number) => number)} pause ms between two readings, or a
 *   function that gives them for an answer and the ms that it took
 * @param {string} [version] reads at once when it changes
 */
export function useResource(path, pause, version) {
  const [state, setState] = useState(/** @type {Resource<Api.Answer<'GET', Path>>} */ ({}));
  useEffect(() => {
    if (!path) return undefined;
    let turn = 0;
    let failures = 0;
    let timer = 0;
    const poll = async () => {
      const mine = ++turn;
      clearTimeout(timer);
      if (document.hidden) return;
      try {
        const asked = performance.now();
        const data = await read(path);
        if (mine !== turn) return;
        setState({ data, path });
        timer = setTimeout(poll, typeof pause === 'function' ? pause(data, performance.now() - asked) : pause);
      } catch (error) {
        if (mine !== turn) return;
        setState(last => ({
          ...last,
          error: /** @type {ApiError} */ (error),
          since: last.since ?? Date.now(),
        }));
        // What was added a moment ago may not be listed yet.
        timer = setTimeout(poll, Math.min(3000, 500 * ++failures));
      }
    };
    poll();
    addEventListener('refresh', poll);
    document.addEventListener('visibilitychange', poll);
    return () => {
      turn++;
      clearTimeout(timer);
      removeEventListener('refresh', poll);
      document.removeEventListener('visibilitychange', poll);
    };
  }, [path, version]);
  return state;
}

/**
 * A value that follows another one when that has stopped changing, such as what somebody types.
 *
 * @template T
 * @param {T} value
 * @param {number} [delay] in ms
 */
export function useSettled(value, delay = 300) {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delay);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

const CIRCLE = 'M10 0a10 10 0 1 0 0 20a10 10 0 0 0 0-20';
/** Each state has a shape and a sign of its own, so that colour is never the only difference. */
const MARKS = {
  ok: ['Fine', CIRCLE, 'M5.8 10.4l2.8 2.8 5.6-6'],
  warning: [
    'Needs attention',
    'M8.3 1.5a2 2 0 0 1 3.4 0l8 14.5a2 2 0 0 1-1.7 3H2a2 2 0 0 1-1.7-3z',
    'M10 6.5v5M10 15v.1',
  ],
  error: [
    'Error',
    'M4 .5h12a3.5 3.5 0 0 1 3.5 3.5v12a3.5 3.5 0 0 1-3.5 3.5H4a3.5 3.5 0 0 1-3.5-3.5V4A3.5 3.5 0 0 1 4 .5',
    'M6.5 6.5l7 7M13.5 6.5l-7 7',
  ],
  paused: ['Paused', CIRCLE, 'M7.7 6.5v7M12.3 6.5v7'],
  waiting: ['Waiting', CIRCLE, 'M10 5.5V10l3 2'],
};

/** @param {{ state: MarkState }} props */
export function Mark({ state }) {
  const [name, shape, sign] = MARKS[state];
  return html`
    <svg class="mark ${state}" viewBox="0 0 20 20" role="img" aria-label=${name}>
      <path d=${shape} /><path d=${sign} />
    </svg>`;
}

const ICONS = {
  lock: 'M5 9h10v8H5zM7 9V6.5a3 3 0 0 1 6 0V9',
  open: 'M11 4h5v5M16 4l-7 7M8 5H4v11h11v-4',
  dots: 'M10 4v.1M10 10v.1M10 16v.1',
};

/** @param {{ name: keyof typeof ICONS }} props */
export const Icon = ({ name }) =>
  html`<svg class="icon ${name}" viewBox="0 0 20 20" aria-hidden="true"><path d=${ICONS[name]} /></svg>`;

/**
 * A button that unfolds links and buttons. Tab or the arrow keys move between them, and Escape folds them again.
 *
 * @param {{ label: string, children: View }} props
 */
export function Menu({ label, children }) {
  const [open, setOpen] = useState(false);
  const root = useRef(/** @type {HTMLElement | null} */ (null));
  const controls = () => /** @type {HTMLElement[]} */ ([...(root.current?.querySelectorAll('a, button') ?? [])]);
  /** @param {Event} event */
  function closeIfOutside({ target }) {
    if (!(target instanceof Node && root.current?.contains(target))) setOpen(false);
  }
  // A dialog gives the focus back to the element that had it, which therefore has to stay.
  function close() {
    controls()[0].focus();
    setOpen(false);
  }
  /** @param {KeyboardEvent} event */
  function move(event) {
    if (event.key === 'Escape') close();
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!step || !open) return;
    event.preventDefault();
    const all = controls();
    all.at((all.findIndex(control => control.matches(':focus')) + step) % all.length)?.focus();
  }
  useEvent('pointerdown', closeIfOutside);
  useEvent('keyup', closeIfOutside);
  useEffect(() => {
    root.current?.querySelector('div')?.scrollIntoView({ block: 'nearest' });
  }, [open]);
  return html`
    <div class="menu" ref=${root} onKeyDown=${move}>
      <button type="button" aria-label=${label} aria-expanded=${open} onClick=${() => setOpen(!open)}>
        <${Icon} name="dots" />
      </button>
      ${open && html`<div onClick=${close}>${children}</div>`}
    </div>`;
}

/**
 * A folded part of a card. Its content is made, and reads its data, only while it is unfolded.
 *
 * @param {{ id: string, title: string, children: View }} props
 */
export function Fold({ id, title, children }) {
  const [open, setOpen] = useState(false);
  /** @param {{ target: HTMLDetailsElement }} event */
  const toggle = event => setOpen(event.target.open);
  return html`
    <details id=${id} class="fold" onToggle=${toggle}>
      <summary>${title}</summary>${open && html`<div>${children}</div>`}
    </details>`;
}

/**
 * @typedef {object} CardProps
 * @property {string} [id]
 * @property {string} title
 * @property {View} [tools]
 * @property {View} children
 */

/** @param {CardProps} props */
export const Card = ({ id, title, tools, children }) => html`
  <section class="card" id=${id} aria-label=${title}>
    <div class="title"><h2>${title}</h2>${tools && html`<div class="tools">${tools}</div>`}</div>
    ${children}
  </section>`;

/**
 * @typedef {object} PageProps
 * @property {string} title
 * @property {View} [lead]
 * @property {View} [tools]
 * @property {View} children
 */

/** @param {PageProps} props */
export function Page({ title, lead, tools, children }) {
  return html`
    <div class="title top">
      <div><h1>${title}</h1>${lead && html`<p class="dim">${lead}</p>`}</div>
      ${tools && html`<div class="tools">${tools}</div>`}
    </div>
    ${children}`;
}

/** @param {{ error?: Error | null }} props */
export const Failure = ({ error }) => error && html`<p class="failure" role="alert">${sentence(error.message)}</p>`;

/**
 * Says why a form was not saved, and brings back the focus, which its disabled button has lost.
 *
 * @param {{ error: (Error & { inputs?: HTMLElement[] }) | null }} props
 */
export function Refusal({ error }) {
  const message = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => {
    const inputs = error?.inputs ?? [];
    for (const input of inputs) {
      input.ariaInvalid = 'true';
      input.closest('details')?.setAttribute('open', '');
    }
    if (inputs.length) inputs[0].focus();
    else if (!message.current?.closest('form')?.contains(document.activeElement)) message.current?.focus();
    return () => {
      for (const input of inputs) input.ariaInvalid = null;
    };
  }, [error]);
  return error && html`<p class="failure" role="alert" tabindex="-1" ref=${message}>${sentence(error.message)}</p>`;
}

/**
 * Stands in for a resource that has no data yet.
 *
 * @param {{ of: { error?: Error } }} props
 */
export const Pending = ({ of }) =>
  of.error ? html`<${Failure} error=${of.error} />` : html`<p class="none">Loading…</p>`;

/**
 * Says why the data of a resource are not those that were asked for, unless the whole page says so already.
 *
 * @param {{ of: { error?: Error } }} props
 */
export const Stale = ({ of }) => !useContext(Shared).lost && html`<${Failure} error=${of.error} />`;

/**
 * @template Row
 * @typedef {[heading: string, cell: (row: Row) => View, style?: string]} Column
 */

/**
 * @template Row
 * @typedef {object} TableProps
 * @property {string} [kind]
 * @property {Maybe<Column<Row>>[]} columns
 * @property {Row[]} rows
 * @property {(row: Row) => string} rowKey
 * @property {(row: Row) => View} [note] a line across all columns, below its row
 * @property {string} [none] is shown in place of a table without rows
 */

/**
 * A table. On a phone, each row becomes a block whose cells have their headings beside them.
 *
 * @template Row
 * @param {TableProps<Row>} props
 */
export function Table({ kind = '', columns, rows, rowKey, note, none }) {
  if (!rows.length) return html`<p class="none">${none}</p>`;
  const shown = columns.filter(Boolean);
  const headings = shown.map(([heading, , style]) => html`<th scope="col" class=${style}><span>${heading}</span></th>`);
  /** @param {Row} row */
  const cells = row =>
    shown.map(([heading, cell, style]) => html`<td class=${style} data-heading=${heading}>${cell(row)}</td>`);
  /** @param {Row} row */
  function showRow(row) {
    const text = note?.(row);
    return [
      html`<tr key=${rowKey(row)}>${cells(row)}</tr>`,
      text && html`<tr key="${rowKey(row)} note" class="note"><td colspan=${shown.length}>${text}</td></tr>`,
    ];
  }
  return html`
    <table class=${kind}>
      <thead><tr>${headings}</tr></thead>
      <tbody>${rows.flatMap(showRow)}</tbody>
    </table>`;
}

/**
 * Two lines in a cell; the second is the less important one.
 *
 * @param {View} first
 * @param {View} second
 */
export const lines = (first, second) => html`<div>${first}${second && html`<small>${second}</small>`}</div>`;

/**
 * The first cell of a row: its state and name, with more below.
 *
 * @param {MarkState} state
 * @param {View} name
 * @param {...View} more
 */
export const named = (state, name, ...more) =>
  html`<div class="named"><${Mark} state=${state} /><div><strong>${name}</strong>${more}</div></div>`;

/** @typedef {[name: string, value: View, style?: string]} Figure */

/** @param {Figure} figure */
const showFigure = ([name, value, style]) => html`<div><dt>${name}</dt><dd class=${style}>${value}</dd></div>`;

/** @param {{ of: Maybe<Figure>[] }} props */
export const Figures = ({ of }) => html`<dl class="figures">${of.filter(Boolean).map(showFigure)}</dl>`;

/**
 * Radio buttons that look like tabs.
 *
 * @template {string} T
 * @param {Binding<T> & { options: [value: NoInfer<T>, text: string][] }} props
 */
export const Switch = ({ name, options, value, onChange }) => html`
  <div class="switch" role="radiogroup" aria-label=${name}>${options.map(
    ([one, text]) => html`
    <label>
      <input type="radio" name=${name} value=${one} checked=${one === value} onChange=${() => onChange(one)} />
      <span>${text}</span>
    </label>`,
  )}
  </div>`;

export function SpanSwitch() {
  const { span, setSpan } = useContext(Shared);
  return html`<${Switch} name="Time span" value=${span} onChange=${setSpan}
    options=${[['15m', '15 min'], ['1h', '1 h'], ['24h', '24 h'], ['30d', '30 days']]} />`;
}

/**
 * A search field whose text is the parameter filter of the address. The key '/' leads to it.
 *
 * @param {{ label: string, value?: string }} props
 */
export const Filter = ({ label, value = '' }) => html`
  <input id="filter" type="search" aria-label=${label} placeholder=${label}
    value=${value} autocomplete="off" spellcheck=${false}
    onInput=${event => setQuery({ filter: event.target.value, page: null })} />`;

/**
 * The props that tie a field to a value of its form.
 *
 * @template T
 * @typedef {{ name: string, value: T, onChange: (value: T) => void }} Binding
 */

/**
 * @template Values
 * @typedef {<Name extends keyof Values & string>(name: Name) => Binding<Values[Name]>} Bind
 */

/**
 * The state of a form, and a function that gives a field its name, value and listener.
 *
 * @template Values
 * @param {Values} initial
 * @returns {[values: Values, field: Bind<Values>, set: (changes: Partial<Values>) => void]}
 */
export function useFields(initial) {
  const [values, setValues] = useState(initial);
  /** @param {Partial<Values>} changes */
  const set = changes => setValues(last => ({ ...last, ...changes }));
  return [
    values,
    name => ({ name, value: values[name], onChange: value => setValues(last => ({ ...last, [name]: value })) }),
    set,
  ];
}

/**
 * @typedef {object} FieldProps
 * @property {string} label
 * @property {View} [hint]
 * @property {string} value
 * @property {(value: string) => void} onChange
 * @property {string} [name]
 * @property {string} [type]
 * @property {string} [placeholder]
 * @property {string} [autocomplete]
 * @property {boolean} [required]
 * @property {string} [min]
 * @property {string} [max]
 */

/** @param {FieldProps} props */
export const Field = ({ label, hint, onChange, ...input }) => html`
  <label class="field"><span>${label}</span>
    <input autocomplete="off" autocapitalize="off" spellcheck=${false} ...${input}
      onInput=${event => onChange(event.target.value)} />
    ${hint && html`<small>${hint}</small>`}
  </label>`;

/** @param {Binding<string> & { label: string, options: string[][], disabled?: boolean }} props */
export const Select = ({ label, options, onChange, ...select }) => html`
  <label class="field"><span>${label}</span>
    <select ...${select} onChange=${event => onChange(event.target.value)}>
      ${options.map(([value, text]) => html`<option value=${value}>${text}</option>`)}
    </select>
  </label>`;

/** @param {Binding<boolean> & { children: View }} props */
export const Check = ({ name, value, onChange, children }) => html`
  <label class="check">
    <input type="checkbox" name=${name} checked=${value} onChange=${event => onChange(event.target.checked)} />
    <span>${children}</span>
  </label>`;

/**
 * @typedef {object} CopyableProps
 * @property {string} id
 * @property {string} label
 * @property {string} text
 */

/**
 * Text to copy, such as a command.
 *
 * @param {CopyableProps} props
 */
export function Copyable({ id, label, text }) {
  const [copied, setCopied] = useState(/** @type {string | null} */ (null));
  const shown = useRef(/** @type {HTMLElement | null} */ (null));
  // Browsers offer the clipboard on https and localhost only.
  const copy = () =>
    (navigator.clipboard?.writeText(text) ?? Promise.reject(new Error('no clipboard'))).then(
      () => setCopied(text),
      () => shown.current && getSelection()?.selectAllChildren(shown.current),
    );
  return html`
    <div class="copyable">
      <pre id=${id} ref=${shown}>${text}</pre>
      <button type="button" aria-label="Copy ${label}" onClick=${copy}>${copied === text ? 'Copied' : 'Copy'}</button>
    </div>`;
}

/**
 * Shows a dialog until it is closed, unless it is open already. content gets the function that closes it.
 *
 * @param {string} title
 * @param {(close: () => void) => View} content
 */
export function openDialog(title, content) {
  if ([...document.querySelectorAll('dialog[open]')].some(open => open.getAttribute('aria-label') === title)) return;
  const dialog = document.createElement('dialog');
  const close = () => dialog.close();
  dialog.setAttribute('aria-label', title);
  dialog.addEventListener('close', () => {
    removeEventListener('hashchange', close);
    render(null, dialog);
    dialog.remove();
  });
  addEventListener('hashchange', close);
  render(html`<h2>${title}</h2>${content(close)}`, dialog);
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * Says for a while what was done.
 *
 * @param {string} text
 * @param {(() => void) | null} [undo]
 */
export const notify = (text, undo) => dispatchEvent(new CustomEvent('notice', { detail: { text, undo } }));

/** @param {Error} error */
export const notifyFailure = error => notify(error.message);

export function Notice() {
  const [notice, setNotice] = useState(/** @type {WindowEventMap['notice']['detail'] | null} */ (null));
  useEvent('notice', event => setNotice(event.detail));
  useEffect(() => {
    const timer = setTimeout(() => setNotice(null), 20000); // the events keep the undo
    return () => clearTimeout(timer);
  }, [notice]);
  return html`
    <div id="notice" role="status">${
      notice &&
      html`
      <p>${sentence(notice.text)}</p>
      ${notice.undo && html`<button type="button" onClick=${notice.undo}>Undo</button>`}
      <button type="button" onClick=${() => setNotice(null)}>Close</button>`
    }
    </div>`;
}

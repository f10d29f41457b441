// The libraries that index.html loads as global variables, and the calls that check.cjs puts in place of templates.

// Preact declares its own variable.
declare const preactHooks: typeof import('preact/hooks');
declare const htm: { bind(h: typeof preact.h): (texts: TemplateStringsArray, ...values: unknown[]) => View };

/** Anything that can be shown. False, null and undefined show nothing. */
type View = import('preact').ComponentChildren;

/** An entry of a list that a condition may leave out. */
type Maybe<T> = T | false | '' | null | undefined;

interface Array<T> {
  /** Tells TypeScript that filter(Boolean) removes those entries. */
  filter(predicate: BooleanConstructor): Exclude<T, false | '' | null | undefined>[];
}

/** The events that the parts of the console send to each other. */
interface WindowEventMap {
  notice: CustomEvent<{ text: string; undo?: (() => void) | null }>;
  refresh: Event;
  'signed-out': Event;
}

interface ElementProps {
  onChange?: (event: { target: HTMLInputElement }) => void;
  onClick?: (event: MouseEvent) => void;
  onInput?: (event: { target: HTMLInputElement }) => void;
  onKeyDown?: (event: KeyboardEvent) => void;
  onSubmit?: (event: SubmitEvent) => void;
  [attribute: string]: unknown;
}

declare function view(...children: View[]): import('preact').VNode;
declare function element(props: ElementProps): View;
declare function keyed(key: string | number | undefined): object;
declare function withoutProps(component: (props: Record<string, never>) => View): View;

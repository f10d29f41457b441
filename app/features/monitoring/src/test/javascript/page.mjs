// Stands in for the browser and for the admin API, so that the console's decisions can be tested without either.

const storage = { getItem: () => null };
const events = new EventTarget();
Object.assign(globalThis, {
  preact: { createContext: () => ({}) },
  preactHooks: {},
  htm: { bind: () => () => null },
  localStorage: storage,
  sessionStorage: storage,
  addEventListener: events.addEventListener.bind(events),
  dispatchEvent: events.dispatchEvent.bind(events),
});
globalThis.CustomEvent ??= class extends Event {
  constructor(type, { detail }) {
    super(type);
    this.detail = detail;
  }
};

/**
 * Answers the console's requests from now on.
 *
 * @param answers maps 'METHOD path' to the answer, which is a Response or its JSON. Anything else gets 404
 * @returns the list to which the requests that change something are added, each with its call and its body
 */
export function serve(answers) {
  const changes = [];
  globalThis.fetch = async (url, { method, body }) => {
    const call = `${method} ${url.replace('/api/v1/', '')}`;
    if (method !== 'GET' && !call.includes('dry-run')) changes.push({ call, body: body && JSON.parse(body) });
    const answer = answers[call];
    if (!answer) return new Response('not found', { status: 404 });
    const headers = { 'Content-Type': 'application/json', ETag: '"1"' };
    return answer instanceof Response ? answer.clone() : new Response(JSON.stringify(answer), { headers });
  };
  return changes;
}

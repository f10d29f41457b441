// Requests to the admin API, and the token that they carry.
const API = '/api/v1/';
const TOKEN = 'scrimp-token';
const TIMEOUT = 20000; // ms

/** @typedef {Record<string, string | string[] | number | boolean | null | undefined>} Query */

/**
 * A document of the shared configuration.
 *
 * @typedef {{ content?: Api.Keys, revision: string | null }} SharedDocument
 */

export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no answer
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Tells the page that everything should be read again. */
export const refresh = () => dispatchEvent(new Event('refresh'));

/**
 * Keeps a token. That of a session outlasts the tab, because it expires. A typed one may never expire, so it ends with
 * the tab.
 *
 * @param {string} token
 * @param {boolean} isSession
 */
export function keepToken(token, isSession) {
  forgetToken();
  // fetch refuses a header with other characters.
  (isSession ? localStorage : sessionStorage).setItem(TOKEN, token.replace(/[^ -~]/g, '').trim());
}

export function forgetToken() {
  sessionStorage.removeItem(TOKEN);
  localStorage.removeItem(TOKEN);
}

/**
 * A path with the parameters that have a value. They do not change the type of the answer, so the path keeps its type.
 *
 * @template {string} Path
 * @param {Path} path
 * @param {Query} parameters
 */
export function withQuery(path, parameters) {
  const query = new URLSearchParams(
    Object.entries(parameters)
      .filter(([, value]) => value != null && value !== '' && value !== false)
      .map(([name, value]) => [name, String(value)]),
  );
  return /** @type {Path} */ (`${query}` ? `${path}?${query}` : path);
}

/**
 * Says why a request got no answer. A change may have been made all the same.
 *
 * @param {unknown} failure of fetch
 * @param {boolean} isChange
 */
function silence(failure, isChange) {
  const reason =
    failure instanceof DOMException && failure.name === 'TimeoutError'
      ? `The load balancer does not answer within ${TIMEOUT / 1000} seconds.`
      : 'The load balancer does not answer. Check that it runs, and that your SSH tunnel is open if you use one.';
  return new ApiError(0, isChange ? `${reason} Look whether the change was made before you try again.` : reason);
}

/**
 * @param {string} method
 * @param {string} path
 * @param {string | undefined} body
 * @param {string | null | undefined} revision
 */
async function exchange(method, path, body, revision) {
  const token = sessionStorage.getItem(TOKEN) ?? localStorage.getItem(TOKEN);
  const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...(revision && { 'If-Match': revision }) };
  let response;
  let text;
  try {
    const signal = AbortSignal.timeout(TIMEOUT);
    response = await fetch(API + path, { method, headers, cache: 'no-store', body, signal });
    text = (await response.text()).trim();
  } catch (failure) {
    throw silence(failure, method !== 'GET' && !/dry-run|^session$|^password-hashes$/.test(path));
  }
  const type = response.headers.get('Content-Type') ?? '';
  if (response.status === 401 && path !== 'session') dispatchEvent(new Event('signed-out'));
  // The API never answers with a page. That comes from something in front of it, such as a proxy.
  if (type.includes('html'))
    throw new ApiError(0, `Something other than the load balancer has answered, with status ${response.status}.`);
  if (!response.ok) throw new ApiError(response.status, text || `status ${response.status}`);
  return {
    content: type.includes('json') ? JSON.parse(text) : { message: text },
    revision: response.headers.get('ETag'),
    undoPath: response.headers.get('Link')?.match(/<(.+)>; rel="undo"/)?.[1],
  };
}

/** @type {Map<string, ReturnType<typeof exchange>>} */
const changesUnderWay = new Map();

/**
 * Like send, but also returns what the headers of the answer say. A change that is still under way is not sent again,
 * so a form that is submitted twice acts once.
 *
 * @param {string} method
 * @param {string} path
 * @param {object | string} [body]
 * @param {string | null} [revision]
 */
export function request(method, path, body, revision) {
  const text = typeof body === 'object' ? JSON.stringify(body) : body;
  if (method === 'GET') return exchange(method, path, text, revision);
  const key = JSON.stringify([method, path, text, revision]);
  const answer =
    changesUnderWay.get(key) ?? exchange(method, path, text, revision).finally(() => changesUnderWay.delete(key));
  changesUnderWay.set(key, answer);
  return answer;
}

/** @param {string} path as the API gives it in an answer */
export const relativePath = path => path.slice(API.length);

/**
 * Sends a request and returns the answer. Throws an ApiError unless the status is 2xx.
 *
 * @template {string} Method
 * @template {string} Path
 * @param {Method} method
 * @param {Path} path
 * @param {object | string} [body]
 * @param {string | null} [revision] of a document; the request fails with 412 if it has another one by now
 * @returns {Promise<Api.Answer<Method, Path>>}
 */
export const send = async (method, path, body, revision) => (await request(method, path, body, revision)).content;

/**
 * @template {string} Path
 * @param {Path} path
 */
export const read = path => send('GET', path);

/**
 * Returns a handler for a failed request, which turns one status into a result.
 *
 * @template T
 * @param {number} status
 * @param {T} result
 * @returns {(error: ApiError) => T | Promise<never>}
 */
const ifStatus = (status, result) => error => (error.status === status ? result : Promise.reject(error));

/**
 * Reads a resource, and returns null if it does not exist.
 *
 * @template {string} Path
 * @param {Path} path
 */
export const find = path => read(path).catch(ifStatus(404, null));

/** @type {(name: string) => `applications/${string}`} */
export const applicationPath = name => `applications/${encodeURIComponent(name)}`;

/** @type {(name: string) => `application-settings/${string}`} */
export const settingsPath = name => `application-settings/${encodeURIComponent(name)}`;

/** @param {string} name */
export const readAccess = name => read(`effective-config/${encodeURIComponent(name)}/access`);

/**
 * Where the instances of an application are defined, in words.
 *
 * @param {string} name
 */
export async function readPlaces(name) {
  const { applications } = await read(withQuery('definitions', { application: name }));
  return applications.flatMap(definition => definition['defined-in'].map(({ place }) => place));
}

/** @param {string} name */
export const readDefinition = name => read(`effective-config/${encodeURIComponent(name)}/definition`);

/** @param {string} name */
export const documentPath = name => `config/${name.split('/').map(encodeURIComponent).join('/')}`;

/**
 * A document of the shared configuration with its revision. It has no content if it does not exist.
 *
 * @param {string} name
 * @returns {Promise<SharedDocument>}
 */
export const readDocument = name => request('GET', documentPath(name)).catch(ifStatus(404, { revision: '"none"' }));

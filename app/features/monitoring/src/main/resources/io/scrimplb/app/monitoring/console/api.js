// Requests to the admin API, and the token that they carry.
const API = '/api/v1/';
const TOKEN = 'scrimp-token';
const TIMEOUT = 20000; // ms

export class ApiError extends Error {
  /** @param status 0 if there was no answer */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** Tells the page that everything should be read again. */
export const refresh = () => dispatchEvent(new Event('refresh'));

/** Keeps a token. That of a session outlasts the tab, because it expires. A typed one may never expire, so it ends with the tab. */
export function keepToken(token, isSession) {
  forgetToken();
  // fetch refuses a header with other characters.
  (isSession ? localStorage : sessionStorage).setItem(TOKEN, token.replace(/[^ -~]/g, '').trim());
}

export function forgetToken() {
  sessionStorage.removeItem(TOKEN);
  localStorage.removeItem(TOKEN);
}

/** A path with the parameters that have a value. */
export function withQuery(path, parameters) {
  const query = new URLSearchParams(
    Object.entries(parameters).filter(([, value]) => value != null && value !== '' && value !== false),
  );
  return `${query}` ? `${path}?${query}` : path;
}

async function request(method, path, body, revision) {
  const token = sessionStorage.getItem(TOKEN) ?? localStorage.getItem(TOKEN);
  const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...(revision && { 'If-Match': revision }) };
  let response;
  let text;
  try {
    response = await fetch(API + path, {
      method,
      headers,
      cache: 'no-store',
      body: typeof body === 'object' ? JSON.stringify(body) : body,
      signal: AbortSignal.timeout(TIMEOUT),
    });
    text = (await response.text()).trim();
  } catch {
    throw new ApiError(0, 'The load balancer does not answer.');
  }
  if (response.status === 401 && path !== 'session') dispatchEvent(new Event('signed-out'));
  if (!response.ok) throw new ApiError(response.status, text || `status ${response.status}`);
  const isJson = response.headers.get('Content-Type')?.includes('json');
  return { content: isJson ? JSON.parse(text) : { message: text }, revision: response.headers.get('ETag') };
}

/**
 * Sends a request and returns the answer. Throws an ApiError unless the status is 2xx.
 *
 * @param revision of a document; the request fails with 412 if it has another one by now
 */
export const send = async (method, path, body, revision) => (await request(method, path, body, revision)).content;

export const read = path => send('GET', path);

/** The same, with null for what does not exist. */
export const find = path => read(path).catch(error => (error.status === 404 ? null : Promise.reject(error)));

export const applicationPath = name => `applications/${encodeURIComponent(name)}`;

export const filePath = name => `local-applications/${encodeURIComponent(name)}`;

/** The file of an application of this machine; null if it is defined in another way. */
export const readFile = name =>
  find(filePath(name)).catch(error => (error.status === 409 ? null : Promise.reject(error)));

export const documentPath = name => `config/${name.split('/').map(encodeURIComponent).join('/')}`;

/** A document of the shared configuration with its revision. It has no content if it does not exist. */
export const readDocument = name =>
  request('GET', documentPath(name)).catch(error =>
    error.status === 404 ? { revision: '"none"' } : Promise.reject(error),
  );

// The client for the node's HTTP API, which runs console commands.

/** A failed request. */
export class ApiError extends Error {
  /**
   * @param {string} words
   * @param {number} status the HTTP status, or 0 if the node did not respond
   */
  constructor(words, status) {
    super(words);
    this.status = status;
  }
}

const TIMEOUT_MILLIS = 15_000;
const LOGIN = '/api/login';
/** Marks requests from these pages. The header prevents CSRF and suppresses the browser's password dialog. */
const CSRF_HEADER = {'x-trestle': '1'};

/**
 * @param {string} path
 * @param {RequestInit} [how]
 * @returns {Promise<any>}
 */
async function request(path, how = {}) {
  let answer;
  try {
    answer = await fetch(path, {signal: AbortSignal.timeout(TIMEOUT_MILLIS), headers: CSRF_HEADER, ...how});
  } catch (silent) {
    throw new ApiError(String(silent), 0);
  }
  const told = await answer.json().catch((broken) => {
    if (answer.ok) throw new ApiError(String(broken), 0); // The response was truncated.
    return {};
  });
  if (answer.status === 401 && path.startsWith('/api/v2/')) dispatchEvent(new CustomEvent('log-in-again', {detail: told.error}));
  if (told.success === false && told.error) throw new ApiError(told.error, answer.status);
  // A check that finds a problem returns an error status with a normal result.
  if (!answer.ok && Object.keys(told).length === 0) throw new ApiError(answer.statusText, answer.status);
  return told;
}

/**
 * @param {string} path
 * @param {Record<string, unknown>} fields
 */
const post = (path, fields) =>
  request(path, {method: 'POST', headers: {...CSRF_HEADER, 'content-type': 'application/json'}, body: JSON.stringify(fields)});

/** @param {string} words a command, such as `xmpp cluster status` */
const commandPath = (words) => `/api/v2/${words.split(' ').map(encodeURIComponent).join('/')}`;

/**
 * Runs a read-only command.
 * @param {string} words
 * @param {Record<string, unknown>} [fields]
 */
export function query(words, fields = {}) {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(fields)) {
    for (const each of Array.isArray(value) ? value : [value]) query.append(name, String(each));
  }
  return request(commandPath(words) + (query.size ? `?${query}` : ''));
}

/**
 * Runs a command with its fields in a POST body.
 * @param {string} words
 * @param {Record<string, unknown>} [fields]
 */
export const execute = (words, fields = {}) => post(commandPath(words), fields);

/** Whether the logged-in user has read-only access. */
export let readOnly = false;

/**
 * @typedef {{user: string, role: 'admin' | 'audit' | 'api', note?: string}} Person
 * @param {Person} person
 */
function rememberRole(person) {
  readOnly = person.role === 'audit';
  return person;
}

/** Returns the logged-in user, or null. */
export async function currentUser() {
  const answer = await fetch(LOGIN, {headers: CSRF_HEADER});
  return answer.ok ? rememberRole(await answer.json()) : null;
}

/**
 * @param {string} user
 * @param {string} password
 */
export const logIn = async (user, password) => rememberRole(await post(LOGIN, {user, password}));

export const logOut = () => post('/api/logout', {});

/** Fetches the relays and a short-lived credential for them. */
export const fetchRelays = () => request('/api/relays');

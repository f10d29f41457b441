// What the console calls an application. The load balancer chooses these titles.

/** @type {Map<string, string>} */
let titles = new Map();

/** @param {Record<string, string>} byName */
export function setTitles(byName) {
  titles = new Map(Object.entries(byName));
}

/**
 * What the user knows an application by: its first domain, or its name if it has none or does not exist.
 *
 * @param {string | { name: string }} application or its name
 */
export function titleOf(application) {
  const name = typeof application === 'string' ? application : application.name;
  return titles.get(name) ?? name;
}

/** @param {Api.Problem} problem */
export const headlineOf = ({ headline, summary }) => headline ?? summary;

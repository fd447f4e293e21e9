// The link to the network check, for the call page and the login form.
import {el} from '../shared/dom.js';
import {t} from '../shared/i18n.js';

/**
 * Returns a link to the relay check. It appears only if this visitor may use that page, which by default needs an operator.
 * @param {string} [style] its CSS classes
 */
export function relayCheckLink(style) {
  const link = el('a', {class: style, href: '/relay-check', hidden: true}, t('check-network'));
  fetch('/api/relays', {headers: {'x-trestle': '1'}}).then(({ok}) => { link.hidden = !ok; }, () => undefined);
  return link;
}

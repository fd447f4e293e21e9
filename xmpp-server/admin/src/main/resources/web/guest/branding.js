// Shows the operator's logo and background on the pages around a call.
import {brand} from '../shared/components.js';
import {el} from '../shared/dom.js';
import {t} from '../shared/i18n.js';

/** @param {import('./join-form.js').JoinPolicy} policy */
export const pageHeader = ({logo, domain, spaces}) => el('header', {class: 'top'},
  logo ? el('a', {class: 'brand', href: '/join'}, el('img', {src: logo, alt: domain || t('join')})) : brand('/join'),
  spaces && el('a', {href: spaces}, t('join.spaces')));

/** @param {import('./join-form.js').JoinPolicy} policy */
export function showBackground({background}) {
  if (!background) return;
  document.body.classList.add('branded');
  document.body.style.backgroundImage = `url(${JSON.stringify(background)})`;
}

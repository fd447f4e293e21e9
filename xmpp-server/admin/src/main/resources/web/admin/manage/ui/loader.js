// Loads the data of one section of a page, keeps it current, and shows failures and warnings above it.
import {el, fill, fillIfChanged} from '../../../shared/dom.js';
import {t} from '../../../shared/i18n.js';
import {isLastKnown, notesOf} from '../../api.js';
import {button, errorNotice, warnings} from './layout.js';

/**
 * @template T
 * @param {object} options
 * @param {AbortSignal} options.signal stops the loading
 * @param {() => T | Promise<T>} options.load
 * @param {(data: T) => import('./layout.js').Part[]} options.render
 * @param {number} [options.pollMillis] the pause between reloads while the page is visible
 */
export function loader({signal, load, render, pollMillis}) {
  const status = el('div', {class: 'load-status'});
  const content = el('div', {class: 'stack', tabindex: '-1'}, el('p', {class: 'soft'}, t('loading')));
  /** The number of the latest request. The responses to earlier ones are ignored. */
  let latest = 0;
  let timer = 0;

  async function refresh() {
    const request = ++latest;
    const isCurrent = () => request === latest && !signal.aborted;
    clearTimeout(timer);
    content.setAttribute('aria-busy', 'true');
    try {
      const data = await load();
      if (!isCurrent()) return;
      const hadFocus = status.contains(document.activeElement) || content.contains(document.activeElement);
      const notes = notesOf(data);
      fillIfChanged(status, notes, () => [warnings(notes)]);
      fillIfChanged(content, [data, isLastKnown(data)], () => render(data));
      content.classList.toggle('last-known', isLastKnown(data));
      content.classList.remove('outdated');
      // The focused row may have been deleted.
      if (hadFocus && document.activeElement === document.body) content.focus({preventScroll: true});
    } catch (error) {
      if (!isCurrent()) return;
      fillIfChanged(status, String(error), () => [errorNotice(t('load.failed'), error, t('load.no-response')), button(t('retry'), refresh, 'little')]);
      if (!content.dataset.shown) fill(content);
      content.classList.add('outdated');
    }
    content.removeAttribute('aria-busy');
    schedule();
  }

  /** Polling pauses during a dialog, because the dialog returns the focus to the element that opened it. */
  function schedule() {
    if (pollMillis) timer = setTimeout(() => (document.hidden || document.querySelector('dialog') ? schedule() : refresh()), pollMillis);
  }

  signal.addEventListener('abort', () => clearTimeout(timer));
  queueMicrotask(refresh);
  return {element: el('div', {class: 'stack'}, status, content), refresh};
}

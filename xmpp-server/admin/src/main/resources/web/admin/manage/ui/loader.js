// Loads the data of one section of a page, keeps it current, and shows failures and warnings above it. The pages get their data
// only from here, so none of them can present what a node without a quorum last knew as current.
import {el, fill, fillIfChanged} from '../../../shared/dom.js';
import {t} from '../../../shared/i18n.js';
import {read} from '../../api.js';
import {unknownBadge} from '../../unknown.js';
import {button, errorNotice, showCaveat, warnings} from './layout.js';

const RECOVERY_POLL_MILLIS = 5000;

/**
 * @template T
 * @param {object} options
 * @param {AbortSignal} options.signal stops the loading
 * @param {(query: import('../../api.js').Query) => T | Promise<T>} options.load
 * @param {(data: T, isCurrent: boolean) => import('./layout.js').Part[]} options.render
 * @param {boolean} [options.live] whether the data describes connections or calls, whose last known state says nothing about the present one
 * @param {number} [options.pollMillis] the pause between reloads while the page is visible
 * @param {string} [options.failure] the title of a failure
 */
export function loader({signal, load, render, live, pollMillis, failure = t('load.failed')}) {
  const status = el('div', {class: 'load-status'});
  const content = el('div', {class: 'stack', tabindex: '-1'}, el('p', {class: 'soft'}, t('loading')));
  /** The number of the latest request. The responses to earlier ones are ignored. */
  let latest = 0;
  let timer = 0;

  async function refresh() {
    const request = ++latest;
    const isLatest = () => request === latest && !signal.aborted;
    clearTimeout(timer);
    content.setAttribute('aria-busy', 'true');
    try {
      const {data, lastKnown, notes} = await read(load);
      if (!isLatest()) return;
      const hadFocus = status.contains(document.activeElement) || content.contains(document.activeElement);
      // Without a quorum, the caveat of the page already says that other nodes do not answer.
      const shownNotes = live && lastKnown ? [] : notes;
      fillIfChanged(status, shownNotes, () => [warnings(shownNotes)]);
      fillIfChanged(content, [data, !lastKnown], () => (live && lastKnown ? [el('p', {}, unknownBadge())] : render(data, !lastKnown)));
      content.classList.toggle('last-known', Boolean(lastKnown));
      if (lastKnown) showCaveat(content, lastKnown);
      content.classList.remove('outdated');
      // The focused row may have been deleted.
      if (hadFocus && document.activeElement === document.body) content.focus({preventScroll: true});
    } catch (error) {
      if (!isLatest()) return;
      fillIfChanged(status, String(error), () => [errorNotice(failure, error, t('load.no-response')), button(t('retry'), refresh, 'little')]);
      if (!content.dataset.shown) fill(content);
      content.classList.add('outdated');
    }
    content.removeAttribute('aria-busy');
    schedule();
  }

  /** Polling pauses behind a dialog, because the dialog returns the focus to the element that opened it. */
  function schedule() {
    const isPaused = () => document.hidden || (document.querySelector('dialog') && !content.closest('dialog'));
    // Data that is not polled is still replaced when the node has regained its quorum.
    const millis = pollMillis ?? (content.classList.contains('last-known') ? RECOVERY_POLL_MILLIS : 0);
    if (millis) timer = setTimeout(() => (isPaused() ? schedule() : refresh()), millis);
  }

  signal.addEventListener('abort', () => clearTimeout(timer));
  queueMicrotask(refresh);
  return {element: el('div', {class: 'stack'}, status, content), refresh};
}

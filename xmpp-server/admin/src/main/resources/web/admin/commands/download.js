// Saves the files that commands return. A node keeps no copy of them, so the download starts at once.
import {el} from '../../shared/dom.js';
import {t} from '../../shared/i18n.js';
import {displayName} from './definitions.js';

/**
 * @param {Blob} content
 * @param {string} name
 */
export const downloadLink = (content, name) =>
  el('a', {class: 'button little', href: URL.createObjectURL(content), download: name}, t('download', {name}));

/**
 * Starts the download of a result's file, and returns a notice with a link that repeats it. A page cannot know that a file was saved.
 * @param {{file?: string}} result
 */
export function startDownload({file}) {
  if (!file?.startsWith('data:')) return null;
  const name = displayName(file), bytes = Uint8Array.from(atob(file.slice(file.indexOf(',') + 1)), (character) => character.charCodeAt(0));
  const link = downloadLink(new Blob([bytes], {type: 'application/octet-stream'}), name);
  link.click();
  return el('div', {class: 'notice care', role: 'status'}, el('p', {class: 'sign'}, t('download.started', {name})), el('p', {}, t('download.only-copy')), el('p', {}, link));
}

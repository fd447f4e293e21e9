// The diagnostics page: shows whether the services work and, if not, the root cause and its remedy.
import {el, fill} from '../shared/dom.js';
import {commandLine, english, statusBadge} from '../shared/components.js';
import {formatList, formatTime, t} from '../shared/i18n.js';
import {query} from './api.js';
import {fieldOf, commandDefinitions} from './commands/definitions.js';

/**
 * @typedef {{layer: string, stops: string[], words: string, cure: string}} Finding
 * @typedef {{question: string, works: boolean, because?: Finding}} Answer
 * @typedef {{success: boolean, answers: Answer[], findings: Finding[], unknown: string[]}} Told `xmpp doctor`
 */

/**
 * @param {HTMLElement} page
 * @param {AbortSignal} signal
 */
export async function showDoctor(page, signal) {
  document.title = `${t('doctor')} · Trestle`;
  const answer = el('div', {class: 'whole', 'aria-live': 'polite'});
  const again = el('button', {class: 'button main', id: 'again', onclick: ask}, t('doctor.again'));
  const when = el('span', {class: 'small soft'});
  fill(page, el('div', {class: 'sheet wide'}, answer, el('div', {class: 'actions'}, again, when)));
  await ask();

  async function ask() {
    again.disabled = true;
    answer.setAttribute('aria-busy', 'true');
    fill(when, t('doctor.going'));
    if (!answer.childElementCount) fill(answer, el('h1', {class: 'headline rest', tabindex: '-1'}, t('doctor.going')));
    try {
      const [told, known] = await Promise.all([/** @type {Promise<Told>} */ (query('xmpp doctor')), commandDefinitions()]);
      if (!signal.aborted) fill(answer, ...verdict(told, known));
    } catch (refused) {
      if (!signal.aborted) {
        fill(answer, el('h1', {class: 'headline stop', tabindex: '-1'}, t('doctor.silent')), el('p', {class: 'lead'}, english(/** @type {Error} */ (refused).message)));
      }
    } finally {
      fill(when, t('as-of', {time: formatTime(Date.now())}));
      answer.removeAttribute('aria-busy');
      again.disabled = false;
    }
  }
}

/**
 * @param {Told} told
 * @param {import('./commands/definitions.js').CommandDefinition[]} known
 */
function verdict({answers, findings, unknown}, known) {
  const broken = answers.filter((each) => !each.works);
  const sign = broken.length ? 'stop' : findings.length || unknown.length ? 'care' : 'well';
  return [
    el('h1', {class: `headline ${sign}`, tabindex: '-1'}, t(`doctor.${sign}`, {count: findings.length + unknown.length})),
    el('p', {class: 'lead'}, t(`doctor.${sign}.lead`)),
    el('ul', {class: 'questions'}, ...answers.map(({question, works}) =>
      el('li', {}, t(`doctor.${question}`), ' ', statusBadge(works ? 'well' : 'stop', t(works ? 'yes' : 'no'))))),
    findings.length ? el('ol', {class: 'wrongs'}, ...findings.map((finding, i) => wrong(finding, i === 0, known))) : null,
    unknown.length ? el('div', {class: 'notice rest'}, el('h2', {class: 'sign'}, t('doctor.unknown')),
      ...unknown.map((part) => el('p', {}, english(part)))) : null];
}

/**
 * @param {Finding} finding
 * @param {boolean} first
 * @param {import('./commands/definitions.js').CommandDefinition[]} known
 */
function wrong({layer, stops, words, cure}, first, known) {
  const [advice, ...lines] = cure.split('\n');
  return el('li', {class: `notice ${stops.length ? 'stop' : 'care'}`},
    el('h2', {class: 'sign'}, t(first && stops.length ? 'doctor.cause' : 'doctor.also', {layer: t(`layer.${layer}`)})),
    el('p', {}, english(words)),
    advice && el('p', {}, el('b', {}, t('to-do')), ' ', english(advice)),
    lines.length ? el('pre', {class: 'zone', dir: 'ltr', tabindex: '0'}, lines.join('\n')) : null,
    ...typed(advice).map((text) => todo(text, known)),
    stops.length ? el('p', {class: 'small'}, t('doctor.stops', {what: formatList(stops.map((each) => t(`purpose.${each}`)))})) : null);
}

/**
 * Extracts the commands from a remedy. They are in double quotes or follow "type:".
 * @param {string} advice
 */
const typed = (advice) => [...advice.matchAll(/"([a-z/]+ [^"]+|timedatectl)"|^type: (.+)$/g)].map((found) => found[1] ?? found[2]);

/**
 * Shows a command to copy. A console command also gets a link to its prefilled form.
 * @param {string} text
 * @param {import('./commands/definitions.js').CommandDefinition[]} known
 */
function todo(text, known) {
  const own = text.replace(/^trestle /, '');
  const verb = known.filter(({words}) => `${own} `.startsWith(`${words} `)).sort((a, b) => b.words.length - a.words.length)[0];
  if (!verb) return commandLine(text);
  const fields = new URLSearchParams();
  const given = own.slice(verb.words.length).trim().split(/\s+/);
  verb.arguments.forEach((parameter, i) => {
    if (given[i] && !given[i].startsWith('<')) fields.set(fieldOf(parameter), given[i]);
  });
  return el('div', {class: 'todo'}, commandLine(text),
    el('a', {class: 'button little', href: `#/do/${verb.words.replaceAll(' ', '/')}${fields.size ? `?${fields}` : ''}`}, t('doctor.open')));
}

// The diagnostics page: shows whether the services work and, if not, the root cause and its remedy.
import {el, fill} from '../shared/dom.js';
import {commandLine, english, qualifyCommands, statusBadge} from '../shared/components.js';
import {formatList, formatTime, t} from '../shared/i18n.js';
import {query} from './api.js';
import {fieldOf, commandDefinitions} from './commands/definitions.js';

/**
 * @typedef {'verified' | 'notVerified' | 'failed'} Result
 * @typedef {{layer: string, stops: string[], words: string, cure: string, result: Result}} Finding
 * @typedef {{question: string, result: Result, because?: Finding}} Answer
 * @typedef {{result: Result, answers: Answer[], findings: Finding[], checks: Finding[]}} Report `xmpp doctor`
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
      const [report, known] = await Promise.all([/** @type {Promise<Report>} */ (query('xmpp doctor')), commandDefinitions()]);
      if (!signal.aborted) fill(answer, ...verdict(report, known));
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
 * @param {Report} report
 * @param {import('./commands/definitions.js').CommandDefinition[]} known
 */
function verdict({result, answers, findings, checks}, known) {
  const unverified = checks.filter((check) => check.result === 'notVerified');
  const verified = checks.filter((check) => check.result === 'verified');
  const state = {failed: 'stop', notVerified: 'rest', verified: findings.length ? 'care' : 'well'}[result];
  return [
    el('h1', {class: `headline ${state}`, tabindex: '-1'}, t(`doctor.${state}`, {count: findings.length})),
    el('p', {class: 'lead'}, t(`doctor.${state}.lead`)),
    el('ul', {class: 'questions'}, ...answers.map((answer) => el('li', {}, t(`doctor.${answer.question}`), ' ', badge(answer)))),
    findings.length + unverified.length
      ? el('ol', {class: 'wrongs'}, ...[...findings, ...unverified].map((finding, i) => wrong(finding, i === 0, known))) : null,
    verified.length ? el('details', {}, el('summary', {}, t('doctor.verified', {count: verified.length})),
      ...verified.map((check) => el('p', {class: 'small'}, english(check.words)))) : null];
}

/** @param {Answer} answer */
function badge({result, because}) {
  if (result === 'verified') return statusBadge('well', t('yes'));
  if (result === 'failed') return statusBadge('stop', t('no'));
  return statusBadge('rest', t(because ? 'not-verified' : 'doctor.unused'));
}

/**
 * @param {Finding} finding
 * @param {boolean} first
 * @param {import('./commands/definitions.js').CommandDefinition[]} known
 */
function wrong({layer, stops, words, cure, result}, first, known) {
  const [advice, ...lines] = cure.split('\n');
  const isUnverified = result === 'notVerified';
  const heading = isUnverified ? 'doctor.unknown' : first && stops.length ? 'doctor.cause' : 'doctor.also';
  return el('li', {class: `notice ${isUnverified ? 'rest' : stops.length ? 'stop' : 'care'}`},
    el('h2', {class: 'sign'}, t(heading, {layer: t(`layer.${layer}`)})),
    el('p', {}, english(words)),
    advice && el('p', {}, el('b', {}, t('to-do')), ' ', english(qualifyCommands(advice))),
    lines.length ? el('pre', {class: 'zone', dir: 'ltr', tabindex: '0'}, lines.join('\n')) : null,
    ...typed(advice).map((text) => todo(text, known)),
    stops.length ? el('p', {class: 'small'}, t('doctor.stops', {what: formatList(stops.map((each) => t(`purpose.${each}`)))})) : null);
}

/**
 * Extracts the commands from a remedy. They are in double quotes or follow "type:".
 * @param {string} advice
 */
const typed = (advice) => [...advice.matchAll(/"([^\s"]+ [^"]+|timedatectl)"|^type: (.+)$/g)].map((found) => found[1] ?? found[2]);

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

// The page at /invite, on which the holder of an invitation or reset link chooses a password or opens the link in an app.
import {brand, copyableText} from '../shared/components.js';
import {byId, el, fill} from '../shared/dom.js';
import {formatTime, hasText, loadTexts, t} from '../shared/i18n.js';
import {qrCode} from '../shared/qr-code.js';
import {field, form} from '../shared/form.js';

/**
 * @typedef {object} Link the response of /api/invite/lookup
 * @property {'account' | 'contact' | 'contact-or-account' | 'reset'} kind
 * @property {string} domain
 * @property {string | null} jid null if the invitee chooses the name
 * @property {string | null} inviter
 * @property {string} expires
 * @property {string} uri
 * @property {string} qr
 */

const MIN_PASSWORD_LENGTH = 8;

/** @type {[string, Record<string, string>][]} */
const APPS = [
  ['Android', {Conversations: 'https://conversations.im/'}],
  ['iOS, macOS', {Monal: 'https://monal-im.org/'}],
  ['Windows', {Gajim: 'https://gajim.org/'}],
  ['Linux', {Gajim: 'https://gajim.org/', Dino: 'https://dino.im/'}]];

/**
 * Resolves to the server's answer, which has a `cause` if the request has failed.
 * @param {string} action
 * @param {Record<string, string>} [fields]
 */
async function request(action, fields = {}) {
  // Mail programs sometimes include the punctuation that follows a link.
  const token = location.hash.match(/\w+/)?.[0] ?? '';
  const answer = await fetch(`/api/invite/${action}`, {method: 'POST', body: new URLSearchParams({token, ...fields})})
    .then((response) => response.json()).catch(() => null);
  return answer?.success ? answer : {cause: answer?.cause ?? 'connection'};
}

/** @param {string} cause */
const explain = (cause) => t(hasText(`problem.${cause}`) ? `problem.${cause}` : 'problem.connection');

/**
 * @param {string} title
 * @param {...import('../shared/dom.js').Part} parts
 */
function showPage(title, ...parts) {
  const heading = el('h1', {tabindex: '-1'}, title);
  document.title = `${title} · Trestle`;
  fill(byId('page'), el('header', {class: 'top'}, brand('/join')), el('main', {}, heading, ...parts));
  heading.focus();
}

/**
 * @param {string} title
 * @param {...import('../shared/dom.js').Part} parts
 */
const card = (title, ...parts) => el('section', {class: 'card'}, el('h2', {}, title), ...parts);

const apps = () => card(t('apps'), el('dl', {class: 'apps'}, ...APPS.flatMap(([systems, links]) => [
  el('dt', {}, el('bdi', {}, systems)),
  el('dd', {}, ...Object.entries(links).map(([name, href]) => el('a', {href, target: '_blank', rel: 'noreferrer'}, name)))])));

/** @param {Link} link */
function showLink(link) {
  const validity = el('p', {class: 'soft'}, t('validity', {time: formatTime(link.expires)}));
  if (link.kind === 'reset') {
    showPage(t('reset.title'), validity, card(link.jid ?? '', el('p', {}, t('reset.effect')), passwordForm(link)));
    return;
  }
  const onlyContact = link.kind === 'contact';
  showPage(link.inviter ? t('title.from', {name: link.inviter}) : t('title', {domain: link.domain}), validity,
    !onlyContact && card(t('create'), el('p', {}, t('create.why')), passwordForm(link)),
    card(t(onlyContact ? 'contact' : 'open'), el('div', {class: 'open'},
      el('div', {}, el('p', {}, onlyContact ? t('contact.why', {name: link.inviter ?? ''}) : t('open.why')),
        el('a', {id: 'open', class: onlyContact ? 'button main' : 'button', href: link.uri}, t('open.button'))),
      link.qr && qrCode(link.qr, t('qr')))),
    apps());
}

/** @param {Link} link */
function passwordForm(link) {
  const reset = link.kind === 'reset';
  // A password manager stores the password under the value of the first field.
  const user = el('input', {id: 'user', required: true, dir: 'ltr', autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false',
    readonly: Boolean(link.jid), value: link.jid});
  const [password, again] = ['password', 'again'].map((id) =>
    el('input', {id, type: 'password', required: true, minlength: MIN_PASSWORD_LENGTH, autocomplete: 'new-password'}));
  return form([
    link.jid ? field(user, t('address')) : field(user, t('user'), t('user.hint', {domain: link.domain})),
    field(password, t('password'), t('password.hint', {count: MIN_PASSWORD_LENGTH})), field(again, t('password.again'))],
  [el('button', {class: 'button main'}, t(reset ? 'reset.button' : 'create.button'))], async () => {
    if (password.value !== again.value) return t('problem.mismatch');
    const typed = user.value.trim(), suffix = `@${link.domain}`;
    const name = typed.toLowerCase().endsWith(suffix) ? typed.slice(0, -suffix.length) : typed;
    const {jid, cause} = await request('accept', {username: link.jid ? '' : name, password: password.value});
    if (cause) return explain(cause);
    showPage(t(reset ? 'reset.done' : 'done'), card(t('address'), copyableText(jid), el('p', {}, t(reset ? 'reset.next' : 'done.next'))),
      policy?.spaces && card(t('calls'), el('p', {}, t('calls.why')), el('p', {}, el('a', {class: 'button', href: policy.spaces}, t('calls.open')))), !reset && apps());
    return undefined;
  });
}

addEventListener('hashchange', () => location.reload());

const [answer, policy] = await Promise.all([request('lookup'), fetch('/api/join/policy').then((response) => response.json()).catch(() => null), loadTexts('/invite')]);
if (answer.cause) showPage(t('failed'), el('p', {role: 'alert'}, explain(answer.cause)));
else showLink(answer);

// Finds the web links in a chat message. Nothing here touches the page.

/** A link ends at white space, at a quotation mark, at invisible characters and at the punctuation of scripts that use no spaces. */
const LINK = /\bhttps?:\/\/[^\s<>"“”«»\p{Cc}\p{Cf}\u3001-\u303f\uff01-\uff1f]+/giu;

/**
 * Removes the punctuation that belongs to the sentence, but keeps a bracket that the link itself has opened.
 * @param {string} link
 */
export function trimPunctuation(link) {
  let end = link.length, unopened = link.split(')').length - link.split('(').length;
  while (/[.,;:!?'’،؟\]]/.test(link[end - 1]) || (link[end - 1] === ')' && unopened-- > 0)) end--;
  return link.slice(0, end);
}

/**
 * Splits a text into its parts, whose texts add up to it.
 * @param {string} text
 * @returns {{text: string, url?: string}[]}
 */
export function splitLinks(text) {
  const parts = [];
  let end = 0;
  for (const {0: match, index} of text.matchAll(LINK)) {
    const link = trimPunctuation(match);
    // A user name would make the link seem to lead to another host.
    if (!URL.canParse(link) || new URL(link).username) continue;
    parts.push({text: text.slice(end, index)}, {text: link, url: new URL(link).href});
    end = index + link.length;
  }
  return [...parts, {text: text.slice(end)}].filter((part) => part.text);
}
